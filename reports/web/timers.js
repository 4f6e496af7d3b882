// The running timers of a node, as bars and as arcs.

/** The maximum numbers of timers of one node. */
const TIMERS_MAX = { bars: 4, arcs: 2 };

/** The part of its duration that a timer has left. @param {Timer} timer @param {number} time */
function shareLeft({ due, duration }, time) {
  return Math.max(0, Math.min(1, (due - time) / (duration || 1)));
}

/** Lets a click fire a timer. @param {Timer} timer @returns {Attributes} */
function timerTarget({ node, name, canFire }) {
  return canFire ? { "data-timer": `${node} ${name}` } : {};
}

/** @param {Timer} timer @param {number} time */
function timerText({ label, due }, time) {
  const left = Math.max(0, due - time);
  const seconds = fill(WORDS.seconds, (left / 1e9).toFixed(1));
  const millis = fill(WORDS.milliseconds, Math.ceil(left / 1e6));
  return fill(WORDS.timerLeft, label, left < 1e9 ? millis : seconds);
}

/** @param {Timer[]} timers @param {number} time */
function timerBars(timers, time) {
  const bars = timers.slice(0, TIMERS_MAX.bars).map((timer) => {
    const style = `--left:${shareLeft(timer, time) * 100}%`;
    return html("span", { class: "timer", style, ...timerTarget(timer) }, timerText(timer, time));
  });
  const others = timers.length - bars.length;
  return others ? [...bars, html("small", {}, fill(WORDS.more, others))] : bars;
}

/** Arcs around a node, which shrink as its next timers run out.
 * @param {Timer[]} timers @param {number} time @param {number} radius */
function timerArcs(timers, time, radius) {
  return timers.slice(0, TIMERS_MAX.arcs).map((timer, index) => svg("circle", {
    class: "arc",
    r: radius * (1.2 + 0.2 * index),
    "stroke-width": radius / 7,
    pathLength: 1,
    "stroke-dasharray": `${shareLeft(timer, time)} 1`,
    transform: "rotate(-90)",
    ...timerTarget(timer),
  }, svg("title", {}, timerText(timer, time))));
}
