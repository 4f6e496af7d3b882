// The model of a run, without a browser.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { folder, partitura } from "./program.mjs";

const read = (file) => readFileSync(new URL(`../${file}`, import.meta.url), "utf8");
const { readRuns, WORDS, CHANGES, interpolate, readPosition, writePosition } = new Function(
  `${read("words.js")}${read("run.js")}
  return { readRuns, WORDS, CHANGES, interpolate, readPosition, writePosition };`,
)();
const messageFields = new Function(`${read("fields.js")} return messageFields;`)();
const { readFaults, writeFaults, writeOperation } = new Function(
  `${read("faults.js")} return { readFaults, writeFaults, writeOperation };`,
)();

const exported = (kind, words) => partitura(...words, "--no-files", "--export", `${kind}=-`);
const runOf = async (page) => (await readRuns(page.match(/zlib">([^<]*)/)[1]))[0];
const splitBrain = await runOf(exported("html", ["split-brain"]));
const election = splitBrain.data.story.find(({ text }) => /becomes leader/.test(text)).event;

test("every kind of part has a sentence or changes the state", () => {
  const kinds = [...read("../src/player/parts.rs").matchAll(/part!\("(\w+)"/g)];
  assert(kinds.length > 20);
  for (const [, kind] of kinds) assert(kind in WORDS.parts || kind in CHANGES, kind);
});

test("interpolation is linear between knots and constant outside", () => {
  const xs = [0, 15, 20, 60, 999].map((time) => interpolate([10, 20, 100], [0, 50, 60], time));
  assert.deepEqual(xs, [0, 25, 50, 55, 60]);
});

test("the state changes with the event, not before", () => {
  const leaders = (event) =>
    Object.values(splitBrain.stateAfter(event).nodes).filter(({ role }) => role === "leader");
  assert.deepEqual([leaders(election - 1).length, leaders(election).length], [1, 2]);
  const entry = (event) => splitBrain.stateAfter(event).nodes.n1.cells.get("3");
  assert.deepEqual(entry(election), ["x=2", "1", "open"]);
  assert.deepEqual(entry(splitBrain.last), ["no-op", "2", "settled"]);
});

test("the causes of an election lead back to the timeout", () => {
  const [vote] = splitBrain.causes[election];
  assert.match(splitBrain.summary(vote), /receives RequestVote/);
  assert.match(splitBrain.summary(splitBrain.causes[vote][0]), /election timer/);
});

test("links keep a position, and invalid ones give the nearest", () => {
  const open = (query) => readPosition(new URLSearchParams(query), [splitBrain]);
  for (const query of ["step=4", "event=17", "event=17&causes=1", "time=123456"]) {
    assert.equal(`${writePosition(open(query))}`, query);
  }
  assert.equal(`${writePosition(open("event=1e9&run=7&violation=2"))}`, `event=${splitBrain.last}`);
  assert.equal(`${writePosition(open("step=x"))}`, "step=0");
});

test("links keep a request with spaces, and leave out one that is no operation", () => {
  const faults = [{ kind: "request", at: 5, values: ["c1", writeOperation({ custom: "delete x" })] }];
  const link = `${writeFaults(faults)}&if=request+6+c1+{&if=request+7+c1+null&if=request+8+c1+{}`;
  assert.deepEqual(readFaults(new URLSearchParams(link)), faults);
});

test("a timer runs until the event in which it fires", () => {
  const [timeout] = splitBrain.causes[splitBrain.causes[election][0]];
  const due = (event) => splitBrain.timersAfter(event)
    .find(({ node, name }) => node === splitBrain.nodeOf(timeout) && name === "election").due;
  assert(Math.abs(due(timeout - 1) - splitBrain.times[timeout]) <= 2e3);
  assert(due(timeout) >= splitBrain.times[timeout] + 149e6);
});

test("fields are read from nested, quoted and cut texts", () => {
  const text = 'Peer(Append { to: Some(NodeId(1)), why: "a, {b", log: [E { t: 1, v: [] }, E { t: 2, v…';
  const { name, fields } = messageFields(text, ["c1", "n1"]);
  assert.equal(name, "Peer · Append");
  assert.deepEqual(fields.map(({ name, lines }) => [name, ...lines]),
    [["to", "n1"], ["why", '"a, {b"'], ["log", "E{t: 1, v: []}", "E{t: 2, v…}"]]);
});

test("a long run keeps 20,000 events in under 3 MB, and its state across gaps", async () => {
  const write = { client: { client: "c2", operation: { write: { key: "x", value: 9 } } } };
  const steps = JSON.stringify([{ at: "115s", do: write }]);
  const words = ["split-brain", "--set", "duration=130s", "--set", `steps=${steps}`];
  const single = partitura(...words, "--out", "long", "--export", "html=-");
  assert(single.includes("var ENGINE = "), "an export needs no other file");
  const page = readFileSync(`${folder}/long/raft/report.html`, "utf8");
  const run = await runOf(page);
  assert(page.length < 3e6 && run.last > 19_900);
  assert(run.parts.some(([part]) => part?.kind === "omitted"));
  assert.deepEqual(run.stateAfter(run.last).nodes.n1.cells.get("2"), ["x=9", "1", "settled"]);
  assert(run.inFlight(run.last).length <= 4);
});
