// The state of a node as text and boxes, with its changes.

/** The least number of log indexes that are shown. */
const COLUMNS_MIN = 4;
/** The widths of a log entry in pixels: the least one, and the one in which it has a single line. */
const ENTRY_WIDTH = { min: 29, line: 80 };

/** The number of log indexes that fit in a width. It is the same during the whole run.
 * @param {Run} run @param {number} width */
function logColumnCount(run, width) {
  const cells = run.parts.flat().filter(({ kind }) => kind === "cell");
  const indexes = new Set(cells.map(({ values: [index] }) => index));
  // The few long texts, such as those of configurations, wrap.
  const widths = cells.map(({ values: [, text = ""] }) => textWidth(text)).sort((a, b) => a - b);
  const usual = widths[Math.floor(0.75 * widths.length)] ?? 0;
  const fitting = Math.floor(width / Math.max(ENTRY_WIDTH.min, usual + 6));
  return Math.max(COLUMNS_MIN, Math.min(fitting, indexes.size));
}

/** The log indexes to show: the last ones, or those up to the last change.
 * @param {State} state @param {State} before @param {number} count @returns {LogColumns} */
function logColumns(state, before, count) {
  const all = new Set();
  let changed = 0;
  for (const [name, { cells }] of Object.entries(state.nodes)) {
    const old = before.nodes[name].cells;
    for (const [index, value] of cells) {
      all.add(Number(index));
      if (value !== old.get(index) && `${value}` !== `${old.get(index)}`) {
        changed = Math.max(changed, Number(index));
      }
    }
  }
  const sorted = [...all].sort((a, b) => a - b);
  const end = changed ? sorted.indexOf(changed) + count - 1 : sorted.length;
  return { indexes: sorted.slice(0, Math.max(end, count)).slice(-count).map(String), count };
}

/** A value, after its old one if it has changed.
 * @param {string} name @param {string[]} value @param {string | undefined} old */
function namedValue(name, [text, hue, tone], old) {
  const look = { class: tone ? `box ${tone}` : "", style: hueStyle(Number(hue)) };
  const change = old && old !== text ? [html("del", {}, old), " → "] : [];
  const value = html(old === text ? "span" : "ins", look, text);
  return html("span", {}, name && html("small", {}, `${name} `), ...change, value, " ");
}

/** @param {string} index @param {NodeState} node @param {NodeState} before @param {RunData} data */
function logEntry(index, node, before, { epochSign: sign, firstIndex }) {
  const position = `${Number(index) - 1 + firstIndex}`;
  const [now, old] = [node.cells.get(index), before.cells.get(index)];
  const [text, epoch, tone] = now ?? old ?? [];
  if (!tone) return html("span");
  const change = !now ? "removed" : `${now}` !== `${old}` ? "changed" : "";
  // An entry of epoch 0 has no number yet, such as a version that is not committed.
  const number = sign && Number(epoch) ? sign + epoch : "";
  let title = fill(WORDS.entry, position, `${text} ${number}`.trimEnd());
  if (tone === "open") title = fill(WORDS.uncommitted, title);
  if (change) title = fill(WORDS[change], title);
  const style = hueStyle(Number(epoch));
  const attributes = { class: `box ${tone} ${change}`, style, role: "img", title };
  const parts = [html("small", {}, position), html("b", {}, text)];
  return html("span", attributes, ...parts, html("small", {}, number));
}

/** @param {NodeState} node @param {NodeState} before @param {LogColumns} columns
 * @param {RunData} data */
function nodeState(node, before, columns, data) {
  const { epoch, epochSign } = data;
  const role = (/** @type {NodeState} */ { process, role }) =>
    (process === "up" && role) || WORDS.processes[process];
  const values = [namedValue("", [role(node)], role(before))];
  if (epochSign && node.epoch && node.process === "up" && !node.rows.has(epoch)) {
    values.push(namedValue(epoch, [`${node.epoch}`], `${before.epoch}`));
  }
  if (node.process === "down" && node.rows.size) values.push(html("small", {}, WORDS.lastState));
  for (const [name, value] of node.rows) {
    if (value[0]) values.push(namedValue(name, value, before.rows.get(name)?.[0]));
  }
  const lines = [html("div", { class: `values ${node.process}` }, ...values)];
  if (node.cells.size + before.cells.size === 0) return lines;
  // A log that ends before the common columns shows its own end.
  const isBehind = !columns.indexes.some((index) => node.cells.has(index));
  const own = () => [...(node.cells.size ? node : before).cells.keys()].sort((a, b) => +a - +b);
  const indexes = isBehind ? own().slice(-columns.count) : columns.indexes;
  const entries = indexes.map((index) => logEntry(index, node, before, data));
  return [...lines, html("div", { class: "log" }, ...entries)];
}
