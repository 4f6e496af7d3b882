// The laboratory: its experiment, the reader's moves and its link. It is a page of a site, and
// "What if?" of a player.

class Laboratory {
  board = new Board();
  prefetcher = new Prefetcher();
  /** @type {Experiment | undefined} */
  experiment;
  /** An example of each request. @type {Operation[]} */
  operations = [];
  /** True while a pointer is down: a new frame would replace what it is about to click. */
  isHeld = false;
  /** The work whose result will replace the experiment. @type {Promise<unknown> | undefined} */
  pending;
  /** The challenge, or the rules that are off. */
  card = html("section", { id: "task" });
  /** What the last switch or setting has changed. */
  comparison = html("p", { id: "comparison", role: "status" });
  notice = html("p", { id: "remark", role: "status" });

  /** @param {LabData} data @param {RunData[]} lessons The runs of the player, if the page has one. */
  constructor(data, lessons) {
    const { board } = this;
    this.data = data;
    this.lessons = lessons;
    this.toolbar = new LabToolbar(this);
    this.clock = new LabClock(this);

    const { grid, verdict, service, timeline } = board;
    const guarantees = html(
      "section",
      { id: "guarantees" },
      verdict.heading,
      verdict.reason,
      verdict.promises,
      service.element,
    );
    this.element = html(
      "div",
      { id: "lab", role: "main" },
      this.toolbar.heading,
      this.toolbar.menu,
      this.clock.element,
      this.notice,
      this.comparison,
      board.headline,
      this.card,
      html("div", { id: "left" }, board.cluster, guarantees),
      grid.element,
      timeline.element,
    );
    this.listen();
  }

  listen() {
    this.board.healAll.addEventListener("click", () => this.act("reconnect", []));
    this.board.grid.showsAll.addEventListener("change", () => this.show());
    addEventListener("resize", () => this.isOpen && this.show());
    this.board.cluster.addEventListener("pointerdown", () => (this.isHeld = true));
    for (const type of ["pointerup", "pointercancel"])
      addEventListener(type, () => setTimeout(() => (this.isHeld = false)));
    this.element.addEventListener("click", ({ target }) => {
      if (this.experiment && target instanceof Element)
        new Actions(this, this.experiment).offer(target);
    });
  }

  /** @returns {number} */
  get time() {
    return this.clock.time;
  }

  get isOpen() {
    return this.element.isConnected;
  }

  link() {
    return this.experiment ? sealed(this.experiment.link(this.time)) : location.hash.slice(1);
  }

  keep() {
    saveLink();
    if (this.experiment) showKeep(this.experiment, this.time);
  }

  /** @param {URLSearchParams} query @returns {LabOrigin} */
  originOf(query) {
    const { lessons } = this;
    const { systems } = this.data;
    const scenario = query.get("scenario");
    if (scenario !== null) return { scenario, link: scenarioLink(scenario) };
    const challenge = Challenge.find(this.data, query);
    if (challenge) return challenge.origin();
    const lesson = lessons.at(query.has("of") ? -1 : 0);
    if (lesson)
      return {
        scenario: JSON.stringify(JSON.parse(lesson.scenario ?? ""), null, 2),
        link: query.has("of") ? "lab=1&of=1" : "lab=1",
      };
    return new Setup(
      systems.find(({ protocol }) => protocol === query.get("system")) ?? systems[0],
      query,
    ).origin();
  }

  /** A link to a moment opens with the time stopped. @param {URLSearchParams} query */
  async open(query) {
    if (!this.isOpen) document.body.append(this.element);
    const problem = linkProblem(query, this.data);
    this.element.classList.toggle("refused", Boolean(problem));
    if (problem) return this.refuse(problem);

    if (query.has("scenario") && !query.has("defaults")) {
      const restoring = (this.pending = restoreDefaults(query));
      await restoring;
      // The reader may have opened another link meanwhile.
      if (restoring !== this.pending) return;
      this.pending = undefined;
    }

    const origin = this.originOf(query);
    const changes = readChanges(query);
    const usual =
      changes.faults.at(-1)?.at ?? (changes.past || (origin.setup?.system.opens ?? 0) * 1e6);
    this.notice.textContent = WORDS.whatIf.running;
    try {
      if (!(await this.load(origin, changes, query.has("time") ? readTime(query, "time") : usual)))
        return;
      const isAtStart = query.has("play") || (!query.has("time") && !changes.faults.length);
      const isInSight = this.board.cluster.getBoundingClientRect().bottom > 0;
      this.clock.setPlaying(
        isAtStart && isInSight && !matchMedia("(prefers-reduced-motion: reduce)").matches,
      );
      if (changes.faults.length < query.getAll("if").length)
        this.notice.textContent = WORDS.whatIf.damaged;
    } catch (error) {
      this.report(error);
      if (query.has("scenario"))
        this.edit(origin.scenario).report(/** @type {EngineError} */ (error));
    }
  }

  /** Shows nothing but the reason why a link doesn't open. @param {string} problem */
  refuse(problem) {
    this.clock.setPlaying(false);
    this.pending = this.experiment = undefined;
    const restart = html("a", { href: this.lessons.length ? "#lab=1" : "#" }, WORDS.lab.reset);
    this.notice.replaceChildren(problem, " ", restart);
  }

