// Compares what other tools read from the exports in the current directory with the traces.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const { after, test } = require("node:test");
const { chromium } = require("playwright-core");

const browser = chromium.launch({ executablePath: process.env.CHROMIUM });
after(async () => (await browser).close());

async function openPerfetto(text) {
  const page = await (await browser).newPage({ serviceWorkers: "block" });
  page.setDefaultTimeout(180_000);
  await page.route("**", (route) => {
    const url = new URL(route.request().url());
    const path = process.env.PERFETTO + url.pathname.replace(/\/$/, "/index.html");
    return url.host === "localhost" && fs.existsSync(path) ? route.fulfill({ path }) : route.abort();
  });
  await page.goto("http://localhost/");
  const file = { name: "trace.json", mimeType: "application/json", buffer: Buffer.from(text) };
  await page.setInputFiles("input.trace_file", file);
  while (!(await page.evaluate(() => Boolean(window.app?.trace)))) await page.waitForTimeout(500);
  return page;
}

for (const file of fs.readdirSync(".").filter((name) => name.endsWith(".trace"))) {
  const name = file.replace(".trace", "");
  const read = (kind) => fs.readFileSync(`${name}.${kind}`, "utf8");
  const events = read("trace").trim().split("\n").map((line) => JSON.parse(line));
  const delivered = events.filter((event) => event.what === "delivered");

  test(`Perfetto has a flow for each delivery of ${name}`, { timeout: 240_000 }, async () => {
    const page = await openPerfetto(read("perfetto"));
    const query = (sql) =>
      page.evaluate(async (sql) => {
        const result = await window.app.trace.engine.query(`select json_group_array(x) as j from (${sql})`);
        return JSON.parse(result.firstRow({ j: "str" }).j);
      }, sql);
    assert.deepEqual(await query("select name as x from stats where severity != 'info' and value > 0"), []);
    const nanos = await query(`select b.ts as x from flow
      join slice a on a.id = slice_out join slice b on b.id = slice_in
      where a.name like 'sends %' and b.name like 'receives %' order by b.ts`);
    assert.equal(nanos.length, delivered.length);
    delivered.forEach((event, n) => assert(Math.abs(nanos[n] - event.t_ms * 1e6) < 1000));
    await page.close();
  });

  test(`Mermaid draws each arrow of ${name}`, async () => {
    const page = await (await browser).newPage();
    await page.addScriptTag({ path: require.resolve("mermaid/dist/mermaid.min.js") });
    await page.evaluate(async (text) => {
      document.body.innerHTML = (await mermaid.render("diagram", text)).svg;
    }, read("mermaid"));
    const arrows = read("mermaid").match(/^ +P\d+ -/gm).length;
    assert.equal(await page.locator(".messageLine0, .messageLine1").count(), arrows);
    await page.close();
  });

  test(`the vector clocks of ${name} follow its messages`, () => {
    const [pattern, delimiter, ...lines] = read("shiviz").trimEnd().split("\n");
    assert.equal(delimiter, "");
    const [clocks, times] = [{}, []];
    for (const line of lines) {
      const { ms, host, clock, event } = line.match(`^${pattern}$`).groups;
      const [own, actual] = [(clocks[host] ??= []), JSON.parse(clock)];
      const expected = { ...own.at(-1), [host]: own.length + 1 };
      const sender = event.match(/^receives .* from (\S+)$/)?.[1];
      const sources = host === "(network)" ? Object.keys(actual) : [sender ?? host];
      for (const source of sources.filter((source) => source !== host)) {
        for (const [other, n] of Object.entries(clocks[source][actual[source] - 1])) {
          expected[other] = Math.max(expected[other] ?? 0, n);
        }
      }
      assert.deepEqual(actual, expected, line);
      own.push(actual);
      if (sender) times.push(Number(ms));
    }
    assert.deepEqual(times, delivered.map((event) => event.t_ms));
  });
}
