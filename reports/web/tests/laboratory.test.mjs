// The laboratory: as a page of a site, and as "What if?" of a single player.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, test } from "node:test";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { accessibilityDefects } from "./measure.mjs";
import { folder, partitura } from "./program.mjs";

const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 800 };
const SYSTEMS = JSON.parse(
  readFileSync(new URL("../../../scenarios/laboratory.json", import.meta.url)));
const PAGES = { English: "lab.html", Chinese: "zh.html" };

partitura("gallery", "lab", "--family", "quorum", "--both-languages");
partitura("lab", "--out", PAGES.English);
partitura("lab", "--out", PAGES.Chinese, "--lang", "zh");

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
const page = await browser.newPage({ viewport: LAPTOP, hasTouch: true, reducedMotion: "reduce" });
page.setDefaultTimeout(60_000);
const errors = [];
page.on("pageerror", (error) => errors.push(error.stack));
page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

const settled = () => page.waitForFunction(() => lab?.experiment && !lab.pending);
const seek = (millis) => page.evaluate((millis) => lab.clock.seek(millis * 1e6), millis);
const digest = () => page.evaluate(() => lab.experiment.run.data.digest);
const kinds = () => page.evaluate(() => lab.experiment.changes.faults.map(({ kind }) => kind));

async function open(hash, file = "lab/laboratory.html") {
  // The address follows the moves with a delay. If it were still this one, nothing would open.
  await page.evaluate(() => globalThis.saveLink?.());
  await page.goto(`file://${folder}/${file}#${hash}`);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await settled();
}

/** Chooses from the menu of a node, by keyboard. */
async function act(node, action, text = "") {
  await page.press(`#nodes [data-name=${node}]`, "Enter");
  await page.locator(`dialog[open] [data-action=${action}]`, { hasText: text }).first().press("Enter");
  await settled();
}

/** Saves the scenario of "Keep", for which the program must print the digest of the dialog. */
async function save() {
  await page.waitForFunction(() => document.querySelector("dialog img")?.naturalWidth);
  const download = page.waitForEvent("download");
  await page.click("[download$=json]");
  await (await download).saveAs(`${folder}/what-if.json`);
  const [, digest] = (await page.textContent("#kept")).match(/digest ([0-9a-f]{16})/);
  assert.match(partitura("what-if.json", "--no-files"), new RegExp(digest));
  return { digest, file: JSON.parse(readFileSync(`${folder}/what-if.json`)) };
}

const openSystem = (protocol, query, file = PAGES.English) => open(`system=${protocol}&${query}`, file);

/** Opens the scenario of the quorums with other fields, as a link has it. */
async function openScenario(fields, query, file) {
  await open("system=quorum", file);
  const usual = JSON.parse(await page.evaluate(() => lab.experiment.origin.scenario));
  const scenario = JSON.stringify({ ...usual, ...fields });
  await open(`${new URLSearchParams({ scenario })}&${query}`, file);
}

test("it opens running, with at most 12 controls, and fits a laptop", async () => {
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await open("system=quorum");
  await page.waitForSelector("#cluster .packet");
  await page.click("#running");
  await page.emulateMedia({ reducedMotion: "reduce" });
  assert((await page.locator("#lab :is(button, select, input, summary):not(#nodes *):visible").count()) <= 12);
  assert.equal(await page.evaluate(() => document.documentElement.scrollHeight), LAPTOP.height);
});

test("the link and the saved scenario repeat what was played; an earlier action replaces it", async () => {
  await open("system=quorum&time=15000000");
  await page.locator("#cluster .packet").last().click();
  await page.click("[data-action=drop]");
  await settled();
  await page.dispatchEvent("#cluster [data-ends='c1 n3']", "click");
  await settled();
  for (const action of ["pause", "resume", "crash"]) await act("n1", action);
  assert.deepEqual(await kinds(), ["drop", "cut", "pause", "resume", "crash"]);
  const played = await digest();
  await page.click("#keep");
  await page.uncheck("#ends");
  assert.equal((await save()).digest, played);
  await page.reload();
  await settled();
  assert.equal(await digest(), played);
  await seek(5);
  await act("n2", "crash");
  assert.deepEqual(await kinds(), ["crash"]);
});

test("without a rule, a reader violates a guarantee", async () => {
  await open("system=quorum");
  await page.click("#rulesDrawer summary");
  await page.click("#rule-1");
  await page.waitForSelector("#task a[href*='no-overlap'][href$='#play=1']");
  await page.keyboard.press("Escape");
  for (const name of ["n3", "n4", "n5"]) await act("c1", "cut", name);
  await seek(100);
  for (const name of ["n1", "n2"]) await act(name, "crash");
  await act("c2", "request", "read");
  assert.equal(await page.textContent("#verdict"), "No violation is found");
  await seek(1100);
  assert.match(await page.textContent("#verdict"), /is violated/);
  assert((await page.locator("#promises .broken").count()) > 0);
});

