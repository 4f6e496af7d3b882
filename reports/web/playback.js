// Playing: continuously at a speed, or step by step.

/** The pause after a step, in milliseconds. */
const PAUSE = { story: 3500, event: 300, time: 300, causes: 2000, violation: 2000 };
/** The milliseconds of the run that pass in one second. */
const SPEEDS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000];
/** At the automatic speed: the seconds that a usual message takes, and those of a quiet run; and
 * the number of message delays before the story from which on messages are shown slowly; and the
 * most seconds until the figure begins. */
const AUTOMATIC = { message: 0.8, run: 12, lead: 10, prelude: 1 };

/** The time after playing for a while at the automatic speed: slowly while a message is in flight
 * that is not routine, otherwise fast until the next one is sent.
 * @param {Run} run @param {number} time @param {number} seconds @param {number} begin Of the figure.
 * @param {number} length Of the run, before the reader lengthened it. */
function advanceAutomatically(run, time, seconds, begin, length) {
  const slowly = time + (seconds * run.usualDelay) / AUTOMATIC.message;
  const fast = time + (seconds * length) / AUTOMATIC.run;
  if (time < begin) return Math.min(begin, Math.max(fast, time + (seconds * begin) / AUTOMATIC.prelude));
  const opening = run.times[run.data.story[0]?.event ?? 0] - AUTOMATIC.lead * run.usualDelay;
  if (time < Math.floor(opening)) return Math.min(fast, opening);
  const event = run.eventAt(time);
  // A message that is held or retransmitted would slow a long time.
  const isBusy = run.inFlight(event).some(({ sent, body }) =>
    !body.routine && time - run.times[sent] < 3 * run.usualDelay);
  if (isBusy) return slowly;
  const next = run.messages.find(({ sent, body }) => sent > event && !body.routine);
  return Math.max(slowly, Math.min(fast, next ? run.times[next.sent] : Infinity));
}

/** Dispatches `switch` when it begins or ends playing. */
class Playback extends EventTarget {
  isPlaying = false;
  /** True during its own moves; any other move ends playing. */
  isMoving = false;
  timeout = 0;
  animation = 0;
  speed = html("select", { id: "speed", "aria-label": WORDS.speeds.title },
    new Option(WORDS.speeds.automatic, "automatic"),
    new Option(WORDS.speeds.steps, "steps"),
    ...SPEEDS.map((millis) => new Option(
      millis === 1000 ? WORDS.speeds.real : fill(WORDS.speeds.fixed, millis), `${millis}`)));
  /** The length of the longest run of the page. */
  length = Infinity;

  /** @param {Player} player */
  constructor(player) {
    super();
    this.player = player;
    player.addEventListener("move", () => this.isMoving || this.pause());
    this.speed.addEventListener("change", () => this.pause() && this.play());
  }

  get isContinuous() {
    return this.speed.value !== "steps";
  }

  /** The time at which the figure begins, or the story if that is earlier. */
  get begin() {
    const { run, views, position } = this.player;
    const told = run.data.story.map(({ event }) => run.times[event]);
    return Math.min(views[position.run].panels[0].times[0], ...told);
  }

  play() {
    const { player } = this;
    const { mode, index } = player.position;
    const beginsAnew = (mode === "story" && index === 0) || player.time >= player.run.data.end;
    if (this.isContinuous && beginsAnew) player.goToTime(this.begin);
    this.setPlaying(true);
    if (this.isContinuous) this.nextFrame(performance.now());
    else this.step();
  }

  /** Returns true if it was playing. */
  pause() {
    const wasPlaying = this.isPlaying;
    clearTimeout(this.timeout);
    cancelAnimationFrame(this.animation);
    if (wasPlaying) this.setPlaying(false);
    return wasPlaying;
  }

  /** @param {boolean} isPlaying */
  setPlaying(isPlaying) {
    this.isPlaying = isPlaying;
    this.dispatchEvent(new Event("switch"));
  }

  /** @param {() => boolean} move Returns false at the end. */
  move(move) {
    this.isMoving = true;
    const goesOn = move();
    this.isMoving = false;
    if (!goesOn) this.pause();
    return goesOn;
  }

  step() {
    if (!this.move(() => this.player.forward())) return;
    this.timeout = setTimeout(() => this.step(), PAUSE[this.player.position.mode]);
  }

  /** @param {number} previous The time of the last frame. */
  nextFrame(previous) {
    this.animation = requestAnimationFrame((now) => {
      // A hidden page gets no frames; it continues where it was.
      const seconds = Math.max(0, Math.min(now - previous, 250)) / 1000;
      if (this.move(() => this.advance(seconds))) this.nextFrame(now);
    });
  }

  /** @param {number} seconds */
  advance(seconds) {
    const { run, time } = this.player;
    const isAutomatic = this.speed.value === "automatic";
    this.player.goToTime(isAutomatic
      ? advanceAutomatically(run, time, seconds, this.begin, Math.min(run.data.end, this.length))
      : time + seconds * Number(this.speed.value) * 1e6);
    return this.player.time < run.data.end;
  }
}
