// The prelude for Node.js; README.md has its protocol. `--require` loads it before the program.
//
// With its timers and stdin replaced, the event loop is empty whenever the program waits. Node.js
// then emits `beforeExit`, on which the prelude runs the next timer or delivers the next message.
"use strict";

const { AsyncResource } = require("node:async_hooks");
const nodeCrypto = require("node:crypto");
const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { Readable } = require("node:stream");
const nodeTimers = require("node:timers");
const timerPromises = require("node:timers/promises");
const { promisify } = require("node:util");
const { isMainThread } = require("node:worker_threads");

const { readSync: realReadSync } = fs;
const { setInterval: realSetInterval } = nodeTimers;

const MICROSECOND = 1e3;
const MILLISECOND = 1e6;
const EPOCH_MS = 1.7e12;
const DELAY_MS_MAX = 2 ** 31 - 1;
/** After this many readings of the clock without an input, the next one takes a millisecond. */
const READINGS_MAX = 1000;
/** The limit in a process that may be a launcher or a compiler, which must leave stdin alone. */
const LAUNCHER_READINGS_MAX = 100_000;
/** The longest wait for something other than a timer, a message or a file, in real seconds. */
const STALL_SECONDS_MAX = 5;
/** This text is equal in processes that share their stdin and stdout. */
const PIPES = `${fs.fstatSync(0).ino}:${fs.fstatSync(1).ino}`;

/** @typedef {(...args: unknown[]) => void} Callback */

/** Nanoseconds since the start of the run. */
let now = Number(process.env.PARTITURA_NOW);
let lastReading = 0;
let readingsSinceInput = 0;
/** Whether the first line has been read, by this process or its parent. */
let hasBegun = process.env.PARTITURA_PRELUDE === `taken ${PIPES}`;
/** Whether the program reads `process.stdin`. A launcher does not. */
let isListening = false;
let stallSeconds = 0;
/** @type {Map<number, Timer>} The pending timers by id, in the order in which they were set. */
const timers = new Map();
let lastTimerId = 0;
const chunk = Buffer.alloc(1 << 16);
/** What has been read from the real stdin, and not yet processed. */
let received = Buffer.alloc(0);
/** @type {string[]} Messages wait for the timers that are due. */
const undelivered = [];
const input = new Readable({
  read() {
    isListening = true;
  },
});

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
    this.callback = AsyncResource.bind(callback.bind(this, ...args));
    this.delay = (ms >= 1 && ms <= DELAY_MS_MAX ? Math.trunc(ms) : 1) * MILLISECOND;
    this.repeats = repeats;
    this.isClosed = false;
    this.isReferenced = true;
    this.due = 0;
    this.refresh();
  }

  fire() {
    timers.delete(this.id);
    if (this.repeats) this.refresh();
    this.callback();
  }

  refresh() {
    // It counts from the next millisecond, so that even `Date` shows more than the delay.
    const startMs = Math.ceil((Math.max(now, lastReading) + MICROSECOND) / MILLISECOND);
    this.due = startMs * MILLISECOND + this.delay;
    timers.delete(this.id);
    if (!this.isClosed) timers.set(this.id, this);
    return this;
  }

  close() {
    this.isClosed = true;
    timers.delete(this.id);
    return this;
  }

  ref() {
    this.isReferenced = true;
    return this;
  }

  unref() {
    this.isReferenced = false;
    return this;
  }

  hasRef() { return this.isReferenced; }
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

/** Keeps the process alive as long as Node.js would: for its stdin, or for a timer. */
function scheduleStep() {
  if (isListening || [...timers.values()].some((timer) => timer.hasRef())) {
    nodeTimers.setImmediate(step);
  }
}

/** Does one thing, so that its promises settle before the next. */
function step() {
  if (!runDue()) awaitInput(nextTimer()?.due);
}

/** Runs all that is due, even if a loop of `setImmediate` keeps the event loop busy. */
function catchUp() {
  if (runDue()) nodeTimers.setImmediate(catchUp);
}

/** Returns the simulated time. It passes for a program that reads it in a loop. */
function readTime() {
  const limit = hasBegun || isListening ? READINGS_MAX : LAUNCHER_READINGS_MAX;
  if (++readingsSinceInput > limit) {
    const due = Math.max(now + MILLISECOND, lastReading);
    while (now < due) awaitInput(due);
    nodeTimers.setImmediate(catchUp);
  }
  return Math.max(now, lastReading);
}

/**
 * Writes the end mark for the last line, and waits for the next.
 * @param {number | undefined} due The time of the next timer.
 */
