// The engine that ships with the program. `.ci/engine` builds it, and writes `engine-digests.txt`.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";

const scenarios = new URL("../../../scenarios/", import.meta.url);
const read = (file, encoding = "utf8") => readFileSync(new URL(file, scenarios), encoding);
const script = `${read("../reports/web/engine.js")} return { askEngine, compileEngine };`;
const { askEngine, compileEngine } = new Function(script)();
const engine = await compileEngine(gunzipSync(read("engine.wasm.gz", null)));
// The number of scenarios that `record.py` keeps of a release.
const RELEASED_SCENARIOS = 19;

test("the engine has the digests that it was built with", () => {
  // The engine is built only for a release. The catalog changes in between, and the files of releases do not.
  const folders = ["catalog", "tests/testdata/releases"];
  const files = folders.flatMap((folder) => readdirSync(new URL(folder, scenarios), { recursive: true }).map((file) => `${folder}/${file}`));
  const lines = read("engine-digests.txt").trim().split("\n").filter((line) => !line.startsWith("#"));
  let checked = 0;
  for (const line of lines) {
    const [name, system, seed, digest, checksum] = line.split(" ");
    const texts = files.filter((file) => file.endsWith(`/${name}.json`)).map((file) => read(file));
    const text = texts.find((version) => createHash("sha256").update(version).digest("hex").startsWith(checksum));
    // A scenario that has been edited or removed since is another run.
    if (!text) continue;
    const scenario = JSON.stringify({ ...JSON.parse(text), seed: Number(seed) });
    assert.deepEqual(askEngine(engine, { digest: { scenario, system } }), { digest }, line);
    checked += 1;
  }
  assert(checked >= RELEASED_SCENARIOS, `only ${checked} runs are compared; record the release of the engine`);
});

test("invalid input is answered with an error", () => {
  assert.match(askEngine(engine, { other: {} }).error, /unknown variant/);
  assert(askEngine(engine, { futures: { scenario: "{", title: "", steps: [] } }).error);
});
