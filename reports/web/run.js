// A recorded run: its events, their causes, and the state after each. Independent of the page.

/** The index of the last value that is at most `limit`, or 0.
 * @param {number[]} sorted @param {number} limit */
function lastAtMost(sorted, limit) {
  let [low, high] = [0, sorted.length];
  while (low + 1 < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle] <= limit) low = middle;
    else high = middle;
  }
  return low;
}

/** A piecewise linear function, constant beyond its ends.
 * @param {number[]} from @param {number[]} to @param {number} value */
function interpolate(from, to, value) {
  const i = lastAtMost(from, value);
  if (value <= from[0] || i + 1 === from.length) return to[i];
  return to[i] + ((to[i + 1] - to[i]) * (value - from[i])) / (from[i + 1] - from[i]);
}

/** The change of state for each kind of part.
 * @type {Record<string, (node: NodeState, values: string[], state: State) => unknown>} */
const CHANGES = {
  started: (node) => (node.process = "up"),
  restarted: (node) => (node.process = "up"),
  crashed: (node) => (node.process = "down"),
  crashedWithLoss: (node) => (node.process = "down"),
  role: (node, [role, roleClass, epoch]) => Object.assign(node, { role, roleClass, epoch: +epoch }),
  row: ({ rows }, [key, ...value]) => (value.length ? rows.set(key, value) : rows.delete(key)),
  cell: ({ cells }, [key, ...value]) => (value.length ? cells.set(key, value) : cells.delete(key)),
  fault: (_, [text, id, sides, link], { faults }) =>
    faults.set(id, { text, sides: sides.split(" "), link: link.split(" ") }),
  faultEnded: (_, [, id], { faults }) => faults.delete(id),
};

/** The state is kept at every so many events. */
const CHECKPOINT_EVERY = 500;

class Run {
  /** @param {RunData} data */
  constructor(data) {
    const { strings, parts, waits, contents, causes, messages } = data.events;
    const decoded = parts.map((indexes) => {
      const [kind, node, ...values] = indexes.map((index) => strings[index]);
      return { kind, node, values };
    });
    const lost = new Set(data.events.lost);
    let now = 0;
    this.data = data;
    // The story may tell simultaneous events in another order; the state must not go back.
    data.story.forEach((step, i, all) => {
      step.event = Math.max(step.event, all[i - 1]?.event ?? 0);
    });
    this.last = waits.length - 1;
    this.times = waits.map((wait) => (now += wait));
    this.parts = contents.map((indexes) => indexes.map((index) => decoded[index]));
    /** For each event: its direct causes, the latest first. */
    this.causes = causes.map((distances, event) => distances.map((distance) => event - distance));
    /** @type {number[][]} */
    this.effects = waits.map(() => []);
    this.causes.forEach((all, event) => all.forEach((cause) => this.effects[cause].push(event)));
    /** @type {Message[]} */
    this.messages = messages.map(([id, part, sent, length]) => {
      const { node: from, values: [label, to, kind] } = decoded[part];
      const end = sent + (length ?? Infinity);
      return { id, from, to, label, kind, sent, end, isLost: lost.has(id) };
    });
    this.checkpoints = [this.initialState()];
    for (let next = CHECKPOINT_EVERY; next <= this.last; next += CHECKPOINT_EVERY) {
      this.checkpoints.push(this.stateAfter(next - 1));
    }
  }

  /** @returns {State} */
  initialState() {
    const process = this.data.forgotten ? "up" : "absent";
    const [rows, cells] = [new Map(), new Map()];
    /** @type {NodeState} */
    const node = { process, role: "", roleClass: "", epoch: 0, rows, cells };
    const nodes = Object.fromEntries(this.data.nodes.map((name) => [name, node]));
    return { nodes, faults: new Map() };
  }

  /** @param {number} event @returns {State} */
  stateAfter(event) {
    const checkpoint = Math.floor(event / CHECKPOINT_EVERY);
    const { nodes, faults } = this.checkpoints[checkpoint];
    const state = { nodes: { ...nodes }, faults: new Map(faults) };
    for (const [name, node] of Object.entries(nodes)) {
      state.nodes[name] = { ...node, rows: new Map(node.rows), cells: new Map(node.cells) };
    }
    for (const parts of this.parts.slice(checkpoint * CHECKPOINT_EVERY, event + 1)) {
      for (const { kind, node, values } of parts) CHANGES[kind]?.(state.nodes[node], values, state);
    }
    return state;
  }

