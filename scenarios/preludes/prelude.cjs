// The prelude for Node.js; README.md has its protocol. `--require` loads it before the program.
//
// With its timers and stdin replaced, the event loop is empty whenever the program waits. Node.js
// then emits `beforeExit`, on which the prelude runs the next timer or delivers the next message.
"use strict";

const nodeCrypto = require("node:crypto");
const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { Readable } = require("node:stream");
const nodeTimers = require("node:timers");
const timerPromises = require("node:timers/promises");
const { promisify } = require("node:util");

const MICROSECOND = 1e3;
const MILLISECOND = 1e6;
const EPOCH_MS = 1.7e12;
const DELAY_MS_MAX = 2 ** 31 - 1;
const NAME = "partitura-prelude";
/** After this many readings of the clock without an input, the next one takes a millisecond. */
const READINGS_MAX = 1000;

/** @typedef {(...args: unknown[]) => void} Callback */

/** Nanoseconds since the start of the run. */
let now = 0;
let readingsSinceInput = 0;
/** @type {number[]} The times of the unanswered sleeps; the earliest is last. */
const alarms = [];
/** @type {Map<number, Timer>} The pending timers by id, in the order in which they were set. */
const timers = new Map();
let lastTimerId = 0;
const chunk = Buffer.alloc(1 << 16);
/** What has been read from the real stdin, and not yet processed. */
let received = Buffer.alloc(0);
/** @type {string[]} Messages wait for the timers that are due. */
const undelivered = [];
const input = new Readable({ read() {} });

/** Has the methods of `Timeout` in Node.js. */
class Timer {
  /**
   * @param {Callback} callback
   * @param {number} ms
   * @param {unknown[]} args
   * @param {boolean} repeats
   */
  constructor(callback, ms, args, repeats) {
    this.id = ++lastTimerId;
    this.callback = callback.bind(this, ...args);
    this.delay = (ms >= 1 && ms <= DELAY_MS_MAX ? Math.trunc(ms) : 1) * MILLISECOND;
    this.repeats = repeats;
    this.isClosed = false;
    this.due = 0;
    this.refresh();
  }

  fire() {
    timers.delete(this.id);
    if (this.repeats) this.refresh();
    this.callback();
  }

  refresh() {
    this.due = now + this.delay;
    timers.delete(this.id);
    if (!this.isClosed) timers.set(this.id, this);
    return this;
  }

  close() {
    this.isClosed = true;
    timers.delete(this.id);
    return this;
  }

  // A server lives as long as its stdin, so references to timers have no effect.
  ref() { return this; }
  unref() { return this; }
  hasRef() { return true; }
  [Symbol.toPrimitive]() { return this.id; }
}

function nextTimer() {
  /** @type {Timer | undefined} */
  let next;
  for (const timer of timers.values()) {
    if (!next || timer.due < next.due) next = timer;
  }
  return next;
}

/** Fires one timer or delivers one message. Returns `false` if none is due. */
function runDue() {
  const next = nextTimer();
  if (next && next.due <= now) next.fire();
  else if (undelivered.length > 0) input.push(undelivered.shift());
  else return false;
  return true;
}

/** Does one thing, so that its promises settle before the next. */
function step() {
  if (runDue()) return;
  setAlarm(nextTimer()?.due ?? Infinity);
  receive();
}

/** Runs all that is due, even if a loop of `setImmediate` keeps the event loop busy. */
function catchUp() {
  if (runDue()) nodeTimers.setImmediate(catchUp);
}

/** Returns the simulated time. It passes for a program that reads it in a loop. */
function readTime() {
  if (++readingsSinceInput > READINGS_MAX && process.stdout.writableLength === 0) {
    const due = now + MILLISECOND;
    while (now < due && process.stdout.writableLength === 0) {
      setAlarm(due);
      receive();
    }
    nodeTimers.setImmediate(catchUp);
  }
  return now;
}

/**
 * Asks for an input at this time, unless one comes by then.
 * @param {number} due
 */
function setAlarm(due) {
  if ((alarms.at(-1) ?? Infinity) <= due) return;
  alarms.push(due);
  const body = { type: "sleep", ms: Math.ceil((due - now) / MILLISECOND) };
  process.stdout.write(JSON.stringify({ src: NAME, dest: "sim-clock", body }) + "\n");
}

