// What a course needs of the player: questions and aligned logs.

import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { accessibilityDefects, textDefects } from "./measure.mjs";
import { folder, partitura } from "./program.mjs";

const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 800 };

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
const page = await browser.newPage({ viewport: LAPTOP, reducedMotion: "reduce" });
const errors = [];
page.on("pageerror", (error) => errors.push(error.stack));
page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

const assertNone = async (measure) => assert.deepEqual(await page.evaluate(measure), []);
const press = (key) => page.keyboard.press(key);

let runs = 0;
/** Returns the data of the run. */
async function openPlayer(words, viewport = LAPTOP) {
  const [file] = partitura(...words.split(" "), "--out", `run-${runs++}`).match(/\S+report\.html/);
  await page.setViewportSize(viewport);
  await page.goto(`file://${folder}/${file}`);
  await page.waitForSelector("#sentence");
  return page.evaluate(() => player.run.data);
}

/** Loads the current page anew, as a link from elsewhere does. */
async function follow(hash) {
  const [file] = page.url().split("#");
  await page.goto("about:blank");
  await page.goto(`${file}#${hash}`);
  await page.waitForSelector("#ask:visible, #sentence:visible");
}

async function answerRightly({ answer, choices }) {
  if (choices.length) return page.locator(".choice").nth(choices.indexOf(answer)).click();
  await page.fill("#number", answer);
  await press("Enter");
}

/** All texts and attributes of the page, also the hidden ones. */
const allTexts = () => page.evaluate(() => [...document.querySelectorAll("title, header, main")]
  .flatMap((part) => [part, ...part.querySelectorAll("[aria-label], [title]")])
  .flatMap((element) => [element.textContent, element.ariaLabel, element.title]).join("\n"));

test("while a question is open, no text, key or frame shows what follows", async () => {
  const { title, lesson, command, story, questions: [{ event, ask, because }] } = await openPlayer("split-brain");
  await page.addInitScript(() => {
    window.headings = new Set();
    const look = () => {
      if (document.querySelector("h1")) headings.add(document.querySelector("h1").textContent);
      requestAnimationFrame(look);
    };
    look();
  });
  await follow("question=1");
  assert.equal(await page.textContent("#ask"), ask);
  assert.equal(await page.evaluate(() => player.position.event), event - 1);
  const told = story.filter((step) => step.event < event).map(({ text }) => text);
  assert.deepEqual(await page.locator("#question li").allTextContents(), told);
  await assertNone(textDefects);
  await page.evaluate(axe.source);
  await assertNone(accessibilityDefects);

  const secrets = [title, lesson, command, because, ...story.slice(told.length).map(({ text }) => text)];
  await page.focus("#ask");
  for (const key of ["0", "f", "p", "w", "v", "r", "9", "n", "End", ".", "ArrowRight", "c", "ArrowRight"]) {
    await press(key);
    const texts = await allTexts();
    assert.deepEqual(secrets.filter((secret) => secret && texts.includes(secret)), [], key);
    assert(await page.evaluate((event) => player.position.event < event, event), key);
  }
  assert.equal(await page.locator(".future, .stage .timer, .stage [aria-label]:not(svg), body.overview").count(), 0);
  assert.doesNotMatch(await page.textContent(".stage"), /timed out|✓|heal|steps down/);
  assert(!(await page.evaluate((title) => headings.has(title), title)));

  await page.click("#leave");
  assert.equal(await page.title(), title);
  assert.equal(await page.textContent("#sentence"), lesson);
  await page.goBack();
  await page.waitForSelector("#ask");
});

test("an address from the history is kept until the browser announces it", async () => {
  await openPlayer("split-brain");
  const hash = await page.evaluate(async () => {
    player.dispatchEvent(new Event("move"));
    // Like "Back" on a busy machine, this changes the address without `hashchange`.
    history.replaceState(null, "", "#question=1");
    // Timers fire in order, so this one follows that of the player.
    await new Promise((resolve) => setTimeout(resolve, 200));
    return location.hash;
  });
  assert.equal(hash, "#question=1");
});

test("a message in flight at the stop has no fate", async () => {
  await openPlayer("split-brain");
  await assertNone(() => player.run.messages.filter(({ sent, end }) => sent < end).slice(0, 60).filter(({ id, sent }) => {
    const { end, isLost } = new Run(dataUntil(player.run, sent)).messageWithId(id);
    return isLost || end < Infinity;
  }));
});

test("each answer plays the decisive event, and leads to the next question or the whole run", async () => {
  const { title, questions } = await openPlayer("raft-elect", PHONE);
  await press("q");
  for (const [index, question] of questions.entries()) {
    await page.waitForURL(new RegExp(`#question=${index + 1}`));
    await assertNone(textDefects);
    await answerRightly(question);
    assert.match(await page.innerText("#result.right:focus"), /right/);
    assert((await page.textContent("#result")).includes(question.because ?? question.answer));
    assert.equal(await page.evaluate(() => player.position.event), question.event);
    await assertNone(textDefects);
    await press("Tab");
    await press("Enter");
  }
  assert.equal(await page.textContent("h1"), title);
  assert(await page.isHidden("#question"));
});

test("a number may have spaces and full-width digits, and typing it moves nothing", async () => {
  const { questions } = await openPlayer("quorum-nwr-basic");
  const index = questions.findIndex(({ choices }) => !choices.length);
  const { answer, event } = questions[index];
  await follow(`question=${index + 1}`);
  await page.keyboard.type("1 n.");
  await press("Enter");
  assert.equal(await page.evaluate(() => player.position.event), event - 1);
  assert.equal(await page.locator("#result, body.live").count(), 0);
  const fullWidth = answer.replace(/\d/g, (digit) => String.fromCharCode(0xff10 + Number(digit)));
  for (const [text, look] of [[` ${fullWidth}\u3000`, "right"], [`${Number(answer) + 1}`, "wrong"]]) {
    await page.fill("#number", text);
    await press("Enter");
    assert((await page.textContent(`#result.${look}`)).includes(answer));
    await page.reload();
  }
});

test("the logs of Figure 7 are complete and aligned, also beside the network", async () => {
  await openPlayer("raft-figure7-repair");
  for (const key of ["2", "n"]) {
    await press(key);
    const logs = await page.$$eval(".log", (logs) => logs.map((log) =>
      [...log.querySelectorAll(".box")].map((box) => `${box.firstChild.textContent} at ${box.getBoundingClientRect().x}`)));
    const [longest] = logs.toSorted((one, other) => other.length - one.length);
    assert(longest.length >= 11);
    for (const log of logs) assert.deepEqual(log, longest.slice(0, log.length));
    await assertNone(textDefects);
  }
});

test("walls divide the network during a partition", async () => {
  await openPlayer("split-brain");
  await follow("step=2&network=1");
  assert.equal(await page.locator(".network .wall").count(), 2);
  await press("End");
  assert.equal(await page.locator(".network .wall").count(), 0);
});

test("on a phone, the opening picture says that it has more steps", async () => {
  await openPlayer("split-brain", PHONE);
  assert.match(await page.innerText(".further"), /^\d of \d+ steps/);
  await page.click(".further");
  assert(await page.$eval(".stage", (stage) => stage.scrollLeft > 0));
});
