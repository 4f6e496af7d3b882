// The controls of "Keep" that edit the figure. They change only the field `figure` of the scenario.

/** @param {string} text @param {boolean} isChecked */
function checkbox(text, isChecked) {
  const box = html("input", { type: "checkbox", "aria-label": text });
  box.checked = isChecked;
  return box;
}

class FigureEditor {
  /** The fields that the reader has changed. @type {Record<string, unknown>} */
  figure = {};

  /** @param {FigureBlock} block @param {string} svg @param {() => unknown} redraw */
  constructor(block, svg, redraw) {
    this.redraw = redraw;
    this.element = html("details", { id: "figureEditor" }, html("summary", {}, WORDS.lab.figure.title),
      this.view(block), this.lanes(block, svg), this.window(block), this.captions(block));
  }

  /** @param {"view" | "lanes" | "window" | "captions"} field @param {(Node | string)[]} controls @param {() => unknown} value */
  group(field, controls, value) {
    const group = html("fieldset", { name: field }, html("legend", {}, WORDS.lab.figure[field]), ...controls);
    group.addEventListener("change", () => {
      this.figure[field] = value();
      this.redraw();
    });
    return group;
  }

  /** @param {FigureBlock} block */
  view(block) {
    const words = WORDS.lab.figure;
    const list = html("select", { "aria-label": words.view }, new Option(words.messages, "messages"), new Option(words.toScale, "to-scale"));
    list.value = block.is_to_scale ? "to-scale" : "messages";
    return this.group("view", [list], () => list.value);
  }

  /** @param {FigureBlock} block @param {string} svg */
  lanes({ nodes }, svg) {
    const drawing = new DOMParser().parseFromString(svg, "image/svg+xml");
    const boxes = nodes.map((name) => checkbox(name, !!drawing.getElementById(`fig-lane-${name}`)));
    const labels = nodes.map((name, index) => html("label", {}, boxes[index], name));
    return this.group("lanes", labels, () => nodes.filter((_, index) => boxes[index].checked));
  }

  /** @param {FigureBlock} block */
  window(block) {
    const input = (/** @type {"from" | "until"} */ name) =>
      html("input", { name, type: "number", min: 0, value: readDuration(block[name]) / 1e6, "aria-label": WORDS.lab.figure[name] });
    const from = input("from");
    const until = input("until");
    const time = (/** @type {HTMLInputElement} */ { value }) => (value ? `${value}ms` : undefined);
    return this.group("window", [from, "–", until], () => ({ from: time(from), until: time(until) }));
  }

  /** @param {FigureBlock} block */
  captions({ captions }) {
    const lines = captions.map((caption) => ({
      caption,
      box: checkbox(caption.sentence, caption.is_drawn),
      words: html("input", { type: "text", value: caption.sentence, "aria-label": WORDS.lab.figure.words }),
    }));
    const value = () => lines.filter(({ box }) => box.checked).map(({ caption: { at, event, node, sentence }, words }) =>
      ({ at, event, node: node ?? undefined, say: words.value === sentence ? undefined : words.value }));
    return this.group("captions", lines.map(({ box, words }) => html("p", {}, box, words)), value);
  }
}
