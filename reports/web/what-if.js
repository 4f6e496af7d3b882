// "What if?": adds faults at the playhead and shows the changed run beside the original one.

/** The links between more servers are not drawn; the form can still cut them. */
const LINKED_MAX = 7;

class WhatIf {
  engine = new Engine();
  /** In the order of time. @type {Fault[]} */
  faults = [];
  /** The run of the page to which they are added. */
  base = 0;
  node = html("select", { "aria-label": WORDS.whatIf.node });
  peer = html("select", { "aria-label": WORDS.whatIf.peer });
  message = html("select", { "aria-label": WORDS.inFlight });
  buttons = {
    node: button("", () => this.add(this.ofNode(this.node.value)), { id: "crash" }),
    link: button("", () => this.add(this.ofLink(this.ends)), { id: "cut" }),
    message: button(WORDS.actions.drop, () => this.dropSelected(), { id: "drop" }),
  };
  added = html("p", { id: "added" }, WORDS.whatIf.hint);
  element = html("section", { id: "faults", "aria-label": WORDS.commands.whatIf }, html("p", {},
    this.node, this.buttons.node, this.buttons.link, this.peer, this.message, this.buttons.message,
  ), this.added);

  /** @param {Player} player @param {Run[]} runs */
  constructor(player, runs) {
    this.player = player;
    this.runs = runs;
    this.isAvailable = runs.every(({ data }) => data.scenario);
    this.element.addEventListener("change", () => this.nameButtons());
    player.addEventListener("move", () => this.update());
  }

  get isOn() {
    return document.body.classList.contains("whatIf");
  }

  /** The time of a new fault: right after the current event. */
  get now() {
    return this.player.run.times[this.player.position.event] + 1;
  }

  get ends() {
    return [this.node.value, this.peer.value];
  }

  get state() {
    return this.player.run.stateAfter(this.player.run.eventAt(this.now - 1));
  }

  /** @param {string} name @returns {Fault} */
  ofNode(name) {
    const isDown = this.state.nodes[name].process === "down";
    return { kind: isDown ? "restart" : "crash", at: this.now, values: [name] };
  }

  /** @param {string[]} values @returns {Fault} */
  ofLink(values) {
    return { kind: isCut(this.state, values) ? "heal" : "cut", at: this.now, values };
  }

  /** @param {Message} message @returns {Fault} */
  ofMessage({ from, to, kind, sent }) {
    const at = Math.max(0, this.player.run.times[sent] - 1);
    return { kind: "drop", at, values: [from, to, kind] };
  }

  dropSelected() {
    const { run, position } = this.player;
    this.add(this.ofMessage(run.inFlight(position.event)[this.message.selectedIndex]));
  }

  /** Returns true if the click adds a fault. @param {Element} target @param {number} index */
  onClick(target, index) {
    const { player } = this;
    const view = player.views[index];
    const name = view.nodeOf(target);
    const ends = target.closest(".wire")?.getAttribute("data-ends")?.split(" ");
    const message = view.messageOf(target);
    if (!this.isOn || !(name || ends || message)) return false;
    if (view.run !== player.run) player.goToEvent(view.run.eventAt(this.now - 1), "event", index);
    if (name) this.add(this.ofNode(name));
    else if (ends) this.add(this.ofLink(ends));
    else if (message) this.add(this.ofMessage(message));
    return true;
  }

  /** A fault in the original run begins a new future. @param {Fault} fault */
  add(fault) {
    const earlier = this.player.position.run ? this.faults : [];
    const faults = [...earlier, fault].sort((a, b) => a.at - b.at);
    if (writeFaults(faults).length <= LINK_MAX) this.change(faults, fault.at);
    else this.player.notice.textContent = WORDS.whatIf.tooMany;
  }

  /** @param {Fault[]} faults @param {number} time */
  async change(faults, time) {
    const { player } = this;
    if (!(await this.load(faults, this.faults.length ? this.base : player.position.run))) return;
    const index = faults.length ? 1 : this.base;
    player.goToEvent(player.views[index].run.eventAt(time), "event", index);
    const { data: { story }, times } = player.run;
    if (story.some(({ event }) => times[event] === time)) player.goToStory();
  }

