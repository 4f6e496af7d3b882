// Like main.go, with the timers and promises of Node.js.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const elements = new Set();
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }));

async function gossip(name, peer) {
  await sleep(Math.random() * 20);
  await new Promise((resolve) => setTimeout(resolve, 5));
  const noise = `${randomUUID()} ${new Date().toISOString()} ${performance.now()}`;
  send(name, peer, { type: "gossip", value: [...elements], noise });
}

for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest, body } = JSON.parse(line);
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id };
  if (body.type === "init") {
    setInterval(() => body.node_ids.forEach((peer) => gossip(dest, peer)), 100);
    send(dest, src, reply);
  } else if (body.type === "add") {
    elements.add(body.element);
    send(dest, src, reply);
  } else if (body.type === "read") {
    send(dest, src, { ...reply, value: [...elements] });
  } else {
    body.value.forEach((element) => elements.add(element));
  }
}