test("the editor selects the line of an error, and the texts of a scenario stay text", async () => {
  await page.click("#edit");
  await page.selectOption("#example", "paxos");
  const template = await page.inputValue("#source");
  await page.fill("#source", template.replace('"duration"', '"duratoin"'));
  await page.click("#submit");
  await page.waitForSelector("#problem:has-text('duratoin')");
  assert.match(await page.$eval("#source", (it) => it.value.slice(it.selectionStart, it.selectionEnd)), /duratoin/);
  await page.fill("#source", JSON.stringify({ ...JSON.parse(template), title: "<i>Mine</i>" }));
  await page.click("#submit");
  await page.waitForURL(/scenario=/);
  await page.reload();
  await settled();
  assert.equal(await page.textContent("h1"), "<i>Mine</i>");
});

test("what is kept ends at the time of the clock", async () => {
  await open("system=quorum&if=crash+20000000+n1&if=crash+300000000+n2&time=100000000");
  await page.click("#keep");
  const { file } = await save();
  assert.equal(file.duration, "101ms");
  assert.deepEqual(file.steps.flatMap((step) => step.do.crash?.node ?? []), ["n1"]);
  assert.match(await page.inputValue("#address"), /n1&time=100000000$/);
});

test("the space bar starts and stops the time, also after a click on a rule", async () => {
  await open("system=quorum");
  await page.click("#rulesDrawer summary");
await page.click("#rule-1");
  await page.waitForSelector("#rules .off");
  await page.waitForSelector("#rules :focus", { state: "detached" });
  for (const isStopped of [false, true]) {
    await page.keyboard.press(" ");
    assert.equal(await page.isVisible("#stopped"), isStopped);
  }
  assert(!(await page.isChecked("#rule-1")));
  await page.keyboard.press("Escape");
});

test("the editor keeps its draft, and Back returns to what was played", async () => {
  await open("system=quorum&if=crash+5000000+n1");
  const played = await digest();
  await page.click("#edit");
  const draft = (await page.inputValue("#source")).replace('"n1"', '"n2"');
  await page.fill("#source", draft);
  await page.keyboard.press("Escape");
  await page.waitForSelector("dialog", { state: "detached" });
  await page.click("#edit");
  assert.equal(await page.inputValue("#source"), draft);
  await page.click("#submit");
  await page.waitForURL(/scenario=/);
  assert.equal(await page.textContent("#system :checked"), "Your experiment");
  assert.notEqual(await digest(), played);
  await page.goBack();
  await page.waitForFunction((played) => lab.experiment.run.data.digest === played, played);
});

test("a link cannot make a run endless", async () => {
  await open("system=quorum&past=1e30");
  assert.equal(await page.evaluate(() => lab.experiment.changes.past), 3600e9);
  await page.evaluate(() => lab.clock.seek(lab.experiment.run.data.end));
  await page.click("#running");
  await page.waitForSelector("#remark:has-text('any longer')");
});

test("with random faults, a run keeps its past when it goes on, changes or is kept", async () => {
  const workload = [{ clients: "client", every: "150ms", keys: ["x"], mix: { read: 1, write: 1 } }];
  const chaos = { kinds: ["crash", "partition"], every: { min: "50ms", max: "150ms" } };
  await openScenario({ workload, chaos }, "time=600000000");
  const past = () => page.evaluate(() => lab.board.news.filter(({ at }) => at < 600e6));
  const before = await past();
  assert(before.some(({ kind }) => /fault|crashed/.test(kind)));
  await page.evaluate(() => lab.change({ past: lab.experiment.run.data.end }));
  assert.deepEqual(await past(), before);
  await page.click("#keep");
  assert.equal((await save()).digest, await digest());
  assert.match(await page.textContent("#kept"), /cannot end earlier/);
  await page.keyboard.press("Escape");
  await act("c1", "request", "write");
  assert.deepEqual(await kinds(), ["request"]);
  assert.deepEqual(await past(), before);
});

test("a fired timer starts an election, and a healed link carries it", async () => {
  await openSystem("raft", "time=1000000");
  for (const [action, cuts] of [["cut", 1], ["heal", 0]]) {
    await act("n1", action, "n2");
    assert.equal(await page.locator("#cluster .cut").count(), cuts);
  }
  await act("n1", "fire", "election");
  await seek(80);
  assert.equal(await page.textContent("#nodes .in-charge button"), "n1");
  await page.click("#detailsDrawer summary");
  await page.check("#allFields");
assert.match(await page.textContent("#nodes tr:has([data-name=n2])"), /votedFor n1/);
});

