// The engine that ships with the program. If it is out of date, `.ci/engine` builds it.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";

const scenarios = new URL("../../../scenarios/", import.meta.url);
const read = (file, encoding = "utf8") => readFileSync(new URL(file, scenarios), encoding);
const script = `${read("../reports/web/engine.js")} return { askEngine, compileEngine };`;
const { askEngine, compileEngine } = new Function(script)();
const engine = await compileEngine(gunzipSync(read("engine.wasm.gz", null)));

test("the engine has the golden digest of every scenario", () => {
  const files = readdirSync(new URL("catalog", scenarios), { recursive: true });
  const lines = read("tests/golden-digests.txt").trim().split("\n");
  for (const line of lines.filter((line) => !line.includes("@"))) {
    const [name, system, seed, digest] = line.split(" ");
    const file = JSON.parse(read(`catalog/${files.find((file) => file.endsWith(`/${name}.json`))}`));
    const scenario = JSON.stringify({ ...file, seed: Number(seed) });
    const answer = askEngine(engine, { digest: { scenario, system } });
    assert.deepEqual(answer, { digest }, `${line}: ${JSON.stringify(answer)}; run .ci/engine`);
  }
});

test("invalid input is answered with an error", () => {
  assert.match(askEngine(engine, { other: {} }).error, /unknown variant/);
  assert(askEngine(engine, { futures: { scenario: "{", title: "", steps: [] } }).error);
});
