// The simulator as WebAssembly. `scenarios/src/what_if` answers the requests.

/** A longer simulation is stopped. */
const ENGINE_SECONDS_MAX = 20;

/** @param {WebAssembly.Module} module */
function startEngine(module) {
  /** Those of a library for charts; the engine calls none. @type {WebAssembly.Imports} */
  const imports = {};
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    (imports[from] ??= {})[name] = () => {};
  }
  return /** @type {EngineExports} */ (new WebAssembly.Instance(module, imports).exports);
}

/** Runs in a worker, which keeps its instance. A failure ends the worker, so it leaves nothing behind.
 * @param {WebAssembly.Module} module @param {EngineRequest} request @returns {EngineAnswer} */
function askEngine(module, request, engine = startEngine(module)) {
  const buffer = (/** @type {number} */ length) => {
    const address = engine.buffer(length) >>> 0;
    return new Uint8Array(engine.memory.buffer, address, length);
  };
  const bytes = new TextEncoder().encode(JSON.stringify(request));
  buffer(bytes.length).set(bytes);
  return JSON.parse(new TextDecoder().decode(buffer(engine.answer())));
}

/** The engine is compressed inside another module: `scenarios/unpacker`.
 * @param {BufferSource} packed @returns {Promise<WebAssembly.Module>} */
async function compileEngine(packed) {
  const { instance } = await WebAssembly.instantiate(packed);
  const unpacker = /** @type {UnpackerExports} */ (instance.exports);
  // Unpacking replaces the buffer of the memory, so it comes first.
  const address = unpacker.address() >>> 0;
  return WebAssembly.compile(new Uint8Array(unpacker.memory.buffer, address, unpacker.length()));
}

/** The pages of one folder share the engine as a file; so does a long run. */
async function loadEngine() {
  const src = document.getElementById("engine")?.dataset.src;
  if (!src) return;
  await new Promise((onload, reject) => {
    const onerror = () => reject(Error(fill(WORDS.whatIf.noFile, src)));
    document.head.append(Object.assign(html("script", { src }), { onload, onerror }));
  });
}

class Engine {
  /** @type {Promise<void> | undefined} */
  file;
  /** @type {Promise<WebAssembly.Module> | undefined} */
  module;
  /** Workers that have answered: starting one would delay a click. @type {Worker[]} */
  idle = [];
  script = URL.createObjectURL(new Blob([`${startEngine} ${askEngine} ${compileEngine} let instance;
    onmessage = ({ data: [engine, request] }) => request
      ? postMessage(askEngine(engine, request, instance ??= startEngine(engine)))
      : compileEngine(engine).then(postMessage, reportError);`,
  ], { type: "text/javascript" }));

  /** Fails if the file of the engine is missing; the next call tries again. */
  load() {
    return (this.file ??= loadEngine().catch((error) => {
      this.file = undefined;
      throw error;
    }));
  }

  /** @param {EngineRequest} request @returns {Promise<EngineAnswer>} */
  async ask(request) {
    await this.load();
    this.module ??= unpack(ENGINE, "gzip").arrayBuffer().then((packed) => this.call(packed));
    const answer = await this.call(await this.module, request);
    if (answer.error) throw Object.assign(Error(answer.error), { details: answer.details, line: answer.line });
    return answer;
  }

  /** True if it has another result for one of these runs. A missing file is reported when it is needed.
   * @param {RunData[]} runs */
  async isBehind(runs) {
    if (!(await this.load().then(() => true, () => false))) return false;
    for (const { scenario, digest } of runs) {
      if ((await this.ask({ digest: { scenario } }).catch(() => {}))?.digest !== digest) return true;
    }
    return false;
  }

  /** @param {unknown[]} message @returns {Promise<any>} */
  call(...message) {
    const worker = this.idle.pop() ?? new Worker(this.script);
    return new Promise((resolve, reject) => {
      const fail = (/** @type {string} */ why) => {
        worker.terminate();
        reject(Error(why));
      };
      const limit = setTimeout(fail, ENGINE_SECONDS_MAX * 1000, fill(WORDS.lab.tooLong, ENGINE_SECONDS_MAX));
      worker.onerror = ({ message }) => fail(message);
      worker.onmessage = ({ data }) => {
        clearTimeout(limit);
        this.idle.push(worker);
        resolve(data);
      };
      worker.postMessage(message);
    });
  }
}
