// "What if?": the controls and clicks that add a change at the playhead.

/** The links between more servers are not drawn in the figure; the form can still cut them. */
const LINKED_MAX = 7;

/** Keeps the list if it is the same, so that it can be used while the run plays.
 * @param {HTMLSelectElement} select @param {Choice[]} choices @param {string} none */
function setChoices(select, choices, none = "") {
  const all = choices.length ? choices : [{ text: none, value: "" }];
  const selected = select.value;
  select.disabled = !choices.length;
  const key = (/** @type {Choice[]} */ list) => list.map(({ text, value }) => `${value} ${text}`).join();
  if (key([...select.options]) === key(all)) return;
  select.replaceChildren(...all.map(({ text, value }) =>
    new Option(text, value, false, value === selected)));
}

class ChangeForm {
  node = html("select", { id: "node", "aria-label": WORDS.whatIf.node });
  peer = html("select", { "aria-label": WORDS.whatIf.peer });
  timer = html("select", { id: "timer", "aria-label": WORDS.whatIf.timer });
  message = html("select", { id: "message", "aria-label": WORDS.inFlight });
  buttons = {
    node: button("", () => this.switchNode(this.node.value), { id: "crash" }),
    link: button("", () => this.switchLink(this.ends), { id: "cut" }),
    fire: button(WORDS.actions.fire, () => this.add("fire", this.node.value, this.timer.value),
      { id: "fire" }),
    drop: button(WORDS.actions.drop, () => this.dropSelected(), { id: "drop" }),
    request: button(WORDS.actions.request, () => this.request(), { id: "request" }),
    partition: button(WORDS.actions.partition, () => this.partition(), { id: "partition" }),
    reconnect: button(WORDS.actions.reconnect, () => this.add("reconnect"), { id: "reconnect" }),
  };

  /** @param {Player} player @param {WhatIf} whatIf */
  constructor(player, whatIf) {
    const { node, link, fire, drop, request, partition, reconnect } = this.buttons;
    const groups = [[this.node, node], [link, this.peer], [this.timer, fire],
      [request, partition, reconnect], [this.message, drop]];
    const row = html("p", { class: "row groups" }, ...groups.map((all) => html("span", {}, ...all)));
    this.player = player;
    this.whatIf = whatIf;
    this.element = html("section", { id: "faults", "aria-label": WORDS.commands.whatIf },
      row, whatIf.added, whatIf.note);
    row.addEventListener("change", () => this.update());
    whatIf.added.addEventListener("click", ({ target }) => {
      if (target instanceof HTMLButtonElement) this.node.focus({ preventScroll: true });
    });
    player.addEventListener("move", () => this.update());
  }

  get isOn() {
    return document.body.classList.contains("whatIf");
  }

  /** The time of a new change: right after the playhead. */
  get now() {
    return this.player.time + 1;
  }

  get ends() {
    return [this.node.value, this.peer.value];
  }

  /** The last event before a new change. */
  get event() {
    return this.player.run.eventAt(this.player.time);
  }

  get state() {
    return this.player.run.stateAfter(this.event);
  }

  /** @param {string} kind @param {string[]} values */
  add(kind, ...values) {
    this.whatIf.add({ kind, at: this.now, values });
  }

  /** @param {string} name */
  nodeAction(name) {
    return { down: "restart", absent: "start", up: "crash" }[this.state.nodes[name].process];
  }

  /** @param {string[]} ends */
  linkAction(ends) {
    return isCut(this.state, ends) ? "heal" : "cut";
  }

  /** @param {string} name */
  switchNode(name) {
    this.add(this.nodeAction(name), name);
  }

  /** @param {string[]} ends */
  switchLink(ends) {
    this.add(this.linkAction(ends), ...ends);
  }

  /** @param {Message} message */
  drop({ from, to, kind, sent }) {
    const at = Math.max(0, this.player.run.times[sent] - 1);
    this.whatIf.add({ kind: "drop", at, values: [from, to, kind] });
  }