  close() {
    this.clock.setPlaying(false);
    this.pending = this.experiment = undefined;
    this.element.remove();
  }

  /** Returns false if a later simulation has replaced this one.
   * @param {LabOrigin} origin @param {Changes} changes @param {number} [time] Without it, the clock stays as it is. */
  async load(origin, changes, time) {
    const isNew = origin !== this.experiment?.origin;
    const pending = (this.pending = this.prefetcher.simulate(origin, changes, time ?? this.time));
    try {
      const experiment = await pending;
      await origin.challenge?.judge(experiment);
      // After a move, the verdict follows a moment later, so that the click isn't delayed.
      if (isNew) await experiment.judge.check(time ?? this.time);
      const { operations } = isNew
        ? await engine.ask({ operations: { scenario: origin.scenario } })
        : this;
      if (pending !== this.pending) return false;
      this.operations = operations;
      // The card comes first, because the grid fills the width that is left.
      if (isNew) this.showOrigin(experiment);
      this.adopt(experiment, time);
      return true;
    } catch (error) {
      if (pending === this.pending) throw error;
      return false;
    } finally {
      if (pending === this.pending) this.pending = undefined;
    }
  }

  /** @param {Experiment} experiment @param {number} [time] */
  adopt(experiment, time) {
    const { end } = experiment.run.data;
    if (experiment.changes.faults !== this.experiment?.changes.faults) setText(this.comparison, "");
    this.experiment = experiment;
    experiment.origin.pace ??= end / AUTOMATIC.run;
    experiment.origin.system ??= this.data.systems.find(
      ({ protocol }) => protocol === experiment.answer.expanded.systems[0].protocol,
    );
    if (time !== undefined) this.clock.restartAt(Math.min(time, end));
    setText(this.notice, experiment.notes());
    this.board.load(experiment);
    if (!this.isHeld) this.show();
    saveLinkSoon();
  }

  /** @param {Experiment} experiment */
  showOrigin(experiment) {
    const { setup, challenge } = experiment.origin;
    this.toolbar.show(experiment);
    this.card.replaceChildren(...(challenge?.card() ?? setup?.card(this.data) ?? []));
    this.element.classList.toggle("challenged", Boolean(challenge));
  }

  /** @param {unknown} error */
  report(error) {
    this.clock.setPlaying(false);
    this.notice.textContent = fill(WORDS.whatIf.failed, /** @type {Error} */ (error).message);
    if (this.experiment) this.toolbar.revert(this.experiment);
  }

  /** @param {Partial<Changes>} further @param {number} [time] */
  async change(further, time) {
    if (!this.experiment) return;
    const { origin, changes } = this.experiment;
    await this.load(origin, { ...changes, ...further }, time).catch((error) => this.report(error));
  }

  /** @param {string} kind @param {string[]} values @param {number} [at] By default, right after the present. */
  async act(kind, values, at) {
    await this.settle();
    if (!this.experiment) return;
    const now = this.time + 1;
    const fault = { kind, values, at: at ?? now };
    this.board.announce(fault, this.experiment.run);
    await this.change(this.experiment.with(fault, now), now);
  }

  /** @param {string} kind @param {string[]} values */
  prefetch(kind, values) {
    const { experiment } = this;
    const at = this.time + 1;
    if (!experiment || this.pending) return;
    this.prefetcher.prefetch(experiment.origin, experiment.with({ kind, values, at }, at), at);
  }

  /** Repeats the reader's moves with other settings, and says what differs.
   * @param {LinkFields} fields */
  async configure(fields) {
    await this.settle();
    const { experiment: before, time } = this;
    if (!before) return;

    // With another number of servers, a move could name a node that does not exist.
    const keepsMoves = before.changes.faults.length > 0 && !("servers" in fields);
    // The new run must reach the present, even if it falls silent earlier.
    const changes = { ...before.changes, past: Math.max(before.changes.past, time) };
    const query = new URLSearchParams(keepsMoves ? before.link(time, changes) : before.origin.link);
    for (const [name, value] of Object.entries(fields)) query.set(name, `${value}`);
    await navigate(`${query}`);

    // The engine may have refused the settings, or the reader may have opened another link.
    const now = this.experiment;
    if (!keepsMoves || !now || now.origin.link !== this.originOf(query).link) return;
    const line = await compareExperiments(before, now, time).catch(({ message }) => message);
    if (now.changes.faults === this.experiment?.changes.faults) setText(this.comparison, line);
  }

  /** Waits for the running simulation, so that a second click does not replace the first one. */
  async settle() {
    while (this.pending) await new Promise(requestAnimationFrame);
  }

  reset() {
    const { origin } = this.experiment ?? {};
    navigate(origin?.challenge?.link ?? origin?.link ?? "lab=1");
  }

  /** @param {string} text */
  edit(text) {
    return new Editor(text, this.data.examples, async (scenario) => {
      const played = saveLink();
      if (!(await this.load(this.originOf(new URLSearchParams({ scenario })), NO_CHANGES, 0)))
        return;
      // "Back" of the browser returns to what was played.
      history.pushState(null, "", played);
      saveLink();
      this.clock.setPlaying(true);
    });
  }

  show() {
    const { experiment, time } = this;
    this.clock.show();
    this.board.show(time, this.clock.isPlaying);
    experiment?.origin.challenge?.show(experiment, time);
  }
}
