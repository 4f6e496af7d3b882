// Timers on Partitura's service `sim-clock`, for a node with any message loop:
//
//   const clock = require("./simclock.js")((dest, body) => send(dest, body));
//   lines.on("line", (line) => clock.receive(JSON.parse(line)) || handle(JSON.parse(line)));
//   await clock.sleep(100);  // after `init`

module.exports = function simClock(send) {
  const pending = new Map();
  let lastId = 0;
  const call = (body) =>
    new Promise((resolve) => {
      pending.set(++lastId, resolve);
      send("sim-clock", { ...body, msg_id: lastId });
    });
  const sleep = (ms) => call({ type: "sleep", ms: Math.ceil(ms) });
  return {
    sleep,
    /** Resolves to the time of this node in milliseconds. */
    now: async () => (await call({ type: "now" })).ms,
    /** Replaces `setInterval`. */
    async every(ms, callback) {
      for (;;) {
        await sleep(ms);
        callback();
      }
    },
    /** Returns true if the message is a reply of the clock. */
    receive({ src, body }) {
      if (src !== "sim-clock") return false;
      pending.get(body.in_reply_to)?.(body);
      pending.delete(body.in_reply_to);
      return true;
    },
  };
};
