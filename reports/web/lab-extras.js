// What needs further runs of the engine, and so follows a moment later: the service and the timeline.

/** No reader writes this value. */
const PROBE = { write: { key: "x", value: 999_983 } };
/** A request that takes more message delays than these is slow. */
const PROMPT_DELAYS = 12;
/** A probe has as long as the laboratory plays in this many quiet seconds. */
const PROBE_PACES = 60;
/** The milliseconds that a task waits, so that a click is simulated first. */
const TASK_DELAY = 200;

/** Runs one task at a time; of those that wait, only the last one. */
class LatestTask {
  /** @type {(() => Promise<void>) | undefined} */
  next;
  isBusy = false;

  /** @param {() => Promise<void>} task */
  async request(task) {
    this.next = task;
    if (this.isBusy) return;
    this.isBusy = true;
    while (this.next) {
      await new Promise((resolve) => setTimeout(resolve, TASK_DELAY));
      const { next } = this;
      this.next = undefined;
      await next();
    }
    this.isBusy = false;
  }
}

/** Tries a write of each client in a copy of the run: no invariant says that a cluster is stuck. */
class ServiceProbe {
  element = html("ul", { id: "service" });
  task = new LatestTask();

  /** @param {Experiment} experiment @param {number} time */
  update(experiment, time) {
    const { setup } = experiment.origin;
    // In another scenario, the request that makes sense is unknown.
    this.element.hidden = !setup;
    if (!setup) return;

    this.element.setAttribute("aria-busy", "true");
    this.task.request(async () => {
      const { run } = experiment;
      const state = run.stateAfter(run.eventAt(time));
      const usual = setup.system.nodes.flatMap(({ name, names }) => names ?? [name]);
      const items = [];
      for (const client of run.data.clients.filter((name) => usual.includes(name))) {
        const look = tokenClass(state, client);
        if (look === "down" || look === "paused") items.push(html("li", {}, `– ${client}: ${WORDS.processes[look]}`));
        else items.push(await this.probe(experiment, client, time).catch(({ message }) => html("li", {}, `– ${message}`)));
      }
      this.element.replaceChildren(...items);
      this.element.setAttribute("aria-busy", `${Boolean(this.task.next)}`);
    });
  }

  /** @param {Experiment} experiment @param {string} client @param {number} time */
  async probe(experiment, client, time) {
    const { run, request, origin: { pace = 0 } } = experiment;
    const write = { kind: "request", at: time + 1, values: [client, writeOperation(PROBE)] };
    const steps = [...experiment.changesUntil(time).faults, write].map(faultStep);
    const { service } = await engine.ask({ probe: { ...request, steps, past: time + PROBE_PACES * pace } });

    const words = WORDS.lab.service;
    const why = service?.why?.replace(/\.$/, "");
    if (!service?.isServed) {
      const { nodes, faults } = run.stateAfter(run.eventAt(time));
      const hasFault = faults.size > 0 || Object.values(nodes).some((it) => it.process === "down");
      // Without a fault, the reply says more than what the request has waited for.
      const reason = (hasFault ? why : undefined) ?? service?.error ?? why ?? words.noReply;

      const server = serverOf(run, client, time) ?? "";
      const isUntold = nodes[server]?.process === "down" && !reason.split(/\W/).includes(server);
      const cause = isUntold ? ` (${WORDS.lab.server}: ${fill(WORDS.lab.serverDown, server)})` : "";
      return html("li", { class: "unserved" }, `✕ ${fill(words.unserved, client, reason)}${cause}`);
    }
    if (service.end - time <= PROMPT_DELAYS * run.usualDelay) return html("li", {}, `✓ ${fill(words.served, client)}`);
    const wait = fill(why ? words.slow : words.late, client, clockText(service.end), why ?? "");
    return html("li", { class: "slow" }, `… ${wait}`);
  }
}

/** The diagram of what was played. It is an image, in which nothing of a stranger's scenario can run. */
class Timeline {
  element = html("div", { id: "timeline", tabindex: 0 });
  task = new LatestTask();
  /** @type {LabOrigin | undefined} */
  origin;

  /** @param {LabOrigin} origin */
  clear(origin) {
    this.origin = origin;
    this.element.replaceChildren(html("p", {}, WORDS.lab.pauseToDraw));
  }

  /** @param {Experiment} experiment @param {number} time */
  update(experiment, time) {
    this.task.request(async () => {
      const content = await this.draw(experiment, time).catch(({ message }) => [html("p", {}, message)]);
      if (experiment.origin === this.origin) this.element.replaceChildren(...content);
    });
  }

  /** @param {Experiment} experiment @param {number} time */
  async draw({ answer: { expanded }, request: { lang } }, time) {
    // Random faults and workloads depend on the duration, so such a run is drawn through a window.
    const isRandom = expanded.chaos || expanded.workload?.length;
    const file = isRandom ? expanded : JSON.parse(scenarioUntil(JSON.stringify(expanded), time));
    const window = { until: `${Math.floor(time / 1e6) + 1}ms` };
    const scenario = JSON.stringify({ ...file, figure: { window, omits: ["tables", "insets", "lens"] } });
    const width = Math.max(0, this.element.clientWidth - 2);
    const { figure, block } = await engine.ask({ figure: { scenario, lang, width } });

    const src = `data:image/svg+xml,${encodeURIComponent(figure)}`;
    const captions = block?.captions.filter((caption) => caption.is_drawn) ?? [];
    return [
      html("img", { src, alt: WORDS.questions.figure }),
      html("ol", {}, ...captions.map(({ sentence }) => html("li", {}, sentence))),
    ];
  }
}