  /** The last event up to a time. @param {number} time */
  eventAt(time) {
    return lastAtMost(this.times, time);
  }

  /** The node of an event; empty for the network and the whole run. @param {number} event */
  nodeOf(event) {
    const parts = this.parts[event];
    return parts.find(({ kind }) => kind !== "step" && kind in WORDS.parts)?.node ?? "";
  }

  /** The previous event of the same node. @param {number} event */
  earlierAtNode(event) {
    const node = this.nodeOf(event);
    for (let earlier = event - 1; node && earlier > 0; earlier--) {
      if (this.nodeOf(earlier) === node) return earlier;
    }
    return undefined;
  }

  /** @param {number} event */
  inFlight(event) {
    return this.messages.filter(({ sent, end }) => sent <= event && event < end);
  }

  /** The sentences of an event. Equal messages to several nodes are one sentence.
   * @param {number} event */
  sentences(event) {
    /** @type {Part[]} */
    const merged = [];
    for (const part of this.parts[event].filter(({ kind }) => kind in WORDS.parts)) {
      const last = merged.at(-1);
      if (last?.kind === "omitted") break;
      const key = (/** @type {Part} */ one) => [one.kind, one.node, one.values[0], one.values[2]];
      if (last && /sent|dropped/.test(part.kind) && `${key(last)}` === `${key(part)}`) {
        last.values[1] += WORDS.list + part.values[1];
      } else merged.push({ ...part, values: [...part.values] });
    }
    return merged.map(({ kind, node, values }) => {
      return { kind, text: fill(WORDS.parts[kind].replace("{node}", node), ...values) };
    });
  }

  /** The input of an event and its main effect. @param {number} event */
  summary(event) {
    const all = this.sentences(event);
    const [input, ...effects] = all.length > 1 ? all.filter(({ kind }) => kind !== "step") : all;
    if (!input || event === 0) return input?.text ?? WORDS.stateChanges;
    const kinds = "crashed crashedWithLoss caption ok failed unknown sent role".split(" ");
    const main = kinds.flatMap((kind) => effects.filter((effect) => effect.kind === kind)).at(0);
    return main ? `${input.text} ${main.text}` : input.text;
  }
}

/** Decodes compressed bytes from Base64. @param {string} text @param {CompressionFormat} format */
function unpack(text, format) {
  const characters = atob(text);
  const bytes = new Uint8Array(characters.length).map((_, i) => characters.charCodeAt(i));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format)));
}

/** @param {string} text @returns {Promise<Run[]>} */
async function readRuns(text) {
  return (await unpack(text, "deflate").json()).map((/** @type {RunData} */ data) => new Run(data));
}

/** Reads a position from a link; values out of range become the nearest valid ones.
 * @param {URLSearchParams} query @param {Run[]} runs @returns {Position} */
function readPosition(query, runs) {
  const number = (/** @type {string} */ name, /** @type {number} */ most) =>
    Math.max(0, Math.min(most, Math.trunc(Number(query.get(name))) || 0));
  const run = number("run", runs.length - 1);
  const { last, data: { story, chains } } = runs[run];
  const [event, step] = [number("event", last), number("step", story.length)];
  if (!query.has("event")) {
    return { run, event: story[step - 1]?.event ?? 0, mode: "story", index: step };
  }
  const index = number("violation", chains.length) - 1;
  if (index >= 0) return { run, event, mode: "violation", index };
  return { run, event, mode: query.has("causes") ? "causes" : "event", index: 0 };
}

/** @param {Position} position */
function writePosition({ run, event, mode, index }) {
  const query = new URLSearchParams(mode === "story" ? `step=${index}` : `event=${event}`);
  if (mode === "violation" || mode === "causes") query.set(mode, `${index + 1}`);
  if (run > 0) query.set("run", `${run}`);
  return query;
}
