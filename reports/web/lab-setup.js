// The choice of a system, its settings and its rules. `scenarios/laboratory.json` describes them.

/** The usual delays of a message, in milliseconds. */
const DELAYS = [2, 5, 10, 20, 50, 100, 200];
const SEED_MAX = 999_999;

/** A list with its name. A value that it lacks, as from a link, selects the usual one.
 * @template T @param {string} name @param {T[]} values @param {T} usual @param {URLSearchParams} query */
function setting(name, values, usual, query, title = name) {
  const value = values.find((value) => `${value}` === query.get(name)) ?? usual;
  const options = values.map((other) => new Option(`${other}`, `${other}`, other === value, other === value));
  return { name, value, element: labeled(title, html("select", { id: `set-${name}`, name }, ...options)) };
}

/** Shows `code` in backquotes as such. @param {string} text */
function withCode(text) {
  return text.split("`").map((part, index) => (index % 2 ? html("code", {}, part) : part));
}

/** A system as a link describes it. */
class Setup {
  /** @param {LabSystem} system @param {URLSearchParams} query */
  constructor(system, query) {
    this.system = system;
    /** The number of the rule that is off, or 0. The simulator runs one mutant at a time. */
    this.off = system.rules.findIndex((_, index) => `${index + 1}` === query.get("off")) + 1;
    this.seed = /^\d{1,6}$/.test(query.get("seed") ?? "") ? Number(query.get("seed")) : 1;
    const usual = system.nodes.find(({ count }) => count)?.count ?? 0;
    this.count = setting("servers", system.counts, usual, query, WORDS.lab.counted[system.counted]);
    this.delay = setting("delay", DELAYS, system.delay, query, WORDS.lab.delay);
    this.own = Object.entries(system.settings).map(([path, values]) => {
      const [holder, name] = locate(system.config, path);
      return { path, ...setting(name, values, holder[name], query) };
    });
  }

  /** @returns {LabOrigin} */
  origin() {
    const { protocol, title, nodes, writes, pace, rules } = this.system;
    const rule = rules[this.off - 1];
    const config = structuredClone(this.system.config);
    for (const { path, name, value } of this.own) locate(config, path)[0][name] = value;
    const write = { client: "c1", operation: { write: { key: "x", value: 1 } } };
    const file = {
      format: 2,
      name: "experiment",
      family: "my-scenarios",
      title,
      lesson: WORDS.lab.experiment,
      seed: this.seed,
      systems: [{ name: protocol, protocol, config: { ...config, ...rule?.config }, mutant: rule?.mutant ?? undefined }],
      nodes: nodes.map((group) => (group.count ? { ...group, count: this.count.value } : group)),
      network: { delay: { uniform: { min: `${800 * this.delay.value}us`, max: `${1200 * this.delay.value}us` } } },
      // A crash can come between a write and its sync only if the reader has time for it.
      disk: { sync: "5ms" },
      duration: `${writes + 1000}ms`,
      steps: [{ at: `${writes}ms`, do: { client: write } }],
    };
    const link = new URLSearchParams({ system: protocol, seed: `${this.seed}`, off: `${this.off}` });
    for (const { name, value } of [this.count, this.delay, ...this.own]) link.set(name, `${value}`);
    return { scenario: JSON.stringify(file, null, 2), link: `${link}`, pace: pace * 1e6, setup: this };
  }

  settings() {
    const seed = html("input", { id: "set-seed", name: "seed", type: "number", min: 0, max: SEED_MAX, value: this.seed });
    const fixed = this.system.rules[this.off - 1]?.config ?? {};
    const own = this.own.map(({ name, path, element }) =>
      (path in fixed ? labeled(name, html("output", {}, `${fixed[path]}`)) : element));
    return [this.count.element, this.delay.element, ...own, labeled(WORDS.lab.seed, seed)];
  }

  /** @param {(off: number) => unknown} choose */
  rules(choose) {
    const items = this.system.rules.map(({ title, text, player }, index) => {
      const isOff = index + 1 === this.off;
      const box = html("input", { id: `rule-${index + 1}`, type: "checkbox", role: "switch" });
      box.checked = !isOff;
      box.addEventListener("change", () => choose(box.checked ? 0 : index + 1));
      const label = html("label", { title: text }, box, html("span", {}, `${index + 1}. `, ...withCode(title)));
      const lesson = html("a", { href: `${player}#play=1` }, WORDS.lab.showMe);
      const more = [html("p", {}, ...withCode(text)), html("p", {}, html("b", {}, WORDS.lab.doHarm), " ", lesson)];
      return html("li", { class: isOff ? "off" : "" }, label, ...(isOff ? more : []));
    });
    return items.length ? [html("h2", {}, WORDS.lab.rules), html("ul", {}, ...items)] : [];
  }
}

/** The object that has a setting such as `a.b`, and the name in it.
 * @param {Record<string, any>} config @param {string} path @returns {[Record<string, unknown>, string]} */
function locate(config, path) {
  const [name, ...rest] = path.split(".");
  return rest.length ? locate(config[name], rest.join(".")) : [config, name];
}
