// Questions. While one is open, the player has a run that ends before the decisive event, so that
// no view, key or link can show what follows.

/** The data of a run without all that follows an event or tells its result.
 * @param {Run} run @param {number} last @returns {RunData} */
function dataUntil({ data, times }, last) {
  const { waits, contents, causes, messages, timers, lost } = data.events;
  const sent = messages.filter(([, , event]) => event <= last);
  const open = new Set(sent.filter(([, , event, length]) => event + (length ?? 0) > last).map(([id]) => id));
  /** @type {RunData["events"]} */
  const events = {
    ...data.events,
    waits: waits.slice(0, last + 1),
    contents: contents.slice(0, last + 1),
    causes: causes.slice(0, last + 1),
    messages: sent.map(([id, part, event, length, body]) => [id, part, event, open.has(id) ? null : length, body]),
    timers: timers.filter(([, set]) => set <= last),
    lost: lost.filter((id) => !open.has(id)),
  };
  const story = data.story.filter(({ event }) => event <= last).map(({ event, text }) => ({ event, text }));
  const results = { title: "", changes: null, lesson: "", command: "", digest: "", statuses: [], chains: [] };
  return { ...data, ...results, end: times[last], story, events };
}

/** Removes from a figure what its run does not have. A figure is drawn with knowledge of the end:
 * even the choice of a timer or a bracket tells it. Therefore only a few kinds of marks stay.
 * @param {View} view */
function removeFuture(view) {
  const { figure, panels } = view;
  for (const tooltip of figure.querySelectorAll("title, desc")) tooltip.remove();
  for (const mark of figure.querySelectorAll("[aria-label]")) {
    mark.removeAttribute("aria-label");
    mark.removeAttribute("role");
  }
  figure.removeAttribute("aria-labelledby");
  figure.setAttribute("aria-label", WORDS.questions.figure);
  for (const part of figure.querySelectorAll(":not(style, defs, defs *, .panel, .panel *), .funnel, .future")) {
    if (!part.querySelector(".panel")) part.remove();
  }
  for (const panel of panels) {
    const isLaterLens = panel !== panels[0] && view.run.data.end < panel.times[0];
    if (isLaterLens) panel.group.style.visibility = "hidden";
    removeLaterMarks(view, panel);
    removeLaterLabels(view.run, panel);
  }
}

/** @param {View} view @param {Panel} panel */
function removeLaterMarks(view, panel) {
  const edge = panel.x(view.run.data.end);
  const marks = /** @type {NodeListOf<SVGGraphicsElement>} */ (panel.group.querySelectorAll(".past > *"));
  const later = [...marks].filter((mark) => {
    if (mark.matches(".msg")) return (view.messageOf(mark)?.end ?? Infinity) > view.run.last;
    return !mark.matches(".role, .fault, .op") || mark.getBBox().x >= edge - 1;
  });
  const ticks = /** @type {NodeListOf<SVGGraphicsElement>} */ (panel.group.querySelectorAll("[id$=-axis] > *"));
  const laterTicks = [...ticks].filter((tick) => {
    const { x, width } = tick.getBBox();
    return (tick instanceof SVGTextElement ? x + width : x) > edge;
  });
  for (const mark of [...later, ...laterTicks]) mark.remove();
}

/** The numbers of told steps stay, and the names of messages and operations that have begun.
 * @param {Run} run @param {Panel} panel */
function removeLaterLabels(run, panel) {
  const edge = panel.x(run.data.end);
  const beginnings = run.parts.flat().filter(({ kind }) => kind === "sent" || kind === "invoked");
  const names = new Set(beginnings.map(({ values }) => values[0]));
  for (const { element, text, step, center } of panel.labels) {
    const isKnown = step ? step <= run.data.story.length : names.has(text) && center <= edge;
    if (!isKnown) element.remove();
  }
}

/** Also reads spaces, separators of thousands and full-width digits; NaN for another text.
 * @param {string} text */
function readWholeNumber(text) {
  const plain = text.normalize("NFKC").replace("−", "-").replace(/\s|,(?=\d{3})/g, "");
  return /^[+-]?\d+(\.0*)?$/.test(plain) ? Number(plain) : NaN;
}

class Questions {
  /** The number of the open question, from 1; 0 if none is open. */
  number = 0;
  told = html("ol", { "aria-label": WORDS.questions.told });
  form = html("form", { "aria-labelledby": "ask" });
  element = html("section", { id: "question", hidden: "" }, this.told, this.form);

