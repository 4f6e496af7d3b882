// One plot of a figure with a playhead. `src/figure/draw/panel.rs` writes its coordinates.

/** The radius of a node by the class of its role. @type {Record<string, number>} */
const RADIUS = { "in charge": 14, trying: 12, client: 6 };
/** A label appears when the playhead is this close to its center. */
const LABEL_LEAD = 16;
/** The maximum number of dots for messages. */
const DOTS_MAX = 100;

class Panel {
  /** @param {SVGGElement} group @param {Run} run @param {string} id */
  constructor(group, run, id) {
    const pairs = (text = "") => text.split(" ").map((pair) => pair.split(":").map(Number));
    const { times, lanes, top, bottom } = group.dataset;
    this.group = group;
    this.run = run;
    this.times = pairs(times).map(([time]) => time);
    this.xs = pairs(times).map(([, x]) => x);
    this.lanes = new Map(pairs(lanes).map(([node, y]) => [run.data.nodes[node], y]));
    this.top = Number(top);
    this.bottom = Number(bottom);
    this.arrows = [...group.querySelectorAll("g")].filter((mark) => mark.matches(".msg"));
    for (const line of group.querySelectorAll(".msg line")) {
      const [x1, y1, x2, y2] = ["x1", "y1", "x2", "y2"].map((name) => line.getAttribute(name));
      line.before(svg("path", { class: "grip", d: `M${x1} ${y1}L${x2} ${y2}` }));
    }
    this.ticks = [...group.querySelectorAll("text")]
      .filter((text) => text.closest("[id$=-axis]"))
      .map((text) => ({ text, box: text.getBBox() }));
    this.labels = this.findLabels();
    this.past = svg("rect", { y: this.top - 100, height: this.bottom - this.top + 200 });
    this.causes = svg("g", { class: "overlay causes" });
    this.line = svg("line", { class: "overlay now", y1: this.top - 4, y2: this.bottom });
    this.names = svg("g");
    this.playhead = svg("g", { class: "overlay playhead" });
    this.arrangeLayers(id);
  }

  /** The marks that belong to a time: all but the axis, the lanes and the funnel of a lens. */
  marks() {
    const children = /** @type {SVGGraphicsElement[]} */ ([...this.group.children]);
    return children.filter((child) => !child.matches(".lane, .funnel, [id$=-axis]"));
  }

  /** Texts with their grounds, and the x at which each appears. They are never cut. */
  findLabels() {
    const texts = this.marks().flatMap((mark) =>
      mark instanceof SVGTextElement ? [mark] : [...mark.querySelectorAll("text")]);
    return texts.map((text) => {
      const [box, before] = [text.getBBox(), text.previousElementSibling];
      const isShape = before instanceof SVGRectElement || before instanceof SVGCircleElement;
      const ground = isShape ? before.getBBox() : undefined;
      const hasGround = ground && Math.abs(ground.x - box.x) + Math.abs(ground.y - box.y) < 20
        && ground.width < box.width + 24;
      const parts = hasGround && before ? [before, text] : [text];
      // On a lane, a label appears after the node has passed it.
      const isOnLane = [...this.lanes.values()].some((y) => box.y < y && y < box.y + box.height);
      const isEarly = hasGround && (!isOnLane || before instanceof SVGCircleElement);
      const x = box.x + (isEarly ? box.width / 2 - LABEL_LEAD : box.width + 10);
      const element = svg("g", { class: box.y > this.bottom ? "below" : "" });
      const step = text.closest(".step") ? Number(text.textContent) : 0;
      const about = { text: text.textContent ?? "", step, center: box.x + box.width / 2 };
      return { element, parts, ...about, x: box.x + box.width < this.xs[0] ? 0 : x };
    });
  }

  /** From the back: faint bars, causes, marks that grow with time, labels, the playhead.
   * @param {string} id */
  arrangeLayers(id) {
    const bars = [...this.group.querySelectorAll(".role rect")].map((bar) => bar.cloneNode());
    for (const { element, parts } of this.labels) element.append(...parts);
    let layer;
    for (const mark of this.marks()) {
      if (!layer || mark.previousElementSibling !== layer) {
        layer = svg("g", { class: "past", "clip-path": `url(#${id})` });
        mark.before(layer);
      }
      layer.append(mark);
    }
    const future = svg("g", { class: "overlay future" }, ...bars);
    [...this.group.querySelectorAll(":scope > .lane")].at(-1)?.after(future, this.causes);
    const labels = this.labels.map(({ element }) => element);
    this.group.append(svg("clipPath", { id }, this.past), this.line, ...labels, this.names, this.playhead);
  }

  /** @param {number} time */
  x(time) {
    return interpolate(this.times, this.xs, time);
  }

  /** @param {number} time */
  contains(time) {
    return this.times[0] <= time && time <= this.times[this.times.length - 1];
  }