test("a cluster that is stuck without a violation says so, and a sound one serves", async () => {
  await openSystem("raft", "off=1&past=5000000000&time=5000000000");
  await page.waitForSelector("#service .unserved:has-text('c1 cannot write')");
  assert(await page.isHidden("#verdict"));
  await openSystem("raft", "time=1000000000");
  await page.waitForSelector("#service :text('c1 can write')");
  await page.waitForSelector("#timeline img");
});

test("a switch agrees with the settings", async () => {
  for (const [protocol, query, rule, isOn] of [
    ["quorum", "write_quorum=2&read_quorum=2", 1, false],
    ["quorum", "servers=3&off=1", 1, true],
    ["redis-replication", "min_replicas_to_write=0", 6, false],
    ["two-phase-commit", "presumption=commit", 7, false],
  ]) {
    await openSystem(protocol, query);
    assert.equal(await page.isChecked(`#rule-${rule}`), isOn, query);
    await page.$eval(`#rule-${rule}`, (box) => box.click());
    await settled();
    // Without overlapping quorums, versions come from clocks, so the rule of versions is off, too.
    assert.equal(await page.locator("#rules .off").count(), isOn ? 2 : 0, query);
  }
});

test("a link to a late moment keeps its story, also in the other language", async () => {
  await openSystem("redis-sentinel", "if=crash+5000000000+redis1&past=30000000000&time=30000000000");
  assert.match(await page.textContent("#news"), /redis1 crashes/);
  await open("system=quorum&if=crash+5000000+n1");
  const played = await digest();
  await page.click("#course .twin");
  await page.waitForURL(/zh/);
  await settled();
  assert.equal(await digest(), played);
});

const RELEASES = { "0.1.6": "ea13f82", "0.1.7": "6c2bd4c", "0.1.9": "50a90ed", "0.2.0": "c17eda5" };

for (const [version, commit] of Object.entries(RELEASES)) {
  test(`the links of ${version} open the same runs`, async () => {
    const path = `../../../scenarios/tests/testdata/releases/${commit}/laboratory-links.json`;
    const links = JSON.parse(readFileSync(new URL(path, import.meta.url)));
    for (const [link, recorded] of Object.entries(links)) {
      await open(link, PAGES.English);
      assert.equal(await digest(), recorded, link);
    }
  });
}

test("the controls of Keep change only the figure", async () => {
  await openSystem("raft", "if=crash+500000000+n5&time=1200000000");
  await page.click("#keep");
  const before = await save();
  await page.click("#figureEditor summary");
  await page.selectOption("[name=view] select", "to-scale");
  assert(await page.isChecked("[name=lanes] [aria-label=n1]"));
  await page.uncheck("[name=lanes] [aria-label=n1]");
  await page.fill("[name=from]", "450");
  const crash = page.locator("[name=captions] [value*='crashes']");
  await crash.fill("Mine");
  await crash.blur();
  await page.waitForSelector("dialog img[src*=Mine]");
  const { digest, file: { figure } } = await save();
  assert.equal(digest, before.digest);
  assert.deepEqual([figure.view, figure.window.from, figure.lanes.includes("n1")], ["to-scale", "450ms", false]);
  await page.keyboard.press("Escape");
});

test("Keep shows an edit beside its figure, and has it again after closing", async () => {
  await openSystem("raft", "if=crash+600000000+n5&time=1300000000");
  await page.click("#keep");
  await page.click("#figureEditor summary");
  const editor = await page.locator("#figureEditor").boundingBox();
  const figure = await page.locator("#kept img").boundingBox();
  assert(figure.x >= editor.x + editor.width);

  await page.fill("[name=captions] [value*='crashes']", "Mine");
  await page.keyboard.press("Escape");
  await page.waitForSelector("dialog", { state: "detached" });
  await page.click("#keep");
  await page.waitForSelector("dialog img[src*=Mine]");
  assert((await save()).file.figure.captions.some(({ say }) => say === "Mine"));

  // The whole run has a figure of its own.
  await page.uncheck("#ends");
  await page.waitForSelector("dialog img:not([src*=Mine])");
  await page.keyboard.press("Escape");
});

/** Plays without waiting for frames, for so many seconds of the reader or until the time stops. */
const play = (seconds) => page.evaluate(async (seconds) => {
  lab.clock.isPlaying = true;
  for (let played = 0; played < seconds && lab.clock.isPlaying; played += 0.5) {
    lab.clock.advance(lab.experiment, 0.5);
    while (lab.pending) await new Promise((resolve) => setTimeout(resolve, 5));
  }
  return lab.clock.isPlaying;
}, seconds);

