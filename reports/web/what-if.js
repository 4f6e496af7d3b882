// "What if?": simulates the reader's changes and shows that run beside the original one.

/** @type {Changes} */
const NO_CHANGES = { faults: [], base: 0, skipsLaterSteps: false, past: 0 };
/** A run goes on until it has ten times its length or lasts a minute, whichever is later, or until
 * it has almost the 20,000 events that a player keeps. */
const GOING_ON_MAX = { times: 10, nanos: 60e9, events: 15_000 };

class WhatIf {
  engine = new Engine();
  changes = NO_CHANGES;
  /** The lanes of each run of the page, which a change must not reorder. @type {string[][]} */
  lanes = [];
  /** The scenario of the changed run. */
  scenario = "";
  skips = html("input", { id: "skips", type: "checkbox" });
  added = html("p", { id: "added", class: "row" });
  note = html("p", { id: "shortened" });
  difference = html("p", { id: "difference", role: "status" });

  /** @param {Player} player @param {Playback} playback @param {Run[]} runs */
  constructor(player, playback, runs) {
    this.player = player;
    this.playback = playback;
    this.runs = runs;
    this.isAvailable = runs.every(({ data }) => data.scenario);
    this.hint = runs[0].data.clients.length ? WORDS.whatIf.hint : WORDS.whatIf.hintWithoutRequests;
    this.added.append(this.hint);
    this.skips.addEventListener("change", () => this.change({ skipsLaterSteps: this.skips.checked }, player.time));
    playback.addEventListener("end", () => this.changes.past && this.showsChanged && this.goOn());
  }

  get faults() {
    return this.changes.faults;
  }

  get isChanged() {
    return this.faults.length > 0 || this.changes.past > 0;
  }

  /** True if the position is in the changed run. */
  get showsChanged() {
    return this.isChanged && this.player.position.run === this.player.views.length - 1;
  }

  /** The run of the page that the next change applies to. */
  get nextBase() {
    return this.isChanged ? this.changes.base : this.player.position.run;
  }

  /** True if the engine has another result for a run of the page. A missing file is reported when it is needed. */
  async isBehind() {
    const engine = new Engine(); // A request to the reader's engine would cancel theirs.
    if (!this.isAvailable || !(await (engine.file = this.engine.load()).then(() => true, () => false))) return false;
    for (const { data: { scenario, digest } } of this.runs) {
      if ((await engine.ask({ digest: { scenario } }).catch(() => {}))?.digest !== digest) return true;
    }
    return false;
  }

  /** A change in the original run begins a new future. @param {Fault} fault */
  add(fault) {
    const earlier = this.showsChanged ? this.faults : [];
    const faults = [...earlier, fault].sort((a, b) => a.at - b.at);
    if (writeFaults(faults).length <= LINK_MAX) this.change({ faults }, fault.at);
    else this.player.notice.textContent = WORDS.whatIf.tooMany;
  }

  /** The latest time past which a run of the page goes on. @param {number} base */
  pastMax(base) {
    return Math.max(GOING_ON_MAX.nanos, GOING_ON_MAX.times * this.runs[base].data.end);
  }

  /** Lengthens the changed run, or else the current one, and plays it from its former end. */
  async goOn() {
    const { player, playback } = this;
    const { data: { end }, last } = this.isChanged ? player.views[player.views.length - 1].run : player.run;
    // A run that a limit of the simulator has stopped ends at the same time again.
    const isAtLimit = end <= this.changes.past || end > this.pastMax(this.nextBase) || last > GOING_ON_MAX.events;
    if (isAtLimit) player.notice.textContent = WORDS.goOn.limit;
    else if (await this.change({ past: end }, end)) {
      playback.pause();
      if (player.time < player.run.data.end) playback.play();
    }
  }

  /** Shows the run with further changes at a time. If it was playing, it plays on.
   * @param {Partial<Changes>} further @param {number} time */
  async change(further, time) {
    const { player, playback } = this;
    const wasPlaying = playback.pause();
    if (!(await this.load({ ...this.changes, base: this.nextBase, ...further }))) return false;
    const index = this.isChanged ? player.views.length - 1 : this.changes.base;
    player.goToTime(time, index);
    const { data: { story }, times } = player.run;
    if (story.some(({ event }) => times[event] === time)) player.goToStory();
    else if (times[player.position.event] === time) player.goToEvent(player.position.event);
    if (wasPlaying) playback.play();
    return true;
  }

  /** Runs the scenario with these changes. After a failure the page is unchanged.
   * @param {Changes} changes */
  async load(changes) {
    const { player } = this;
    const { faults, past } = changes;
    if (!this.isChanged) this.lanes = player.views.map(({ panels }) => [...panels[0].lanes.keys()]);
    this.engine.cancel();
    player.notice.textContent = WORDS.whatIf.running;
    try {
      const answer = faults.length || past ? await this.simulate(changes) : undefined;
      this.changes = changes;
      this.playback.pause();
      player.load(answer?.futures ?? this.runs);
      player.notice.textContent = answer?.isIdle ? WORDS.whatIf.noEffect : "";
      this.difference.textContent = (faults.length && answer?.difference) || "";
      this.listFaults(answer);
      const mayBlameTimer = faults.some(({ kind }) => kind === "fire")
        && answer?.futures.at(-1)?.data.statuses.includes("violated");
      this.note.textContent = [
        answer?.shortened.length && this.timersText(answer.shortened),
        mayBlameTimer && WORDS.whatIf.firedEarly,
      ].filter(Boolean).join(" ");
      return true;
    } catch (error) {
      this.report(error);
      return false;
    }
  }