  /** The time under the pointer, if that is in this panel. @param {MouseEvent} pointer */
  timeUnder({ clientX, clientY }) {
    const toPanel = this.group.getScreenCTM()?.inverse();
    const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(toPanel);
    return y < this.top - 30 || y > this.bottom ? undefined : interpolate(this.xs, this.times, x);
  }

  /** Repeats the names of the lanes if they are scrolled away. @param {number} edge On the screen. */
  pinNames(edge) {
    const { x } = new DOMPoint(edge).matrixTransform(this.group.getScreenCTM()?.inverse());
    const hidden = x > this.xs[0] - 30 ? [...this.lanes] : [];
    this.names.replaceChildren(...hidden.map(([name, y]) =>
      svg("g", { class: "token pinned", "data-name": name, transform: `translate(${x} ${y})` },
        svg("rect", { y: -10, width: textWidth(name) + 10, height: 20, rx: 4 }),
        svg("text", { x: 4, y: 4 }, name))));
  }

  /** @param {Frame} frame @param {State} state @param {Message[]} inFlight */
  show({ event, time, since, links }, state, inFlight) {
    const x = this.x(time);
    const reach = this.contains(time) || time < this.times[0] ? x : x + 100;
    this.past.setAttribute("width", `${reach}`);
    for (const label of this.labels) label.element.classList.toggle("later", label.x > reach);
    const recent = this.x(this.run.times[since]) - 80;
    for (const arrow of this.arrows) {
      arrow.classList.toggle("older", this.x(Number(arrow.dataset.t) * 1e6) < recent);
    }
    const center = Math.min(x, this.x(Infinity) - 20);
    for (const { text, box } of this.ticks) {
      const isCovered = box.y < this.top && box.x < center + 42 && box.x + box.width > center - 42;
      text.classList.toggle("later", isCovered);
    }
    this.causes.replaceChildren(...links.flatMap((link) => this.link(link)));
    withAttributes(this.line, { x1: x, x2: x }).classList.toggle("outside", !this.contains(time));
    this.playhead.setAttribute("transform", `translate(${x})`);
    this.playhead.replaceChildren(
      svg("rect", { x: center - x - 40, y: this.top - 23, width: 80, height: 20, rx: 10 }),
      svg("text", { x: center - x, y: this.top - 9 }, timeText(time)),
      ...this.walls(state),
      ...inFlight.slice(-DOTS_MAX).flatMap((message) => this.dot(message, time)),
      ...[...this.lanes].map(([name, y]) => this.node(name, y, state.nodes[name], event)),
    );
  }

  /** The line from a cause to its effect. @param {number[]} events */
  link(events) {
    const times = events.map((event) => this.run.times[event]);
    const [from, to] = events.map((event) => this.lanes.get(this.run.nodeOf(event)));
    const [[x1, x2], y1, y2] = [times.map((time) => this.x(time)), from ?? to, to ?? from];
    if (!y1 || !y2 || !times.some((time) => this.contains(time))) return [];
    return [svg("line", { x1, y1, x2, y2 })];
  }

  /** Walls between adjacent lanes that a partition separates. @param {State} state */
  walls(state) {
    const lanes = [...this.lanes];
    return lanes.slice(1).flatMap(([name, y], i) => {
      const d = `M-16 ${(y + lanes[i][1]) / 2 - 3}h32m0 6h-32`;
      const isParted = this.run.isParted(state, [name, lanes[i][0]]);
      return isParted ? [svg("path", { class: "wall", d })] : [];
    });
  }

  /** @param {Message} message @param {number} time */
  dot(message, time) {
    const { id, from, to, label, isLost } = message;
    const [y1, y2] = [this.lanes.get(from), this.lanes.get(to)];
    if (!y1 || !y2) return [];
    const ends = this.run.flightOf(message);
    const scale = (/** @type {number} */ at) => (this.contains(time) ? this.x(at) : at);
    const cy = interpolate(ends.map(scale), [y1, isLost ? (y1 + y2) / 2 : y2], scale(time));
    const title = svg("title", {}, fill(WORDS.message, label, from, to));
    return [svg("circle", { class: "dot", cy, r: 5, "data-message": id }, title)];
  }

  /** @param {string} name @param {number} cy @param {NodeState} node @param {number} event */
  node(name, cy, { process, roleClass, epoch }, event) {
    const r = (process === "up" && RADIUS[roleClass]) || 10;
    const number = this.run.data.epochSign && epoch && epoch < 100 && r >= 10 ? `${epoch}` : "";
    const look = process === "up" ? roleClass.replace(" ", "-") : process;
    return svg(
      "g",
      { class: `token ${look}`, style: hueStyle(epoch), "data-name": name },
      this.run.nodeOf(event) === name ? svg("circle", { class: "ring", cy, r: r + 4 }) : "",
      svg("circle", { cy, r }),
      svg("text", { y: cy + 4 }, process === "down" ? "✕" : number),
    );
  }
}
