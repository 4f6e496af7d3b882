// All words of the player. `{0}` is the first value, `{node}` the node of an event.

const WORDS = {
  /** The sentence for each kind of part. @type {Record<string, string>} */
  parts: {
    begin: "The run begins.",
    omitted: "{0} events are omitted here.",
    started: "{node} starts.",
    restarted: "{node} restarts.",
    crashed: "{node} crashes.",
    crashedWithLoss: "{node} crashes; writes lost: {0}.",
    sent: "{node} sends {0} to {1}.",
    delivered: "{node} receives {0} from {1}.",
    dropped: "{0} from {node} to {1} is lost: {2}.",
    held: "The scenario holds {0} from {node} to {1}.",
    duplicated: "The network duplicates {0}.",
    corrupted: "{0} to {node} is corrupted into {1}.",
    dialed: "{node} dials {0} ({1}).",
    linkUp: "The link of {node} to {0} ({1}) is up.",
    linkClosed: "{node} closes its link to {0} ({1}).",
    linkDown: "The link of {node} to {0} ({1}) is down: {2}.",
    timer: "The {0} timer of {node} fires.",
    written: "{node} writes {0}.",
    synced: "The disk of {node} completes a sync.",
    diskFailed: "The disk of {node} fails.",
    caption: "{0}",
    fact: "{node} emits {0} {1}",
    invoked: "{node} invokes {0}.",
    ok: "The operation of {node} returns {0}.",
    failed: "The operation of {node} fails: {0}.",
    unknown: "The outcome of the operation of {node} is unknown: {0}.",
    role: "The state of {node} is {0}.",
    fault: "{0}",
    faultEnded: "{0}",
    step: "The scenario executes steps[{0}] ({1}).",
    violated: "Violated: {0}; {1}.",
  },
  /** The name of each command. @type {Record<string, string>} */
  commands: {
    back: "Previous step, or cause",
    forward: "Next step, or effect",
    previousEvent: "Previous event",
    nextEvent: "Next event",
    first: "First event",
    last: "Last event",
    play: "Play",
    causes: "Causes",
    violation: "Violation",
    story: "Back to the story",
    otherRun: "Other run",
    predict: "Hide the future",
    whole: "Whole figure",
    theme: "Light or dark",
    link: "Copy link",
    help: "Keys",
  },
  /** @type {Record<string, string>} */
  keys: { ArrowLeft: "←", ArrowRight: "→", " ": "Space", Escape: "Esc" },
  /** @type {Record<string, string>} */
  statuses: {
    violated: "{0} violated",
    held: "{0} held",
    undecided: "{0} undecided",
    suspended: "{0} suspended",
    "not-exercised": "{0} not exercised",
  },
  modes: {
    story: "← → step through the story",
    event: "← → previous and next event · Esc story",
    causes: "← cause · → effect · Esc story",
    violation: "← → walk through the causes of the violation · Esc story",
  },
  processes: { absent: "not started", up: "up", down: "down" },
  list: ", ",
  milliseconds: "{0} ms",
  invariants: "Invariants: {0}",
  withChanges: "With {0}: {1}",
  position: "{0} · event {1} of {2}",
  outside: "outside the time of the figure",
  forgotten: "Only the end of this run is recorded, without the states of its nodes.",
  stateChanges: "A timer or a state changes.",
  step: "Step {0}: {1}",
  stepKeys: "Step of the story",
  controls: "Controls",
  scrubber: "Event",
  states: "State at {0}",
  lastState: "last recorded:",
  entry: "log index {0}: {1}",
  uncommitted: "{0}, not committed",
  changed: "{0}, changed",
  removed: "{0}, removed",
  inEvent: "In this event",
  causes: "Causes",
  effects: "Effects",
  earlierAtNode: "Before, at this node: {0}",
  inFlight: "Messages in flight",
  message: "{0} from {1} to {2}",
  more: "and {0} more",
  none: "None",
  digest: "digest {0}",
  copied: "The link is copied.",
  notCopied: "Copy the link from the address bar.",
  close: "Close",
};

/** Fills a template. @param {string} template @param {(string | number)[]} values */
function fill(template, ...values) {
  return template.replace(/\{(\d)\}/g, (_, index) => String(values[index]));
}

/** @param {number} nanos */
function timeText(nanos) {
  return fill(WORDS.milliseconds, Number((nanos / 1e6).toFixed(1)));
}
