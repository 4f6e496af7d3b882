// The dialogs that keep an experiment and that edit its scenario.

/** @param {string} name @param {string} type @param {string} text */
function downloadLink(name, type, text) {
  return html("a", { href: `data:${type},${encodeURIComponent(text)}`, download: name }, fill(WORDS.whatIf.save, name));
}

/** The content of "Keep" for each run whose figure was edited, so that closing loses no edit. @type {Map<string, HTMLElement>} */
const editedFigures = new Map();

/** @param {Experiment} experiment @param {number} time */
function showKeep(experiment, time) {
  const ends = html("input", { id: "ends", type: "checkbox" });
  ends.checked = 0 < time && time < experiment.run.data.end;
  const choice = html("label", {}, ends, fill(WORDS.lab.endsAt, clockText(time)));
  const content = html("div");
  const update = async () => {
    const { checked } = ends;
    const changes = checked ? experiment.changesUntil(time) : experiment.changes;
    const { href } = new URL(`#${experiment.link(time, changes)}`, location.href);
    const key = `${checked} ${href}`;
    const edited = editedFigures.get(key);
    if (edited) {
      content.replaceChildren(edited);
      return;
    }

    // A result that comes after the next click goes to an element that is no longer shown.
    const kept = html("div", { id: "kept" }, WORDS.whatIf.running);
    kept.addEventListener("input", () => editedFigures.set(key, kept));
    content.replaceChildren(kept);
    const chosen = checked ? await experiment.until(time).catch(() => {}) : experiment;
    kept.replaceChildren(chosen ? "" : html("p", { role: "status" }, WORDS.lab.staysWhole));
    await appendFiles(kept, chosen ?? experiment, href);
  };
  ends.addEventListener("change", update);
  showDialog(WORDS.lab.keepTitle, ends.checked ? choice : "", content).classList.add("wide");
  update();
}

/** The figure is shown as an image, in which nothing of a stranger's scenario can run.
 * @param {Element} parent @param {Experiment} experiment @param {string} address */
async function appendFiles(parent, { answer, request, run }, address) {
  const link = html("input", { id: "address", readonly: "", value: address });
  link.addEventListener("focus", () => link.select());
  const files = html("p", { class: "row" });
  const command = html("p", {}, html("code", {}, `partitura ${answer.file}`), ` · ${fill(WORDS.digest, run.data.digest)}`);
  const preview = html("p", { role: "status" }, WORDS.whatIf.running);
  parent.append(labeled(WORDS.lab.link, link), files, command, preview);
  let drawings = 0;
  const draw = async (/** @type {Record<string, unknown>} */ edits) => {
    const number = ++drawings;
    const isEdited = Object.keys(edits).length > 0;
    // With the field `figure`, a violation by a mutant is a timeline, too.
    const needsField = isEdited || answer.expanded.systems[0].mutant;
    const file = { ...answer.expanded, figure: { ...answer.expanded.figure, ...edits } };
    const scenario = needsField ? JSON.stringify(file, null, 2) : answer.scenario;
    const source = downloadLink(answer.file, "application/json", scenario);
    files.replaceChildren(isEdited ? "" : source);
    try {
      const { figure, block } = await engine.ask({ figure: { scenario, lang: request.lang } });
      if (number !== drawings) return { figure, block };
      const save = downloadLink("figure.svg", "image/svg+xml", figure);
      files.replaceChildren(source, save);
      preview.replaceChildren(html("img", { src: save.href, alt: run.data.title }));
      return { figure, block };
    } catch (error) {
      if (number === drawings) preview.textContent = /** @type {Error} */ (error).message;
      return null;
    }
  };

  const first = await draw({});
  if (!first?.block) return;
  /** @type {FigureEditor} */
  const editor = new FigureEditor(first.block, first.figure, () => draw(editor.figure));
  parent.append(html("div", { class: "figure-and-editor" }, editor.element, preview));
}

class Editor {
  /** The text of the editor that was closed last, and the scenario with which it began. */
  static draft = { scenario: "", text: "" };
  text = html("textarea", { id: "source", wrap: "off", spellcheck: false, autocapitalize: "off", "aria-label": WORDS.lab.editTitle });
  numbers = html("pre", { "aria-hidden": true });
  problem = html("p", { id: "problem", role: "alert" });

  /** @param {string} scenario @param {Record<string, string>} examples @param {(scenario: string) => Promise<unknown>} run */
  constructor(scenario, examples, run) {
    const names = Object.keys(examples);
    const list = html("select", { id: "example" }, new Option(WORDS.lab.experiment, ""), ...names.map((name) => new Option(name)));
    const submit = button(WORDS.lab.run, () => {
      this.problem.textContent = WORDS.whatIf.running;
      run(this.text.value).then(() => dialog.close(), (error) => this.report(error));
    }, { id: "submit" });
    const dialog = showDialog(WORDS.lab.editTitle, names.length ? labeled(WORDS.lab.startFrom, list) : "",
      html("div", { class: "editor" }, this.numbers, this.text), this.problem, submit, " ");
    dialog.classList.add("wide");
    list.addEventListener("change", () => this.load(examples[list.value] ?? scenario));
    this.text.addEventListener("input", () => this.numberLines());
    this.text.addEventListener("scroll", () => (this.numbers.scrollTop = this.text.scrollTop));
    dialog.addEventListener("close", () => (Editor.draft = { scenario, text: this.text.value }));
    this.load(Editor.draft.scenario === scenario ? Editor.draft.text : scenario);
  }

  /** @param {string} scenario */
  load(scenario) {
    this.text.value = scenario;
    this.problem.textContent = "";
    this.numberLines();
  }

  numberLines() {
    this.numbers.textContent = this.text.value.split("\n").map((_, index) => index + 1).join("\n");
  }

  /** Shows the message of the program, and selects its line. @param {EngineError} error */
  report({ message, details, line }) {
    const { text } = this;
    this.problem.textContent = details ?? message;
    if (!line) return;
    const lines = text.value.split("\n");
    const end = lines.slice(0, line).join("\n").length;
    text.focus();
    text.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
    text.scrollTop = (text.scrollHeight * line) / lines.length - text.clientHeight / 2;
  }
}