for (const { protocol } of SYSTEMS) {
  test(`${protocol} plays for a minute, untouched and with random actions`, async () => {
    await openSystem(protocol, "seed=1");
    assert(await play(60), await page.textContent("#remark"));
    assert.equal(await page.locator("#verdict.broken").count(), 0);

    await openSystem(protocol, "seed=2");
    let random = protocol.length;
    const pick = async (all) => all.nth((random = (random * 75 + 74) % 65537) % (await all.count()));
    for (let turn = 0; turn < 6; turn++) {
      await (await pick(page.locator("#nodes button"))).press("Enter");
      await (await pick(page.locator("dialog[open] [data-action]:not([data-action=inspect])", { hasNotText: "…" }))).press("Enter");
      await settled();
      assert(await play(10), `${page.url()}: ${await page.textContent("#remark")}`);
    }
  });
}

/** Makes a move of a solution as a reader does. */
async function move({ kind, values, at }) {
  const [first, second, third] = values;
  if (kind === "drop") {
    const id = await page.evaluate(([from, to, kind, at]) => {
      const { run } = lab.experiment;
      const flying = run.inFlight(run.eventAt(lab.time));
      return flying.filter((it) => it.to === to).findIndex((it) => it.from === from && it.kind === kind && run.times[it.sent] === at + 1);
    }, [first, second, third, at]);
    assert(id >= 0, "the message is in flight");
    await page.press(`#nodes [data-name=${second}]`, "Enter");
    await page.locator("dialog[open] [data-action=inspect]").nth(id).press("Enter");
    await page.press("dialog[open] [data-action=drop]", "Enter");
  } else if (kind === "partition") {
    const side = first.split(",");
    await page.press(`#nodes [data-name=${side[0]}]`, "Enter");
    await page.press("dialog[open] #partition", "Enter");
    for (const name of side) await page.locator("dialog[open]").getByLabel(name, { exact: true }).check();
    await page.press("dialog[open] #submit", "Enter");
  } else {
    await act(first ?? (await page.textContent("#nodes button")), kind, second && new RegExp(`^${second}$`));
  }
  await settled();
}

const CHALLENGES = JSON.parse(readFileSync(new URL("../../../scenarios/challenges.json", import.meta.url)));
for (const [lesson, { solution }] of Object.entries(CHALLENGES)) {
  test(`the challenge ${lesson} is lost without a move, and won with one that the rule makes harmless`, async () => {
    const phaseAfterPlay = () => play(300).then(() => page.getAttribute("#outcome", "data-phase"));
    await open(`challenge=${lesson}`, PAGES.English);
    assert.equal(await phaseAfterPlay(), "move");
    assert.equal(await phaseAfterPlay(), "lost");
    await page.press("#again", "Enter");
    await settled();
    for (const step of solution) await move(step);
    assert.equal(await phaseAfterPlay(), "won");
    await page.press("#withRule", "Enter");
    await settled();
    assert.equal(await phaseAfterPlay(), "prevented");
  });
}

test("a move that does the harm also with the rule does not win", async () => {
  for (const [move, phase] of [["partition+2800000001+c1,redis1", "harmed"], ["cut+2800000001+redis1+redis3", "won"]]) {
    await open(`challenge=sen-lagging-replica@promoted&if=${move}`, PAGES.English);
    await play(300);
    assert.equal(await page.getAttribute("#outcome", "data-phase"), phase);
    assert.equal(await page.isVisible("#explanation"), phase === "won");
  }
});

/** Runs in the page: the moves in the menus of all nodes, and each partition of two nodes. */
function simpleMoves() {
  const { run } = lab.experiment;
  const { nodes } = run.data;
  const moves = new Set();
  const act = (kind, values, at = lab.time + 1) => moves.add(writeFaults([{ kind, values, at }]));
  const actions = new Actions({ time: lab.time, operations: [], act }, lab.experiment);

  for (const [index, name] of nodes.entries()) {
    const menu = html("div", {}, ...actions.ofNode(name));
    for (const item of menu.querySelectorAll("[data-action]")) {
      const { action } = item.dataset;
      const isRepeated = action === "cut" && nodes.indexOf(item.textContent) < index;
      if (action !== "inspect" && action !== "shift" && !isRepeated) item.click();
    }
    for (const peer of nodes.slice(index + 1)) act("partition", [`${name},${peer}`]);
  }
  for (const { from, to, kind, sent } of run.inFlight(actions.event)) {
    act("drop", [from, to, kind], Math.max(0, run.times[sent] - 1));
  }
  return [...moves];
}

/** Runs in the page: what a challenge says at its end, and the invariants that are violated. */
async function finishChallenge(link) {
  await lab.open(new URLSearchParams(`${link}&time=${PAST_MAX}`));
  const { answer, changes } = lab.experiment;
  return {
    moves: writeFaults(changes.faults),
    phase: document.getElementById("outcome").dataset.phase,
    violated: answer.guarantees.filter(({ violation }) => violation).map(({ name }) => name),
  };
}

