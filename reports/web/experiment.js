// A scenario with the changes of a reader, and its run. The engine simulates it anew for each change.

/** A run goes on for at most an hour of simulated time. */
const PAST_MAX = 3600e9;

/** @type {Changes} */
const NO_CHANGES = { faults: [], skipsLaterSteps: false, past: 0 };

/** @param {URLSearchParams} query @param {string} name */
function readTime(query, name) {
  return Math.max(0, Math.min(PAST_MAX, Math.trunc(Number(query.get(name))) || 0));
}

/** @param {URLSearchParams} query @returns {Changes} */
function readChanges(query) {
  return { faults: readFaults(query), skipsLaterSteps: query.has("skip"), past: readTime(query, "past") };
}

/** @param {Changes} changes */
function writeChanges({ faults, skipsLaterSteps, past }) {
  return [writeFaults(faults), skipsLaterSteps && "skip=1", past && `past=${past}`].filter(Boolean).join("&");
}

/** Never changes, so a simulation that fails leaves the page as it was. */
class Experiment {
  /** The engine returns the events near `time`.
   * @param {LabOrigin} origin @param {Changes} changes @param {number} time */
  static async simulate(origin, changes, time) {
    const [code] = document.documentElement.lang.split("-");
    /** @type {PlayRequest} */
    const request = {
      scenario: origin.scenario,
      steps: changes.faults.map(faultStep),
      skipsLaterSteps: changes.skipsLaterSteps,
      past: changes.past,
      around: Math.round(time),
      title: WORDS.lab.experiment,
      lang: code === "en" ? undefined : code,
    };
    return new Experiment(origin, changes, request, await engine.ask({ play: request }));
  }

  /** @param {LabOrigin} origin @param {Changes} changes @param {PlayRequest} request @param {EngineAnswer} answer */
  constructor(origin, changes, request, answer) {
    this.origin = origin;
    this.changes = changes;
    this.request = request;
    this.answer = answer;
    this.run = new Run(JSON.parse(answer.run));
  }

  /** True if the engine has left out the events at this time. @param {number} time */
  omits(time) {
    return this.run.parts[this.run.eventAt(time) + 1]?.[0]?.kind === "omitted";
  }

  /** A change replaces those after the present. @param {Fault} fault @param {number} now @returns {Changes} */
  with(fault, now) {
    const earlier = this.changes.faults.filter(({ at }) => at <= now);
    const faults = [...earlier, fault].sort((one, other) => one.at - other.at);
    return { ...this.changes, faults, past: Math.min(this.changes.past, now) };
  }

  /** What the reader should know about the effects of the changes. */
  notes() {
    const { isIdle, shortened, guarantees } = this.answer;
    const timers = shortened.map(({ timer, min, max }) =>
      `${this.run.timerLabel(timer)} ${min === max ? "" : `${min / 1e6}–`}${timeText(max)}`);
    const mayBlameTimer = !this.origin.setup?.off && this.changes.faults.some(({ kind }) => kind === "fire")
      && guarantees.some(({ violation }) => violation);
    return [
      isIdle && WORDS.whatIf.noEffect,
      timers.length && fill(WORDS.whatIf.shortened, timers.join(WORDS.list)),
      mayBlameTimer && WORDS.whatIf.firedEarly,
    ].filter(Boolean).join(" ");
  }
}