/** Waits for a line, and sets the clock. */
function receive() {
  // Only the event loop can write what did not fit into the pipe.
  if (process.stdout.writableLength > 0) return;
  while (!received.includes("\n")) {
    const count = fs.readSync(0, chunk);
    if (count === 0) process.exit(0);
    received = Buffer.concat([received, chunk.subarray(0, count)]);
  }
  const end = received.indexOf("\n") + 1;
  const line = received.subarray(0, end).toString();
  received = received.subarray(end);
  const comma = line.indexOf(",");
  now = Number(line.slice('{"now":'.length, comma));
  readingsSinceInput = 0;
  if (line.includes(`"${NAME}"`)) alarms.pop();
  else undelivered.push("{" + line.slice(comma + 1));
}

/** @type {(ms: number, value?: unknown, options?: {signal?: AbortSignal}) => Promise<unknown>} */
const sleep = (ms, value, { signal } = {}) =>
  new Promise((resolve, reject) => {
    const abort = () => reject(new DOMException("The operation was aborted", "AbortError"));
    if (signal?.aborted) return abort();
    signal?.addEventListener("abort", abort);
    const finish = () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    };
    new Timer(finish, ms, [], false);
  });

/** @param {Parameters<typeof sleep>} args */
async function* ticks(...args) {
  for (;;) yield await sleep(...args);
}

function replaceTimers() {
  /** @type {(repeats: boolean) => (callback: Callback, ms: number, ...args: unknown[]) => Timer} */
  const setter = (repeats) => (callback, ms, ...args) => new Timer(callback, ms, args, repeats);
  /** @param {unknown} timer */
  const clear = (timer) => void timers.get(Number(timer))?.close();
  const functions = {
    setTimeout: Object.assign(setter(false), { [promisify.custom]: sleep }),
    setInterval: setter(true),
    clearTimeout: clear,
    clearInterval: clear,
  };
  Object.assign(globalThis, functions);
  Object.assign(nodeTimers, functions);
  Object.assign(timerPromises, { setTimeout: sleep, setInterval: ticks });
  timerPromises.scheduler.wait = (ms, options) => sleep(ms, undefined, options);
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    sleep(ms).then(() => controller.abort(reason));
    return controller.signal;
  };
}

function replaceTime() {
  let reading = 0;
  // It never repeats a value: programs make ids from the time, or loop until it changes.
  const readClock = () => (reading = Math.max(reading + MICROSECOND, readTime()));
  Date.now = () => EPOCH_MS + Math.floor(readClock() / MILLISECOND);
  globalThis.Date = new Proxy(Date, {
    apply: () => new Date().toString(),
    construct: (real, args, target) =>
      Reflect.construct(real, args.length > 0 ? args : [Date.now()], target),
  });
  performance.now = () => readClock() / MILLISECOND;
  const hrtime = ([seconds, nanoseconds] = [0, 0]) => {
    const elapsed = readClock() - seconds * 1e9 - nanoseconds;
    return [Math.floor(elapsed / 1e9), elapsed % 1e9];
  };
  hrtime.bigint = () => BigInt(readClock());
  Object.assign(process, { hrtime, uptime: () => readTime() / 1e9 });
}

/** @param {number} state The seed. */
function replaceRandom(state) {
  // A counter, mixed by the finalizer of MurmurHash3.
  const word = () => {
    state = (state + 0x9e3779b9) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return (bits ^ (bits >>> 16)) >>> 0;
  };
  Math.random = () => (word() * 2 ** 21 + (word() >>> 11)) / 2 ** 53;
  /** @type {(size: number, callback?: Callback) => Bytes | void} */
  const randomBytes = (size, callback) => {
    const bytes = Buffer.from(Array.from({ length: size }, word));
    return callback ? queueMicrotask(() => callback(null, bytes)) : bytes;
  };
  const digit = () => (word() % 16).toString(16);
  const randomUUID = () => "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replace(/x/g, digit);
  Object.assign(nodeCrypto, { randomBytes, randomUUID });
  Object.assign(nodeCrypto.webcrypto, { randomUUID });
}

// A child process does not get the input of the simulator, so it must not inherit the variable.
if (process.env.PARTITURA_PRELUDE) {
  delete process.env.PARTITURA_PRELUDE;
  replaceTimers();
  replaceTime();
  replaceRandom(Number(process.env.PARTITURA_SEED));
  Object.defineProperty(process, "stdin", { value: input });
  syncBuiltinESMExports();
  process.on("beforeExit", () => nodeTimers.setImmediate(step));
  // The program must not start before the time is known.
  receive();
}