  dropSelected() {
    const message = this.player.run.messageWithId(Number(this.message.value));
    if (message) this.drop(message);
  }

  /** @param {string} first The client that is selected at first. */
  async request(first = this.player.run.data.clients[0]) {
    this.whatIf.playback.pause();
    const examples = await this.whatIf.operations();
    if (!examples.length || document.querySelector("dialog")) return;
    const clients = [...new Set([first, ...this.player.run.data.clients])];
    askForRequest(clients, examples, (client, operation) =>
      this.add("request", client, writeOperation(operation)));
  }

  partition() {
    this.whatIf.playback.pause();
    askForPartition(this.player.run.data.nodes, this.node.value, (side) =>
      this.add("partition", side.join(",")));
  }

  /** What a click on a node, a link or a timer does. @param {Element} target @param {View} view */
  actionFor(target, view) {
    const name = view.nodeOf(target);
    const ends = target.closest(".wire")?.getAttribute("data-ends")?.split(" ");
    const timer = target.getAttribute("data-timer")?.split(" ");
    if (!this.isOn || !(name || ends || timer)) return undefined;
    return () => {
      this.player.select(view);
      const isClient = name && view.run.data.clients.includes(name);
      if (isClient && this.nodeAction(name) === "crash") this.request(name);
      else if (name) this.switchNode(name);
      else if (ends) this.switchLink(ends);
      else if (timer) this.add("fire", ...timer);
    };
  }

  update() {
    if (!this.isOn) return;
    const { run, views } = this.player;
    const { nodes, clients } = run.data;
    const names = [...nodes.filter((name) => !clients.includes(name)), ...clients];
    const choices = names.map((name) => ({ text: name, value: name }));
    setChoices(this.node, choices);
    setChoices(this.peer, choices.filter(({ value }) => value !== this.node.value));
    const timers = run.timersAfter(this.event)
      .filter(({ node, canFire }) => canFire && node === this.node.value)
      .map(({ name, label }) => ({ text: fill(WORDS.whatIf.timerNamed, label), value: name }))
      .sort((one, other) => one.value.localeCompare(other.value));
    setChoices(this.timer, timers, WORDS.whatIf.noTimer);
    const messages = run.inFlight(this.player.position.event).slice(0, DOTS_MAX);
    setChoices(this.message, messages.map(({ id, label, from, to }) =>
      ({ text: fill(WORDS.message, label, from, to), value: `${id}` })), WORDS.whatIf.noMessage);
    this.updateButtons();
    for (const view of views) this.drawLinks(view);
  }

  updateButtons() {
    const { buttons, ends } = this;
    const faults = [...this.state.faults.values()];
    setText(buttons.node, WORDS.actions[this.nodeAction(ends[0])]);
    setText(buttons.link, WORDS.actions[this.linkAction(ends)]);
    buttons.link.disabled = this.peer.disabled;
    buttons.partition.disabled = this.peer.disabled;
    buttons.fire.disabled = this.timer.disabled;
    buttons.drop.disabled = this.message.disabled;
    buttons.request.disabled = !this.player.run.data.clients.length;
    buttons.reconnect.disabled = !faults.some(({ sides, cut }) => cut || sides.length);
  }

  /** Draws an arc between each two servers that no partition separates. @param {View} view */
  drawLinks({ run, panels: [panel] }) {
    const state = run.stateAfter(run.eventAt(this.player.time));
    const lanes = [...panel.lanes].filter(([name]) => !run.data.clients.includes(name));
    const side = panel.x(this.now) < panel.x(Infinity) - 140 ? 1 : -1;
    const arcs = lanes.length > LINKED_MAX ? [] : lanes.flatMap(([from, top], i) =>
      lanes.slice(i + 1).flatMap(([to, bottom], between) => {
        if (run.isParted(state, [from, to])) return [];
        const x = side * (36 + 28 * between);
        const d = `M0 ${top}C${x} ${top} ${x} ${bottom} 0 ${bottom}`;
        return wire([from, to], d, isCut(state, [from, to]));
      }));
    panel.wires.replaceChildren(...arcs);
  }
}