for (const [lesson, { at, violates, last_copy: holder, solution }] of Object.entries(CHALLENGES)) {
  const options = { skip: !process.env.PARTITURA_THOROUGH };
  test(`of all simple moves in ${lesson}, those win that the rule makes harmless`, options, async () => {
    const isHarmed = ({ violated }) => violated.some((name) => violates.includes(name));
    await open(`challenge=${lesson}&time=${at}`, PAGES.English);
    const solved = solution.map((it) => `if=${[it.kind, it.at ?? at + 1, ...it.values].join("+")}`);
    const solutionMoves = `${new URLSearchParams(solved.join("&"))}`;

    let wins = 0;
    for (const moves of [solutionMoves, ...(await page.evaluate(simpleMoves))]) {
      const link = `challenge=${lesson}&${moves}`;
      const played = await page.evaluate(finishChallenge, link);
      assert.equal(played.moves, moves, "the engine accepts the move");

      let expected = "lost";
      const hasNoCopy = !holder || new RegExp(`crash\\+\\d+\\+${holder}$`).test(moves);
      if (isHarmed(played) && hasNoCopy) {
        const withRule = await page.evaluate(finishChallenge, `${link}&intact=1`);
        expected = isHarmed(withRule) ? "harmed" : "won";
      }
      assert.equal(played.phase, expected, link);
      if (expected === "won") wins++;
    }
    assert(wins > 0);
  });
}

const ISOLATED_FOLLOWER = "if=partition+600000000+n1&if=reconnect+2000000000&past=3000000000&time=3000000000";
const LOST_WRITE = "if=partition+4650000000+c1,redis1&if=reconnect+13000000000&past=27000000000&time=27000000000";

async function choose(setting, value) {
  await page.click("#settingsDrawer summary");
  await page.selectOption(`#set-${setting}`, value);
  await page.keyboard.press("Escape");
  await settled();
}

const comparison = () => page.textContent("#comparison:not(:empty)");

test("a switch names the violation that replaces another one", async () => {
  await openSystem("two-phase-commit", "if=crash+44000000+co&past=2000000000&time=2000000000");
  await page.evaluate(() => document.getElementById("rule-5").click());
  assert.match(await comparison(), /decides alone after its yes” is now violated.* no longer violated/);
});

test("a client can write at once after its coordinator has restarted", async () => {
  const restart = "if=crash+34007503+co&if=restart+2010000001+co";
  await openSystem("two-phase-commit", `${restart}&past=4010000000&time=4010000000`);
  await page.waitForSelector("#service :text-is('✓ c1 can write')");
});

test("a setting keeps the moves and the time, unless the nodes change", async () => {
  await openSystem("raft", ISOLATED_FOLLOWER);
  await choose("pre_vote", "true");
  assert.match(await comparison(), /same replies. The lead is now with n\d · \D+1 instead/);
  assert.deepEqual(await kinds(), ["partition", "reconnect"]);
  assert.equal(await page.textContent("#clock"), "3.000 s");

  await choose("servers", "3");
  assert.deepEqual(await kinds(), []);
  assert(await page.isHidden("#comparison"));
});

test("one line compares the guarantees, the replies and the roles that moves hit", async () => {
  const write = 'if=request+8000000000+c1+{"write":{"key":"x","value":2}}';
  const story = LOST_WRITE.replace("4650000000", "5000000000");
  await openSystem("redis-sentinel", `min_replicas_max_lag=1s&${write}&${story}`);
  await choose("min_replicas_to_write", "1");
  assert.match(await comparison(), /is lost” is no longer violated. For write x=2, c1 now gets/);
  assert.doesNotMatch(await comparison(), /now hits/);
  await choose("min_replicas_to_write", "0");
  assert.match(await comparison(), /is lost” is now violated/);

  await openSystem("raft", "if=crash+600000000+n5&past=9000000000&time=9000000000");
  await page.evaluate(() => lab.configure({ off: 1 }));
  assert.match(await comparison(), /now hits n5 as follower, not as leader/);
});

test("a violation stays the headline until the next fault, and crosses out its guarantee", async () => {
  await openSystem("redis-sentinel", LOST_WRITE);
  assert.equal(await page.textContent("#headline span"), "An acknowledged write is lost.");
  await act("s1", "crash");
  assert.equal(await page.textContent("#headline span"), "s1 crashes.");

  await openSystem("two-phase-commit", "if=crash+44000000+co&past=2000000000&time=2000000000");
  assert.match(await page.textContent("#promises s"), /in doubt/);
});

/** The headline and the guarantees, once they are checked for the present instant. */
async function verdict() {
  await page.waitForSelector("#promises[aria-busy=false]");
  const parts = ["#headline", "#reason", "#promises .broken"];
  return Promise.all(parts.map((part) => page.locator(part).allTextContents()));
}