  /** Runs the scenario with these faults. After a failure the page is unchanged.
   * @param {Fault[]} faults @param {number} base */
  async load(faults, base) {
    const { player } = this;
    this.engine.cancel();
    player.notice.textContent = WORDS.whatIf.running;
    try {
      const answer = faults.length ? await this.simulate(faults, this.runs[base].data) : undefined;
      Object.assign(this, { faults, base });
      player.load(answer?.futures ?? this.runs);
      player.notice.textContent = answer?.isIdle ? WORDS.whatIf.noEffect : "";
      this.listFaults(answer);
      return true;
    } catch (error) {
      player.notice.textContent = fill(WORDS.whatIf.failed, /** @type {Error} */ (error).message);
      return false;
    }
  }

  /** @param {Fault[]} faults @param {RunData} original */
  async simulate(faults, { scenario, digest, title, lesson, command, changes }) {
    const steps = faults.map(faultStep);
    const question = fill(WORDS.whatIf.title, timeText(faults[0].at));
    const [code] = document.documentElement.lang.split("-");
    const lang = code === "en" ? undefined : code;
    const answer = await this.engine.ask({ futures: { scenario, steps, lang, title: question } });
    const [before, after] = JSON.parse(answer.runs);
    if (before.digest !== digest) throw Error(WORDS.whatIf.otherVersion);
    const futures = [new Run({ ...before, title, lesson, command, changes }), new Run(after)];
    return { ...answer, futures };
  }

  /** @param {EngineAnswer | undefined} answer */
  listFaults(answer) {
    if (this.added.contains(document.activeElement)) this.node.focus();
    if (!answer) return this.added.replaceChildren(WORDS.whatIf.hint);
    const chips = this.faults.map((fault) => {
      const text = `${timeText(fault.at)} · ${faultText(fault)}`;
      const remove = () => this.change(this.faults.filter((other) => other !== fault), fault.at);
      return button(`${text} ✕`, remove, { "aria-label": fill(WORDS.whatIf.remove, text) });
    });
    const href = `data:application/json,${encodeURIComponent(answer.scenario)}`;
    const save = html("a", { href, download: answer.file }, fill(WORDS.whatIf.save, answer.file));
    this.added.replaceChildren(...chips, save);
  }

  update() {
    if (!this.isOn) return;
    const { run, views, position } = this.player;
    const { nodes } = this.state;
    const rank = (/** @type {string} */ name) => Number(nodes[name].roleClass === "client");
    const names = [...run.data.nodes].sort((a, b) => rank(a) - rank(b));
    [this.node, this.peer].forEach((select, index) => {
      const selected = names.indexOf(select.value);
      select.replaceChildren(...names.map((name) => new Option(name)));
      select.selectedIndex = selected < 0 ? index % select.length : selected;
    });
    const messages = run.inFlight(position.event).slice(0, DOTS_MAX);
    const texts = messages.map(({ label, from, to }) => fill(WORDS.message, label, from, to));
    const options = texts.length ? texts : [WORDS.whatIf.noMessage];
    this.message.replaceChildren(...options.map((text) => new Option(text)));
    this.buttons.message.disabled = !messages.length;
    this.nameButtons();
    for (const view of views) this.drawLinks(view);
  }

  nameButtons() {
    const { ends } = this;
    this.buttons.node.textContent = WORDS.actions[this.ofNode(ends[0]).kind];
    this.buttons.link.textContent = WORDS.actions[this.ofLink(ends).kind];
    this.buttons.link.disabled = ends[0] === ends[1];
  }

  /** Draws an arc between each two servers that no partition separates. @param {View} view */
  drawLinks({ run, panels: [panel] }) {
    const state = run.stateAfter(run.eventAt(this.now - 1));
    const lanes = [...panel.lanes].filter(([name]) => state.nodes[name].roleClass !== "client");
    const side = panel.x(this.now) < panel.x(Infinity) - 140 ? 1 : -1;
    const arcs = lanes.length > LINKED_MAX ? [] : lanes.flatMap(([from, top], i) =>
      lanes.slice(i + 1).flatMap(([to, bottom], between) => {
        if (panel.isParted(state, [from, to])) return [];
        const x = side * (36 + 28 * between);
        const d = `M0 ${top}C${x} ${top} ${x} ${bottom} 0 ${bottom}`;
        const look = isCut(state, [from, to]) ? "wire cut" : "wire";
        const title = svg("title", {}, `${from} – ${to}`);
        const paths = [svg("path", { d, class: "grip" }), svg("path", { d })];
        return svg("g", { class: look, "data-ends": `${from} ${to}` }, title, ...paths);
      }));
    panel.wires.replaceChildren(...arcs);
  }
}
