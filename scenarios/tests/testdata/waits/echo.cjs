// An echo server. Its argument names one of the styles at the end.
const assert = require("node:assert");
const { AsyncLocalStorage } = require("node:async_hooks");
const { spawn } = require("node:child_process");
const { readSync } = require("node:fs");
const { createInterface } = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { Worker } = require("node:worker_threads");

function serve(beforeReply) {
  createInterface({ input: process.stdin }).on("line", async (line) => {
    const { src, dest, body } = JSON.parse(line);
    await beforeReply?.();
    const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo };
    console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
  });
}

const storage = new AsyncLocalStorage();

async function checkClocks() {
  assert(Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 2);
  storage.run(7, () => setTimeout(() => assert.equal(storage.getStore(), 7), 1));
  for (const clock of [Date.now, () => performance.now(), () => 1000 * process.uptime()]) {
    const start = clock();
    await sleep(3);
    assert(clock() - start > 3);
  }
}

function overfillPipes() {
  const spaces = " ".repeat(200_000);
  process.stderr.write(spaces);
  process.stdout.write(spaces);
}

const styles = {
  clocks: () => serve(checkClocks),
  large: () => serve(overfillPipes),
  launch: () => spawn(process.execPath, [__filename, "clocks"], { stdio: "inherit" }),
  launch_late: () => setTimeout(styles.launch, 10),
  direct: () => readSync(0, Buffer.alloc(1)),
  worker: () => serve(() => new Worker("setInterval(() => {}, 1000)", { eval: true })),
};
styles[process.argv[2]]();
