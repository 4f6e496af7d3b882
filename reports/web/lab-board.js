// What the laboratory shows of an instant: the network, the states, the consequences and the guarantees.

/** The kinds of parts that are told as consequences. */
const TOLD = new Set("caption crashed crashedWithLoss restarted fault faultEnded invoked ok failed unknown".split(" "));
/** The changes for which the run has no sentence. */
const UNTOLD = ["drop", "fire", "start", "admin"];
const OUTCOMES = ["ok", "failed", "unknown"];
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
  /** The latest request, if it has not succeeded: that alone violates no invariant. */
  unserved = html("p", { id: "unserved" });
  stopped = html("p", { id: "stopped" }, WORDS.lab.stopped);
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
    this.cluster.replaceChildren(this.network.element, this.stopped);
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
    const news = this.news.filter(({ at }) => at <= time);
    this.feed.replaceChildren(...news.slice(-NEWS_MAX).reverse().map(newsItem));
    const last = news.findLast(({ kind }) => OUTCOMES.includes(kind));
    const isServed = !last || last.kind === "ok";
    setText(this.unserved, isServed ? "" : `${clockText(last.at)} · ${last.text}`);
    this.judge(answer.guarantees, time, run.data.end);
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
      const look = tokenClass(state, name);
      if (look === "paused") cell.firstElementChild?.prepend(html("b", {}, WORDS.processes.paused));
      withAttributes(cell.parentElement ?? cell, { class: look });
      cell.previousElementSibling?.setAttribute("style", hueStyle(state.nodes[name].epoch));
    }
  }

  /** The run is simulated ahead, so a violation counts only from its time on.
   * @param {Guarantee[]} guarantees @param {number} time @param {number} end */
  judge(guarantees, time, end) {
    const broken = guarantees.filter(({ violation }) => violation && violation.at <= time);
    const reasons = broken.map(({ title, violation }) => html("li", { class: "broken" },
      html("b", {}, `✕ ${violation?.isKnown ? fill(WORDS.lab.knownLimit, title) : title}`), " ", violation?.why ?? ""));
    const others = guarantees.filter((it) => !broken.includes(it))
      .map((it) => html("li", {}, guaranteeText(it, end)));
    setText(this.verdict, broken.length ? fill(WORDS.lab.violated, broken.length) : WORDS.lab.holds);
    this.verdict.classList.toggle("broken", broken.length > 0);
    const hasDash = guarantees.some(({ status }) => status === "not-exercised");
    const legend = hasDash ? html("li", {}, html("i", {}, WORDS.lab.unchecked)) : "";
    this.guarantees.replaceChildren(...reasons, legend, ...others);
  }
}

/** A guarantee that is not violated. A dash marks one that has had nothing to check.
 * @param {Guarantee} guarantee @param {number} end */
function guaranteeText({ title, status, violation }, end) {
  // Some are checked only at the end, which the clock of a running system never reaches.
  if (violation?.at === end) return `? ${fill(WORDS.lab.violatedAtEnd, title, clockText(end))}`;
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
