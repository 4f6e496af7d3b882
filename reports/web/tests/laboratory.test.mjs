// The laboratory: as a page of a site, and as "What if?" of a single player.

import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { accessibilityDefects } from "./measure.mjs";
import { folder, partitura } from "./program.mjs";

const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 800 };

partitura("gallery", "lab", "--family", "quorum", "--both-languages");

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
const page = await browser.newPage({ viewport: LAPTOP, hasTouch: true, reducedMotion: "reduce" });
page.setDefaultTimeout(15_000);
const errors = [];
page.on("pageerror", (error) => errors.push(error.stack));
page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

const settled = () => page.waitForFunction(() => lab?.experiment && !lab.pending);
const seek = (millis) => page.evaluate((millis) => lab.seek(millis * 1e6), millis);
const digest = () => page.evaluate(() => lab.experiment.run.data.digest);
const kinds = () => page.evaluate(() => lab.experiment.changes.faults.map(({ kind }) => kind));

async function open(hash, file = "lab/laboratory.html") {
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

test("it opens running, with at most 12 controls, and fits a laptop", async () => {
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await open("system=quorum");
  await page.waitForSelector("#cluster .packet");
  await page.click("#running");
  await page.emulateMedia({ reducedMotion: "reduce" });
  assert((await page.locator("#lab :is(button, select, input):not(#rules *, #nodes *)").count()) <= 12);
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
  await page.waitForFunction(() => document.querySelector("dialog img")?.naturalWidth);
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("[download$=json]")]);
  await download.saveAs(`${folder}/what-if.json`);
  assert.match(partitura("what-if.json", "--no-files"), new RegExp(played));
  await page.reload();
  await settled();
  assert.equal(await digest(), played);
  await seek(5);
  await act("n2", "crash");
  assert.deepEqual(await kinds(), ["crash"]);
});

test("without a rule, a reader violates a guarantee", async () => {
  await open("system=quorum");
  await page.click("#rule-1");
  await page.waitForSelector("#rules .off a[href*='no-overlap']");
  for (const name of ["n3", "n4", "n5"]) await act("c1", "cut", name);
  await seek(100);
  for (const name of ["n1", "n2"]) await act(name, "crash");
  await act("c2", "request", "read");
  assert.equal(await page.textContent("#verdict"), "No guarantee is violated");
  await seek(1100);
  assert.match(await page.textContent("#verdict"), /^Guarantees violated/);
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

test("a player opens it at its moment, also from an old link, and the run goes on", async () => {
  const [file] = partitura("raft-fault-budget", "--out", "single").match(/\S+report\.html/);
  await page.goto(`file://${folder}/${file}#time=60000000`);
  await page.click("#whatIf");
  await act("n1", "crash");
  assert.match(await page.textContent("#remark"), /election 150–300 ms/);
  await page.evaluate(axe.source);
  assert.deepEqual(await page.evaluate(accessibilityDefects), []);
  await page.check("#skips");
  await settled();
  const played = await digest();
  await page.click("#toLesson");
  assert.equal(await page.evaluate(() => player.time), 60e6);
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
