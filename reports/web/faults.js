// The faults that a reader adds to a run: as steps of a scenario, and in a link.

/** The maximum length of the faults in a link; the whole link stays under 2 kB. */
const LINK_MAX = 1700;

/** The arguments of the action for each kind.
 * @type {Record<string, (...values: string[]) => object>} */
const ACTIONS = {
  crash: (node) => ({ node }),
  restart: (node) => ({ node }),
  cut: (from, to) => ({ from, to, both: true }),
  heal: (from, to) => ({ from, to, both: true }),
  drop: (from, to, kind) => ({ from, to, kind, count: 1 }),
};

/** @param {Fault} fault */
function faultText({ kind, values }) {
  return fill(WORDS.faults[kind], ...values);
}

/** @param {Fault} fault */
function faultStep(fault) {
  const { kind, at, values } = fault;
  return { at: `${at}ns`, do: { [kind]: ACTIONS[kind](...values) }, say: faultText(fault) };
}

/** @param {Fault[]} faults */
function writeFaults(faults) {
  const text = (/** @type {Fault} */ { kind, at, values }) => [kind, at, ...values].join(" ");
  return new URLSearchParams(faults.map((fault) => ["if", text(fault)])).toString();
}

/** The engine checks the values. @param {URLSearchParams} query @returns {Fault[]} */
function readFaults(query) {
  return query.getAll("if").flatMap((text) => {
    const [kind, at, ...values] = text.split(" ");
    const isWhole = Object.hasOwn(ACTIONS, kind) && values.length === ACTIONS[kind].length;
    return isWhole && /^\d+$/.test(at) ? [{ kind, at: Number(at), values }] : [];
  }).sort((a, b) => a.at - b.at);
}

/** @param {State} state @param {string[]} ends */
function isCut({ faults }, ends) {
  return [...faults.values()].some(({ link }) => ends.every((end) => link.includes(end)));
}
