// The fields of a message. The engine records them as Rust's `Debug` writes them.

/** @type {Record<string, string>} */
const CLOSING = { "(": ")", "[": "]", "{": "}" };

/** Reads a value. A text that was cut ends early. @param {string} text @returns {Value} */
function parseValue(text) {
  const tokens = text.match(/"(?:\\.|[^"\\])*"?|[()[\]{},]|: |(?:[^()[\]{},:"]|:(?! ))+/g) ?? [];
  let next = 0;
  /** @returns {Value} */
  const value = () => {
    let name = "";
    while (next < tokens.length && !/^([()[\]{},]|: )$/.test(tokens[next])) name += tokens[next++];
    name = name.trim();
    const bracket = tokens[next];
    if (!Object.hasOwn(CLOSING, bracket)) return { name, bracket: "", items: [] };
    const items = [];
    for (next++; next < tokens.length && !/^[)\]}]$/.test(tokens[next]); ) {
      const start = next;
      const first = value();
      const hasKey = tokens[next] === ": ";
      if (hasKey) next++;
      if (hasKey) items.push({ key: first, value: value() });
      else if (first.name || first.bracket) items.push({ value: first });
      if (tokens[next] === "," || next === start) next++;
    }
    next++;
    return { name, bracket, items };
  };
  return value();
}

/** A value in one line, without the names of types that only wrap or group.
 * @param {Value} value @param {string[]} nodes @returns {string} */
function valueText({ name, bracket, items }, nodes) {
  const texts = items.map(({ key, value }) =>
    (key ? `${valueText(key, nodes)}: ` : "") + valueText(value, nodes));
  if (name === "NodeId") return nodes[Number(texts[0])] ?? texts[0];
  if (/^(Duration|Instant)$/.test(name) && /^\d+$/.test(texts[0])) return `${+texts[0] / 1e6} ms`;
  if (bracket === "(" && texts.length === 1) {
    const isWrapper = /^(Some|Term|Index|Epoch|Key|Slot|Offset|\w*Id)$/.test(name);
    if (isWrapper || items[0].value.name === name) return texts[0];
  }
  return bracket ? name + bracket + texts.join(", ") + CLOSING[bracket] : name;
}

/** The name of a message and its fields; a list has one line for each item.
 * @param {string} text @param {string[]} nodes */
function messageFields(text, nodes) {
  let message = parseValue(text);
  const names = [message.name];
  // Variants of enums enclose the message itself.
  while (message.bracket === "(" && message.items.length === 1) {
    const inner = message.items[0].value;
    if (!inner.name || !inner.bracket || inner.bracket === "(" && !inner.items[0]?.value.bracket) break;
    message = inner;
    names.push(inner.name);
  }
  const fields = message.items.map(({ key, value }, index) => {
    const isList = value.bracket === "[" && value.items.some((item) => item.value.items.length > 1);
    const lines = isList ? value.items.map((item) => item.value) : [value];
    return { name: key?.name ?? `${index + 1}.`, lines: lines.map((line) => valueText(line, nodes)) };
  });
  return { name: [...new Set(names)].join(" · "), fields };
}