  /** @param {unknown} error */
  report(error) {
    this.player.notice.textContent = fill(WORDS.whatIf.failed, /** @type {Error} */ (error).message);
  }

  /** The engine lets a run go on for a while after its last step, so steps without an action
   * lengthen it. The first one also starts the timers that the scenario fires by hand.
   * @param {Changes} changes */
  stepsPastEnd({ base, past }) {
    if (!past) return [];
    const { end } = this.runs[base].data;
    return [{ at: `${end}ns`, say: WORDS.goOn.caption }, { at: `${Math.max(end, past)}ns` }];
  }

  /** @param {Changes} changes */
  async simulate(changes) {
    const { faults, base, skipsLaterSteps, past } = changes;
    const { scenario, digest, end } = this.runs[base].data;
    const [code] = document.documentElement.lang.split("-");
    const answer = await this.engine.ask({
      futures: {
        scenario,
        steps: [...this.stepsPastEnd(changes), ...faults.map((fault) => faultStep(fault, this.runs[base]))],
        lang: code === "en" ? undefined : code,
        title: faults.length ? fill(WORDS.whatIf.title, timeText(faults[0].at)) : WORDS.goOn.title,
        lanes: this.lanes[base],
        skipsLaterSteps,
      },
    });
    const [before, after] = JSON.parse(answer.runs);
    if (before.digest !== digest || !before.events.timers) throw Error(WORDS.whatIf.otherVersion);
    // The engine draws without the lesson, so the original keeps the figure and the story of the page.
    const figure = after.figure.replace(/(?<= id="|url\(#|labelledby="[^"]*)second-/g, "changed-");
    const changed = new Run({ ...after, figure });
    // Past its end, the original has nothing to compare.
    const isCompared = !past || faults.some(({ at }) => at < end);
    return { ...answer, futures: isCompared ? [new Run(this.runs[base].data), changed] : [changed] };
  }

  /** An example of each operation; those that write have a value that is new in the shown run. */
  async operations() {
    const { notice } = this.player;
    const scenario = this.showsChanged ? this.scenario : this.runs[this.nextBase].data.scenario;
    try {
      const { operations } = await this.engine.ask({ operations: { scenario } });
      notice.textContent = operations.length ? "" : WORDS.request.none;
      return operations;
    } catch (error) {
      this.report(error);
      return [];
    }
  }

  /** @param {Shortened[]} shortened */
  timersText(shortened) {
    const { faults, base, past } = this.changes;
    const original = this.runs[base];
    const first = Math.min(faults[0]?.at ?? Infinity, past ? original.data.end : Infinity);
    const texts = shortened.map(({ timer, min, max }) => {
      const length = min === max ? timeText(min) : `${min / 1e6}–${timeText(max)}`;
      return `${original.timerLabel(timer)} ${length}`;
    });
    return fill(WORDS.whatIf.shortened, timeText(first), texts.join(WORDS.list));
  }

  /** @param {EngineAnswer | undefined} answer */
  listFaults(answer) {
    if (!answer) return this.added.replaceChildren(this.hint);
    const { faults, base, skipsLaterSteps, past } = this.changes;
    const original = this.runs[base];
    const chips = faults.map((fault) => {
      const text = `${timeText(fault.at)} · ${faultText(fault, original)}`;
      return removable(text, () => this.change({ faults: faults.filter((other) => other !== fault) }, fault.at));
    });
    if (past) {
      const { end } = this.player.views[this.player.views.length - 1].run.data;
      const earlier = faults.filter(({ at }) => at < original.data.end);
      const remove = () => this.change({ past: 0, faults: earlier }, original.data.end);
      chips.push(withAttributes(removable(fill(WORDS.goOn.chip, timeText(end)), remove), { id: "past" }));
    }
    const href = `data:application/json,${encodeURIComponent(answer.scenario)}`;
    const save = html("a", { href, download: answer.file }, fill(WORDS.whatIf.save, answer.file));
    const hadFocus = document.activeElement === this.skips;
    this.scenario = answer.scenario;
    this.skips.checked = skipsLaterSteps;
    this.added.replaceChildren(...chips, html("label", {}, this.skips, WORDS.whatIf.skips), save);
    if (hadFocus) this.skips.focus();
  }
}

/** A change with a button that removes it. @param {string} text @param {() => unknown} remove */
function removable(text, remove) {
  return button(`${text} ✕`, remove, { "aria-label": fill(WORDS.whatIf.remove, text) });
}