test("an instant keeps its verdict when the story goes on", async () => {
  const write = 'if=request+8000000000+c1+{"write":{"key":"x","value":2}}';
  const story = `if=partition+5000000000+c1,redis1&${write}`;
  await openSystem("redis-sentinel", `${story}&past=10000000000&time=10000000000`);
  const afterFailover = await verdict();
  assert.match(afterFailover.join(), /is lost.*has replaced redis1/);
  await seek(8100);
  const beforeFailover = await verdict();
  assert.doesNotMatch(beforeFailover.join(), /is lost/);

  await seek(11_000);
  await page.click("#healAll");
  await settled();
  await page.evaluate(() => lab.change({ past: 25e9 }));
  await seek(25_000);
  assert.match((await verdict()).join(), /is lost.*loaded a snapshot/);

  await seek(10_000);
  assert.deepEqual(await verdict(), afterFailover);
  await seek(8100);
  assert.deepEqual(await verdict(), beforeFailover);

  // The loss also appears while the time runs.
  await page.click("#running");
  await page.waitForSelector("#reason:has-text('has replaced redis1')");
  await page.click("#running");
});

test("the end of the simulated part is no deadline for a failover", async () => {
  const crashes = [1, 2, 3].map((number) => `if=crash+7000000000+redis${number}`).join("&");
  await openSystem("redis-sentinel", `${crashes}&past=24500000000&time=3600000000000`);
  const invariants = await page.textContent("#invariants");
  assert.match(invariants, /✕ acknowledged-writes-survive/);
  assert.doesNotMatch(invariants, /✕ failed-master-replaced/);
});

test("a restart replaces a violation in the headline", async () => {
  const story = "if=crash+34007503+co&if=restart+2000000000+co";
  await openSystem("two-phase-commit", `${story}&past=3000000000&time=3000000000`);
  assert.match(await page.textContent("#headline"), /presumes abort/);
  await seek(2000);
  assert.match(await page.textContent("#headline"), /co restarts/);
  await seek(1999);
  assert.match(await page.textContent("#headline"), /has been blocked/);
});

