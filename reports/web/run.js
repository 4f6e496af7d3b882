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
  fault: (_, [text, id, sides, node, from, to, both], { faults }) => {
    const list = (names = "") => (names ? names.split(" ") : []);
    const cut = both ? { from: list(from), to: list(to), isMutual: both === "true" } : undefined;
    faults.set(id, { text, sides: list(sides), node, cut });
  },
  faultEnded: (_, [, id], { faults }) => faults.delete(id),
};

/** True if a cut stops the messages from one node to another.
 * @param {State} state @param {string} sender @param {string} receiver */
function isBlocked({ faults }, sender, receiver) {
  const has = (/** @type {string[]} */ names, /** @type {string} */ name) =>
    !names.length || names.includes(name);
  return [...faults.values()].some(({ cut }) => cut && (
    (has(cut.from, sender) && has(cut.to, receiver))
    || (cut.isMutual && has(cut.from, receiver) && has(cut.to, sender))));
}

/** True if just this link is cut, so that healing it ends the fault.
 * @param {State} state @param {string[]} ends */
function isCut({ faults }, ends) {
  return [...faults.values()].some(({ cut }) => cut?.from.length === 1 && cut.to.length === 1
    && ends.every((end) => end === cut.from[0] || end === cut.to[0]));
}

/** A fault has no kind in the data of a run, so its sentence identifies a pause.
 * @param {State["faults"]} faults @param {string} name */
function isPaused(faults, name) {
  return [...faults.values()].some(({ text }) => text === fill(WORDS.faults.pause, name));
}

/** The state is kept at every so many events. */
const CHECKPOINT_EVERY = 500;

class Run {
  /** The states that were asked for last: each frame needs them again. @type {Map<number, State>} */
  recent = new Map();

  /** @param {RunData} data */
  constructor(data) {
    const { strings, parts, waits, contents, causes, messages, bodies, timers } = data.events;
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
    this.messages = messages.map(([id, part, sent, length, body]) => {
      const { node: from, values: [label, to, kind] } = decoded[part];
      const end = sent + (length ?? Infinity);
      return { id, from, to, label, kind, sent, end, isLost: lost.has(id), body: bodies[body] };
    });
    /** @type {Timer[]} */
    this.timers = timers.map(([part, set, length, micros, passed]) => {
      const { node, values: [name, canFire, label] } = decoded[part];
      const due = this.times[set] + (micros - passed) * 1e3;
      const end = set + (length ?? Infinity);
      return { node, name, label, canFire: canFire === "true", set, end, due, duration: micros * 1e3 };
    });
    const delays = this.messages.map(({ sent, end }) => this.times[end] - this.times[sent])
      .filter((delay) => delay > 0).sort((a, b) => a - b);
    /** The median time that a message takes. */
    this.usualDelay = delays[delays.length >> 1] ?? 1e6;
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
    const state = this.recent.get(event) ?? this.replay(event);
    if (this.recent.size > 8) this.recent.clear();
    this.recent.set(event, state);
    return state;
  }

  /** @param {number} event @returns {State} */
  replay(event) {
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

  /** A time and its last event. Nothing is known after the end. @param {number} time */
  instant(time) {
    return { time: Math.min(time, this.data.end), event: this.eventAt(time) };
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

  /** The times at which a message begins and ends. One that outlasts the run is still on its way.
   * @param {Message} message */
  flightOf({ sent, end }) {
    return [this.times[sent], this.times[end] ?? this.data.end + this.usualDelay / 2];
  }

  /** @param {number} id */
  messageWithId(id) {
    return this.messages.find((message) => message.id === id);
  }

  /** The timers that are running; the next to expire is the first. @param {number} event */
  timersAfter(event) {
    const running = this.timers.filter(({ set, end }) => set <= event && event < end);
    return running.sort((one, other) => one.due - other.due);
  }

  /** The name of a timer in the language of the page. @param {string} name */
  timerLabel(name) {
    return this.timers.find((timer) => timer.name === name)?.label ?? name;
  }

  /** The number of the group of a node in the latest partition.
   * @param {State["faults"]} faults @param {string} name */
  sideOf(faults, name) {
    const partition = [...faults.values()].findLast(({ sides }) => sides.length);
    return partition?.sides[this.data.nodes.indexOf(name)];
  }

  /** True if a partition separates two nodes. @param {State} state @param {string[]} ends */
  isParted({ faults }, ends) {
    const [a, b] = ends.map((node) => this.data.nodes.indexOf(node));
    return [...faults.values()].some(({ sides }) => sides[a] && sides[b] && sides[a] !== sides[b]);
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
    // A partition that replaces another one is no healing.
    const minor = all.some(({ kind }) => kind === "fault") ? ["step", "faultEnded"] : ["step"];
    const [input, ...effects] = all.length > 1 ? all.filter(({ kind }) => !minor.includes(kind)) : all;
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
  const { last, data: { story, chains, end } } = runs[run];
  const [event, step] = [number("event", last), number("step", story.length)];
  if (query.has("time")) {
    const time = number("time", end);
    return { run, event: runs[run].eventAt(time), mode: "time", index: time };
  }
  if (!query.has("event")) {
    return { run, event: story[step - 1]?.until ?? story[step - 1]?.event ?? 0, mode: "story", index: step };
  }
  const index = number("violation", chains.length) - 1;
  if (index >= 0) return { run, event, mode: "violation", index };
  return { run, event, mode: query.has("causes") ? "causes" : "event", index: 0 };
}

/** @param {Position} position */
function writePosition({ run, event, mode, index }) {
  const name = mode === "story" ? "step" : mode === "time" ? "time" : "event";
  const query = new URLSearchParams(`${name}=${name === "event" ? event : index}`);
  if (mode === "violation" || mode === "causes") query.set(mode, `${index + 1}`);
  if (run > 0) query.set("run", `${run}`);
  return query;
}
