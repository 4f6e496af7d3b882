// The dialogs that keep an experiment and that edit its scenario.

/** @param {string} name @param {string} type @param {string} text */
function downloadLink(name, type, text) {
  return html("a", { href: `data:${type},${encodeURIComponent(text)}`, download: name }, fill(WORDS.whatIf.save, name));
}

/** The figure is shown as an image, in which nothing of a stranger's scenario can run.
 * @param {Experiment} experiment @param {string} address */
async function showKeep({ answer, request, run }, address) {
  const link = html("input", { id: "address", readonly: "", value: address });
  link.addEventListener("focus", () => link.select());
  const files = html("p", { class: "row" }, downloadLink(answer.file, "application/json", answer.scenario));
  const command = html("p", {}, html("code", {}, `partitura ${answer.file}`), ` · ${fill(WORDS.digest, run.data.digest)}`);
  const preview = html("p", { role: "status" }, WORDS.whatIf.running);
  showDialog(WORDS.lab.keepTitle, labeled(WORDS.lab.link, link), files, command, preview).classList.add("wide");
  try {
    const { figure } = await engine.ask({ figure: { scenario: answer.scenario, lang: request.lang } });
    const save = files.appendChild(downloadLink("figure.svg", "image/svg+xml", figure));
    preview.replaceChildren(html("img", { src: save.href, alt: run.data.title }));
  } catch (error) {
    preview.textContent = /** @type {Error} */ (error).message;
  }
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
