// Construction of elements.

/** @typedef {Record<string, string | number | boolean>} Attributes */

/** @template {Element} E @param {E} element @param {Attributes} attributes */
function withAttributes(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, `${value}`);
  return element;
}

/** @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag @param {Attributes} attributes @param {(Node | string)[]} children */
function html(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  element.append(...children);
  return withAttributes(element, attributes);
}

/** @template {keyof SVGElementTagNameMap} T
 * @param {T} tag @param {Attributes} attributes @param {(Node | string)[]} children */
function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  element.append(...children);
  return withAttributes(element, attributes);
}

/** @param {string} text @param {() => unknown} action @param {Attributes} attributes */
function button(text, action, attributes = {}) {
  const element = html("button", { type: "button", ...attributes }, text);
  element.addEventListener("click", action);
  return element;
}

/** Keeps an equal text: replacing it would cancel a click that has begun.
 * @param {Element} element @param {string} text */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Shows a modal dialog. @param {string} title @param {(Node | string)[]} content */
function showDialog(title, ...content) {
  const dialog = html("dialog", { "aria-label": title }, html("h2", {}, title), ...content);
  dialog.append(button(WORDS.close, () => dialog.close()));
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** A style that selects the colors of an epoch, as in the figure. @param {number} epoch */
function hueStyle(epoch) {
  const hue = ((epoch - 1) % 8) + 1;
  return epoch ? `--hue:var(--e${hue});--tint:var(--t${hue})` : "";
}
