// What the laboratory shows of an instant: the network, the states, the consequences and the guarantees.

/** The kinds of parts that are told as consequences. */
const TOLD = new Set("caption crashed crashedWithLoss restarted fault faultEnded invoked ok failed unknown".split(" "));
/** The changes for which the run has no sentence. */
const UNTOLD = ["drop", "fire", "start"];
const NEWS_MAX = 30;
/** The least width of a log entry in pixels. */
const LAB_ENTRY_WIDTH = 48;

/** @param {Experiment} experiment @returns {News[]} */
function newsOf({ run, changes }) {
  const own = changes.faults.filter(({ kind }) => UNTOLD.includes(kind))
    .map((fault) => ({ at: fault.at, kind: "fault", text: faultText(fault, run) }));
  return own.concat(run.parts.flatMap((parts, event) => {
    const sentences = parts.some(({ kind }) => TOLD.has(kind)) ? run.sentences(event) : [];
    // A partition that replaces another one is no healing.
    const minor = parts.some(({ kind }) => kind === "fault") ? "faultEnded" : "";
    return sentences.filter(({ kind }) => TOLD.has(kind) && kind !== minor).map((told) => ({ ...told, at: run.times[event] }));
  }));
}

class LabNetwork extends Network {
  /** The link between a client and a server can be cut, too. @param {State} state */
  links(state) {
    const { nodes, clients } = this.run.data;
    const pairs = clients.flatMap((client) => nodes.filter((name) => !clients.includes(name)).map((server) => [client, server]));
    const faint = pairs.filter((ends) => !this.run.isParted(state, ends) && !isCut(state, ends)).map((ends) => {
      const [start, end] = ends.map((name) => this.place(name));
      return withAttributes(wire(ends, `M${start.x} ${start.y}L${end.x} ${end.y}`, false), { opacity: 0.3 });
    });
    return [...faint, ...super.links(state)];
  }

  /** Heartbeats that a connection repeats in vain would pile up. @param {Message[]} messages @param {number} time */
  dots(messages, time) {
    const { times, usualDelay } = this.run;
    return super.dots(messages.filter(({ body, sent }) => !body.routine || time - times[sent] < 5 * usualDelay), time);
  }
}

class Board {
  cluster = html("div", { id: "cluster" });
  states = html("div", { id: "nodes", class: "dense" });
  feed = html("ul", { id: "news", tabindex: 0, "aria-label": WORDS.lab.news });
  verdict = html("h2", { id: "verdict", "aria-live": "polite" });
  guarantees = html("ul");
  /** @type {Experiment | undefined} */
  experiment;
  /** @type {Network | undefined} */
  network;
  /** @type {News[]} */
  news = [];
  /** The cell with the state of each node. @type {Map<string, HTMLElement>} */
  cells = new Map();
  /** The event that the texts describe. */
  described = -1;

  /** @param {Experiment} experiment */
  load(experiment) {
    const { run, origin } = experiment;
    const isSame = origin === this.experiment?.origin;
    const remembered = isSame ? this.news.filter(({ at }) => experiment.omits(at) && at < experiment.request.around) : [];
    this.news = [...remembered, ...newsOf(experiment).filter(({ at }) => !experiment.omits(at))].sort((a, b) => a.at - b.at);
    this.experiment = experiment;
    this.described = -1;
    // The elements stay: one may have the focus, or a finger on it.
    if (isSame && this.network) this.network.run = run;
    else this.build(run);
  }

  /** @param {Run} run */
  build(run) {
    const { nodes, clients } = run.data;
    this.network = new LabNetwork(run);
    this.cluster.replaceChildren(this.network.element);
    this.network.legend.textContent = WORDS.lab.hint;
    this.cells = new Map([...nodes.filter((name) => !clients.includes(name)), ...clients].map((name) => [name, html("td")]));
    const rows = [...this.cells].map(([name, cell]) => html("tr", {},
      html("th", { scope: "row" }, html("button", { "data-name": name, "aria-haspopup": "dialog" }, name)), cell));
    this.states.replaceChildren(html("table", {}, ...rows));
  }

  /** @param {number} time */
  show(time) {
    if (!this.experiment) return;
    const { run, answer } = this.experiment;
    const event = run.eventAt(time);
    this.network?.show({ event, time, since: event, links: [] }, run.stateAfter(event), run.timersAfter(event));
    if (event === this.described) return;
    this.described = event;
    this.tabulate(run, run.stateAfter(event));
    this.feed.replaceChildren(...this.news.filter(({ at }) => at <= time).slice(-NEWS_MAX).reverse().map(newsItem));
    this.judge(answer.guarantees, time);
  }

  /** Tells a change at once, while the engine computes its consequences. @param {Fault} fault @param {Run} run */
  announce(fault, run) {
    this.feed.prepend(newsItem({ at: fault.at, kind: "", text: faultText(fault, run) }));
    if (fault.kind === "crash") this.cluster.querySelector(`[data-name="${CSS.escape(fault.values[0])}"]`)?.setAttribute("class", "token down");
    this.described = -1;
  }

  /** @param {Run} run @param {State} state */
  tabulate(run, state) {
    const [first] = this.cells.values();
    const entries = Object.values(state.nodes).flatMap(({ cells }) => [...cells.values()].slice(-ITEMS_MAX));
    const width = Math.max(LAB_ENTRY_WIDTH, ...entries.map(([text]) => textWidth(text) + 6));
    const count = Math.max(COLUMNS_MIN, Math.floor(first.clientWidth / width));
    const columns = logColumns(state, state, count);
    this.states.style.setProperty("--entries", `${count}`);
    for (const [name, cell] of this.cells) {
      cell.replaceChildren(...nodeState(state.nodes[name], state.nodes[name], columns, run.data));
    }
  }

  /** The run is simulated ahead, so a violation counts only from its time on.
   * @param {Guarantee[]} guarantees @param {number} time */
  judge(guarantees, time) {
    const broken = guarantees.filter(({ violation }) => violation && violation.at <= time);
    const reasons = broken.map(({ title, violation }) => html("li", { class: "broken" },
      html("b", {}, `✕ ${violation?.isKnown ? fill(WORDS.lab.knownLimit, title) : title}`), " ", violation?.why ?? ""));
    const others = guarantees.filter((it) => !broken.includes(it) ).map((it) => html("li", {}, guaranteeText(it)));
    setText(this.verdict, broken.length ? fill(WORDS.lab.violated, broken.length) : WORDS.lab.holds);
    this.verdict.classList.toggle("broken", broken.length > 0);
    this.guarantees.replaceChildren(...reasons, ...others);
  }
}

/** A guarantee that is not violated. A dash marks one that has had nothing to check.
 * @param {Guarantee} guarantee */
function guaranteeText({ title, status }) {
  if (status === "not-exercised") return `– ${title}`;
  if (status === "suspended" || status === "undecided") return `? ${fill(WORDS.statuses[status], title)}`;
  return `✓ ${title}`;
}

/** @param {News} news */
function newsItem({ at, kind, text }) {
  return html("li", { "data-kind": kind }, html("small", {}, clockText(at)), html("span", {}, text));
}

/** @param {number} nanos */
function clockText(nanos) {
  return fill(WORDS.seconds, (nanos / 1e9).toFixed(3));
}