  /** @param {Player} player @param {Run[]} runs @param {(hash: string) => unknown} navigate */
  constructor(player, runs, navigate) {
    this.player = player;
    this.runs = runs;
    this.navigate = navigate;
    this.all = runs.flatMap((run) => (run.data.questions ?? []).map((question) => ({ run, ...question })));
  }

  get current() {
    return this.all[this.number - 1];
  }

  /** The number that a link asks for, or the nearest valid one; 0 for none. @param {URLSearchParams} query */
  numberIn(query) {
    if (!query.has("question")) return 0;
    return Math.min(this.all.length, Math.max(1, Math.trunc(Number(query.get("question"))) || 1));
  }

  /** Stays in the history of the browser. @param {number} number */
  goTo(number) {
    this.navigate(`question=${number}`);
  }

  /** @param {number} number */
  open(number) {
    this.number = number;
    const { event, ask, choices } = this.current;
    document.body.classList.add("asking");
    this.element.hidden = false;
    this.showUntil(Math.max(0, event - 1));
    const heading = html("h2", { id: "ask", tabindex: -1 }, ask);
    const controls = choices.length ? this.choiceButtons() : this.numberField();
    const leave = button(WORDS.questions.leave, () => this.navigate("step=0"), { id: "leave" });
    this.form.replaceChildren(heading, html("p", { class: "row" }, ...controls, leave));
    (this.form.querySelector("input") ?? heading).focus();
  }

  close() {
    if (!this.number) return;
    this.number = 0;
    document.body.classList.remove("asking");
    this.element.hidden = true;
    this.player.load(this.runs);
  }

  /** @param {number} last */
  showUntil(last) {
    const { player } = this;
    const run = new Run(dataUntil(this.current.run, last));
    const { story } = run.data;
    player.load([run]);
    removeFuture(player.views[0]);
    if (story.at(-1)?.event === last) player.go({ run: 0, event: last, mode: "story", index: story.length });
    else {
      player.goToEvent(last, "event", 0);
      // The event before the stop is often a mere timer. The next move shows a sentence again.
      player.sentence.classList.add("incidental");
    }
    this.told.replaceChildren(...story.map(({ text }, i) =>
      html("li", {}, button(text, () => player.goToStep(i + 1)))));
  }

  choiceButtons() {
    const { choices, answer } = this.current;
    return choices.map((choice) => button(choice, () => this.reveal(choice, choice === answer), { class: "choice" }));
  }

  numberField() {
    const field = html("input", { id: "number", inputmode: "numeric", autocomplete: "off", "aria-labelledby": "ask" });
    field.placeholder = WORDS.questions.number;
    field.addEventListener("input", () => field.setCustomValidity(""));
    this.form.onsubmit = (submission) => {
      submission.preventDefault();
      const given = readWholeNumber(field.value);
      if (Number.isNaN(given)) {
        field.setCustomValidity(WORDS.questions.noNumber);
        field.reportValidity();
      } else this.reveal(`${given}`, given === readWholeNumber(this.current.answer));
    };
    return [field, html("button", { id: "check" }, WORDS.questions.check)];
  }

  /** Shows the answer and plays the decisive event. The rest stays hidden for the next question.
   * @param {string} given @param {boolean} isRight */
  reveal(given, isRight) {
    const { run, event, ask, answer, because } = this.current;
    const words = WORDS.questions;
    const lines = [
      html("b", {}, isRight ? words.right : fill(words.wrong, given)),
      html("span", {}, fill(words.answer, answer)),
      html("span", {}, because ?? ""),
    ];
    const result = html("p", { id: "result", class: isRight ? "right" : "wrong", tabindex: -1 }, ...lines);
    const next = button(words.next, () => this.goTo(this.number + 1), { id: "nextQuestion" });
    next.hidden = this.number === this.all.length;
    const whole = button(words.whole, () => this.navigate("step=0"), { id: "leave" });
    this.form.replaceChildren(html("h2", { id: "ask" }, ask), result, html("p", { class: "row" }, next, whole));
    this.showUntil(event);
    this.player.glideFrom(run.times[Math.max(0, event - 1)]);
    // A screen reader reads what has the focus.
    result.focus();
  }
}