function awaitInput(due) {
  if (hasBegun) writeMark(due === undefined ? "idle" : `idle ${due}`);
  receive();
}

/**
 * Ends a program that the clock cannot run.
 * @param {string} cause It continues "the program ...".
 */
function refuse(cause) {
  if (!hasBegun) receive();
  writeMark(`unsupported ${cause}`);
  process.exit(2);
}

/** @param {string} text */
function writeMark(text) {
  fs.writeSync(1, `\x1e${text}\n`);
}

/** Waits for a line, and sets the clock. */
function receive() {
  if (!hasBegun) process.env.PARTITURA_PRELUDE = `taken ${PIPES}`;
  hasBegun = true;
  while (!received.includes("\n")) {
    const count = realReadSync(0, chunk);
    if (count === 0) process.exit(0);
    received = Buffer.concat([received, chunk.subarray(0, count)]);
  }
  const end = received.indexOf("\n") + 1;
  const line = received.subarray(0, end).toString();
  received = received.subarray(end);
  now = parseInt(line.slice('{"now":'.length), 10);
  readingsSinceInput = 0;
  stallSeconds = 0;
  const comma = line.indexOf(",");
  if (comma >= 0) undelivered.push("{" + line.slice(comma + 1));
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
  /** @type {(repeats: boolean) => (run: Callback, ms: number, ...args: unknown[]) => Timer} */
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
  // It never repeats a value: programs make ids from the time, or loop until it changes.
  const readClock = () => (lastReading = Math.max(lastReading + MICROSECOND, readTime()));
  Date.now = () => EPOCH_MS + Math.floor(readTime() / MILLISECOND);
  globalThis.Date = new Proxy(Date, {
    apply: () => new Date().toString(),
    construct: (real, args, target) =>
      Reflect.construct(real, args.length > 0 ? args : [Date.now()], target),
  });
  performance.now = () => readClock() / MILLISECOND;
  Object.defineProperty(performance, "timeOrigin", { value: EPOCH_MS });
  const hrtime = ([seconds, nanoseconds] = [0, 0]) => {
    const elapsed = readClock() - seconds * 1e9 - nanoseconds;
    return [Math.floor(elapsed / 1e9), elapsed % 1e9];
  };
  hrtime.bigint = () => BigInt(readClock());
  Object.assign(process, { hrtime, uptime: () => readClock() / 1e9 });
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

function replacePipes() {
  Object.defineProperty(process, "stdin", { value: Object.assign(input, { fd: 0 }) });
  // Node.js would queue what does not fit into a pipe, and a mark could overtake it.
  process.stdout._handle?.setBlocking(true);
  process.stderr._handle?.setBlocking(true);
}

/** Refuses the functions of `fs` on stdin: they would take the lines from the prelude. */
function refuseDirectInput() {
  for (const name of ["open", "openSync", "read", "readSync", "readFile", "readFileSync"]) {
    const guarded = new Proxy(Reflect.get(fs, name), {
      apply(real, self, args) {
        const isStdin = args[0] === 0 || args[0] === "/dev/stdin";
        if (isStdin) refuse("reads its input with `fs` instead of `process.stdin`");
        return Reflect.apply(real, self, args);
      },
    });
    Reflect.set(fs, name, guarded);
  }
}

/**
 * Refuses a server whose event loop neither works nor empties. It cannot refuse workers and child
 * processes as they start, because loaders for TypeScript use both.
 */
function refuseStalls() {
  const check = () => {
    const isWorking = process.getActiveResourcesInfo().some((kind) => /Immediate|FSReq/.test(kind));
    stallSeconds = isListening && !isWorking ? stallSeconds + 1 : 0;
    if (stallSeconds >= STALL_SECONDS_MAX) {
      refuse("keeps a socket, a worker or a child process open");
    }
  };
  realSetInterval(check, 1000).unref();
}

function install() {
  if (hasBegun) refuse("passes its stdin to another program after it has waited");
  process.env.PARTITURA_PRELUDE = PIPES;
  // `tsx` draws random numbers when it compiles, so its cache would change those of the program.
  process.env.TSX_DISABLE_CACHE = "1";
  replaceTimers();
  replaceTime();
  replaceRandom(Number(process.env.PARTITURA_SEED));
  replacePipes();
  refuseDirectInput();
  refuseStalls();
  syncBuiltinESMExports();
  process.on("beforeExit", scheduleStep);
}

// A child process with other pipes does not talk to Partitura, and runs without the prelude.
const hasPipes = ["1", PIPES, `taken ${PIPES}`].includes(process.env.PARTITURA_PRELUDE ?? "");
if (hasPipes && isMainThread) install();