test("a challenge says why a move has not won", async () => {
  for (const [link, reason] of [
    ["raft-outdated-candidate@elected", /didn't make a move/],
    ["raft-outdated-candidate@elected&if=crash+120000001+n2", /up-to-date copy.*gets no reply/],
    ["raft-disk-lies@ack-first&if=cut+105000001+s1+s2", /same replies as without your move\.$/],
    ["raft-second-vote@granted&if=crash+90000001+n2", /at 0.090 s, but your turn began at 0.032/],
    ["rrep-write@sent-late&if=pause+2220000001+c1", /redis1 never crashed/],
    ["sen-lagging-replica@promoted&if=partition+2800000001+c1,redis1", /rule on.*write is lost/],
    ["raft-second-vote@granted&if=crash+32000001+n2", /^$/],
  ]) {
    await open(`challenge=${link}&time=3600000000000`, PAGES.English);
    assert.match(await page.textContent("#whyNot"), reason, link);
  }

  await open("challenge=raft-outdated-candidate@elected&time=3600000000000", PAGES.Chinese);
  assert.match(await page.textContent("#whyNot"), /^\p{Script=Han}/u);
});

const STALE_READ = [
  "clients=all&off=9&if=partition+600000000+c1,n5",
  'if=request+1500000000+c2+{"write":{"key":"x","value":2}}',
  'if=request+2500000000+c1+{"read":{"key":"x"}}',
  "past=3000000000&time=3000000000",
].join("&");

test("a sentence describes operations in words", async () => {
  await openSystem("raft", STALE_READ);
  await page.waitForSelector("#timeline li:has-text('no order of operations')");
  for (const part of ["#timeline", "#invariants"]) {
    const text = await page.textContent(part);
    assert.match(text, /c1's read of x \(which returns 1\).*c2's write of x=2/);
    assert.doesNotMatch(text, /`|->/);
  }
});

test("on a laptop, Raft's diagram is in sight with labels of at least 9 pixels", async () => {
  const sevenServers = "servers=7&if=crash+700000001+n5&past=1500000000&time=1500000000";
  for (const story of [sevenServers, STALE_READ]) {
    await openSystem("raft", story);
    const { labelSize, overflow } = await page.locator("#timeline img").evaluate(async (image) => {
      await image.decode();
      const sizes = [...decodeURIComponent(image.src).matchAll(/font-size="([\d.]+)"/g)];
      const smallest = Math.min(...sizes.map(([, size]) => Number(size)));
      return {
        labelSize: (smallest * image.height) / image.naturalHeight,
        overflow: image.height - image.parentElement.clientHeight,
      };
    });
    assert(labelSize >= 9, `${story}: ${labelSize}`);
    assert(overflow <= 0, `${story}: ${overflow}`);
  }
});

test("the timeline has its sentences in sight, and follows the theme", async () => {
  await openSystem("raft", ISOLATED_FOLLOWER);
  const sentences = await page.locator("#timeline ol").boundingBox();
  const timeline = await page.locator("#timeline").boundingBox();
  assert(sentences.y + sentences.height <= timeline.y + timeline.height);

  const { x, y } = await page.locator("#timeline img").boundingBox();
  const corner = { clip: { x: x + 5, y: y + 5, width: 2, height: 2 } };
  const margin = { clip: { x: 0, y: 0, width: 2, height: 2 } };
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await page.screenshot(corner), await page.screenshot(margin), colorScheme);
  }
});

test("a dead cluster from a file says that it serves no client", async () => {
  const steps = ["n1", "n2", "n3"].map((crash) => ({ at: "2s", do: { crash } }));
  const scenario = JSON.stringify({ protocol: "raft", nodes: 3, duration: "4s", steps });
  await open(`${new URLSearchParams({ scenario })}&time=3000000000`, PAGES.English);
  await page.waitForSelector("#service .unserved:has-text('are down')");

  const protocols = SYSTEMS.map(({ protocol }) => protocol);
  assert.deepEqual(await page.evaluate(() => PROBED_PROTOCOLS), protocols);
});

test("buttons step through the main events, and heal a cut of one direction", async () => {
  await openSystem("raft", "time=399000000");
  for (const id of ["#stepForward", "#stepForward", "#stepBack"]) await page.click(id);
  assert.match(await page.textContent("#headline"), /c1 sends a request/);

  for (const heal of [() => page.click("#healAll"), () => act("n2", "heal", "n1")]) {
    await act("n1", "cutOneWay", "n2");
    assert.equal(await page.locator("#cluster .one-way").count(), 1);
    await heal();
    await settled();
    assert(await page.isHidden("#healAll"));
  }
});

test("with versions from clocks, a clock that is ahead hides a later write", async () => {
  for (const isShifted of [false, true]) {
    await openSystem("quorum", "versions=clock&time=0");
    if (isShifted) await act("c1", "shift", "+10s");
    await seek(100);
    await act("c2", "request", "write");
    await seek(200);
    await act("c2", "request", "read");
    await seek(300);
    assert.match(await page.textContent("#news [data-kind=ok]"), isShifted ? /1\.$/ : /2\.$/);
  }
});

test("a client of Redis Cluster moves a slot", async () => {
  await openSystem("redis-cluster", "time=2500000000");
  await act("c1", "admin", "slot");
  await page.selectOption("dialog [name=to]", "n2");
  await page.click("#submit");
  await settled();
  await seek(3500);
  assert.match(await page.textContent("#nodes tr:has([data-name=n2])"), /16287/);
});

test("an old link that is still opening doesn't replace a later link", async () => {
  await openSystem("quorum", "time=0");
  const [wasPending, link] = await page.evaluate(async () => {
    const old = lab.open(new URLSearchParams({ scenario: lab.experiment.origin.scenario }));
    const wasPending = Boolean(lab.pending);
    await Promise.all([old, lab.open(new URLSearchParams("system=raft&time=0"))]);
    return [wasPending, lab.experiment.origin.link];
  });
  assert.match(link, /system=raft/);
  assert(wasPending);
});

test("the error of a replaced link doesn't show in the later one", async () => {
  await openSystem("quorum", "time=0");
  await page.evaluate(() =>
    Promise.all(["scenario={}&defaults=0.2", "system=raft&time=0"].map((link) => lab.open(new URLSearchParams(link)))));
  assert.match(await page.evaluate(() => lab.link()), /system=raft/);
  assert.equal(await page.locator("dialog[open]").count(), 0);
});

for (const [language, file] of Object.entries(PAGES)) {
  test(`in ${language}, a pause by the scenario is shown and can be ended`, async () => {
    const steps = [{ at: "5ms", lasts: "500ms", do: { pause: { nodes: ["n1", "n2"] } } }];
    await openScenario({ steps }, "time=10000000", file);
    assert.equal(await page.locator(".token.paused, tr.paused").count(), 4);
    await act("n1", "resume");
    await act("n2", "crash");
    assert.equal(await page.locator("#lab .paused").count(), 0);
  });

  test(`in ${language}, each system serves a write and shows a crash`, async () => {
    for (const { protocol, writes } of SYSTEMS) {
      await openSystem(protocol, `time=${(writes + 500) * 1e6}`, file);
      const reply = await page.textContent("#news [data-kind=ok]");
      assert.equal(/\p{Script=Han}/u.test(reply), language === "Chinese", protocol);
      await act(await page.textContent("#nodes button"), "crash");
      assert.equal(await page.locator("#nodes tr.down").count(), 1, protocol);
      assert.equal(await page.locator("#verdict.broken").count(), 0, protocol);
    }
  });
}

test("a player opens it at its moment, also from an old link, and the run goes on", async () => {
  const [file] = partitura("raft-fault-budget", "--out", "single").match(/\S+report\.html/);
  await page.goto(`file://${folder}/${file}#time=60000000`);
  await page.click("#whatIf");
  await act("n1", "crash");
  await page.waitForSelector("#service[aria-busy=false] li");
  assert.match(await page.textContent("#remark"), /election 150–300 ms/);
  await page.evaluate(axe.source);
  for (const isBusy of [true, false]) {
    await page.$eval("#service", (list, isBusy) => (list.ariaBusy = `${isBusy}`), isBusy);
    assert.deepEqual(await page.evaluate(accessibilityDefects), []);
  }
  await page.click("#settingsDrawer summary");
await page.check("#skips");
  await settled();
  const played = await digest();
  await page.click("#toLesson");
  assert.equal(await page.evaluate(() => player.time), 60e6);
  await open("step=2&if=crash+60000001+n1", file);
  assert.deepEqual(await kinds(), ["crash"]);
  assert(await page.evaluate(() => player.position.index === 2 && lab.time === player.time));
  await open("step=3&run=1&if=crash+60000001+n1&skip=1", file);
  assert.equal(await digest(), played);
  const end = await page.evaluate(() => lab.experiment.run.data.end);
  await seek(end / 1e6);
  assert.match(await page.textContent("#news"), /n[2-5] .*leader/);
  await page.click("#running");
  await page.waitForFunction((end) => lab.time > end, end);
});

test("on a phone and in Chinese, taps add a request and a partition while it runs", async () => {
  await page.setViewportSize(PHONE);
  await open("system=quorum", "lab/zh/laboratory.html");
  const { x, y, width, height } = await page.locator("#cluster [data-name=c2]").boundingBox();
  await page.tap("#running");
  for (const form of ["#request", "#partition"]) {
    await page.touchscreen.tap(x + width / 2, y + height / 2);
    await page.tap(form);
    await page.tap("#submit");
    await settled();
  }
  assert.deepEqual(await kinds(), ["request", "partition"]);
  for (const part of ["#news", "#verdict", "#rules li"]) assert.match(await page.textContent(part), /\p{Script=Han}/u);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
});

test("a participant can vote no, and only a replica can take over", async () => {
  await openSystem("two-phase-commit", "time=0");
  await act("p2", "admin", "Vote no");
  await seek(500);
  assert.match(await page.textContent("#news"), /p2 votes no/);

  await openSystem("redis-cluster", "time=0");
  await seek(2500);
  for (const [node, count] of [["n1", 0], ["n4", 1]]) {
    await page.press(`#nodes [data-name=${node}]`, "Enter");
    const moves = page.locator("dialog[open] button", { hasText: "Take over" });
    assert.equal(await moves.count(), count);
    await page.keyboard.press("Escape");
  }
});

test("the rule on versions follows its setting, and says what it costs", async () => {
  await openSystem("quorum", "versions=clock");
  assert.equal(await page.isChecked("#rule-5"), false);
  await openSystem("quorum", "write_quorum=1");
  assert.match(await page.innerText("body"), /needs the versions of 5 replicas/);
});

test("a link is either whole or reported as damaged", async () => {
  await open("system=raft&seed=3&if=crash+900000000+n2&time=1500000000", PAGES.English);
  const [link, whole] = [await page.evaluate(() => lab.link()), await digest()];
  const refusal = async (hash) => {
    await page.evaluate((hash) => lab.open(new URLSearchParams(hash)), hash);
    return page.evaluate(() => !lab.experiment && lab.notice.textContent);
  };

  for (let length = 1; length < link.length; length++)
    assert.match(await refusal(link.slice(0, length)), /incomplete/, link.slice(0, length));
  for (const damaged of [`${link})`, link.replaceAll("&", "&amp;"), "system=raft&amp;seed=2"])
    assert.match(await refusal(damaged), /incomplete/);
  assert.match(await refusal("system=redis-sen"), /redis-sen/);
  assert.match(await refusal("challenge=none"), /none/);
  assert.match(await refusal("system=raft&seed=2.5"), /whole number/);

  assert.equal(await refusal(link), false);
  assert.equal(await digest(), whole);
});

test("isolating a second node keeps the first one isolated", async () => {
  await open("system=raft&seed=1&if=partition+900000000+n2&time=1000000000", PAGES.English);
  await act("n3", "partition", "Isolate");

  const moves = await page.evaluate(() => lab.experiment.changes.faults.map(({ values }) => values[0]));
  assert.deepEqual(moves, ["n2", "n2;n3"]);
});
