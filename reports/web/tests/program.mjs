// Runs the program that `PARTITURA` names, in a temporary directory.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const folder = mkdtempSync(join(tmpdir(), "partitura-"));
process.on("exit", () => rmSync(folder, { recursive: true }));

/** Returns the output. An expectation that is not met is no error. */
export function partitura(...words) {
  const options = { cwd: folder, encoding: "utf8", maxBuffer: Infinity };
  const { status, stdout, stderr } = spawnSync(process.env.PARTITURA, words, options);
  assert(status === 0 || status === 1, stderr);
  return stdout;
}
