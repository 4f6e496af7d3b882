// Figures, player and gallery in the Chromium that `CHROMIUM` names, light and dark, in English
// and in Chinese.

import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { after, afterEach, test } from "node:test";
import { deflateSync, inflateSync } from "node:zlib";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { accessibilityDefects, labelDefects, textDefects } from "./measure.mjs";
import { folder, partitura } from "./program.mjs";

const GROUNDS = { light: "rgb(255, 255, 255)", dark: "rgb(13, 17, 23)" };
const WINDOW = { width: 1440, height: 900 };
const PHONE = { width: 375, height: 700 };
const reports = new URL("../../", import.meta.url);

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
const page = await browser.newPage({ viewport: WINDOW, reducedMotion: "reduce" });
const errors = [];
function watch(page) {
  page.on("pageerror", (error) => errors.push(error.stack));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("request", (request) => /^(file|data|blob):/.test(request.url()) || errors.push(request.url()));
}
watch(page);
afterEach(() => assert.deepEqual(errors.splice(0), []));
after(() => browser.close());

const assertNone = async (...call) => assert.deepEqual(await page.evaluate(...call), []);
const sentence = () => page.textContent("#sentence");
const press = (key) => page.keyboard.press(key);
const color = (selector, property) =>
  page.$eval(selector, (element, property) => getComputedStyle(element)[property], property);

let runs = 0;
async function openPlayer(...words) {
  const [file] = partitura(...words, "--out", `run-${runs++}`).match(/\S+report\.html/);
  await page.goto(`file://${folder}/${file}`);
  await page.waitForSelector("#sentence");
}

async function assertAccessible() {
  await page.evaluate(axe.source);
  for (const [colorScheme, ground] of Object.entries(GROUNDS)) {
    await page.emulateMedia({ colorScheme });
    assert.equal(await color("body", "backgroundColor"), ground);
    await assertNone(accessibilityDefects);
  }
}

/** Walks through the story by keyboard and measures each step. */
async function assertStory() {
  const story = await page.evaluate(() => player.run.data.story);
  assert(story.length > 1);
  await press("0");
  for (const { text } of story) {
    await press("ArrowRight");
    assert.equal(await sentence(), text);
    await assertNone(textDefects);
  }
}

test("the measurement finds overlapping and clipped text", async () => {
  await page.setContent('<svg><text y="20">ab</text><text y="22">cd</text><text>ef</text></svg>');
  assert.deepEqual(await page.evaluate(textDefects), ["overlap: cd | ab", "clipped: ef"]);
});

async function assertFigure(figure, name) {
  const source = readFileSync(new URL("src/svg/text.rs", reports), "utf8");
  const widths = source.match(/^const WIDTHS.*?^];/ms)[0].match(/\b\d+(?=,)/g).map(Number);
  await page.setContent(`<body style="overflow: auto; contain: paint">${figure}`);
  await assertNone(textDefects);
  await assertNone(labelDefects, widths);
  for (const [colorScheme, ground] of Object.entries(GROUNDS)) {
    await page.emulateMedia({ colorScheme });
    assert.equal(await color("[data-fill=bg]", "fill"), ground, name);
  }
}

test("figures fit their text and follow the color scheme", async () => {
  const files = readdirSync(new URL("gallery", reports)).filter((file) => file.endsWith(".svg"));
  for (const file of files) {
    await assertFigure(readFileSync(new URL(`gallery/${file}`, reports), "utf8"), file);
  }
});

test("the player tells the story, in wide and narrow windows", async () => {
  await openPlayer("split-brain");
  await assertStory();
  await assertAccessible();
  await press("t");
  assert.equal(await color("[data-fill=bg]", "fill"), GROUNDS.light);
  await page.setViewportSize({ width: 420, height: 800 });
  await assertNone(textDefects);
  await page.setViewportSize(WINDOW);
});

/** The visible labels of the first figure. */
const labels = () => page.evaluate(() => [...player.views[0].figure.querySelectorAll(".panel text")]
  .filter((text) => text.checkVisibility({ visibilityProperty: true })).map((text) => text.textContent));

test("the player opens on the finished picture, with its lesson and its captions", async () => {
  await openPlayer("mvcc-write-skew");
  const { lesson, story } = await page.evaluate(() => player.run.data);
  assert.equal(await sentence(), lesson);
  assert.deepEqual(await page.locator("#details li").allTextContents(), story.map(({ text }) => text));
  assert((await labels()).includes("violates isolation"));
  assert.equal(await color(".past", "clipPath"), "none");
  await assertNone(textDefects);
  await assertAccessible();
  await page.click("#details li:nth-child(2) button");
  assert.equal(await sentence(), story[1].text);
  assert(!(await labels()).includes("violates isolation"));
  assert.match(await page.textContent(".log"), /a=0/);
  assert.doesNotMatch(await page.innerHTML(".log"), /#0/);
  await press("0");
  assert((await labels()).includes("violates isolation"));
  await press("p");
  assert(!(await labels()).includes("violates isolation"));
});

test("every event is reachable by keyboard", async () => {
  await openPlayer("txn2-coordinator-crash-blocks-locks");
  await assertNone(() => player.run.times.flatMap((_, event) => {
    const isShown = player.position.event === event && !/undefined|{\d/.test(details.textContent);
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key: ".", bubbles: true }));
    return isShown ? [] : [event];
  }));
});

test("a click selects a message, and a link returns to it", async () => {
  await openPlayer("split-brain");
  await press("End");
  await page.dispatchEvent(".msg[data-state=delivered] line", "pointerdown", { buttons: 1 });
  const selected = await sentence();
  assert.match(selected, /receives/);
  await page.waitForURL(/causes/);
  await page.reload();
  assert.equal(await sentence(), selected);
  await press("ArrowLeft");
  assert.notEqual(await sentence(), selected);
  await press("ArrowRight");
  assert.equal(await sentence(), selected);
});

test("two runs share the time, and the causes of a violation are marked", async () => {
  await openPlayer("raft-figure8-indirect-commit@without-the-rule", "--preset", "poster");
  await press("v");
  assert.match(await sentence(), /^Violated/);
  assert((await page.locator(".causes line").count()) > 2);
  const [first, second] = await page.locator("caption").allTextContents();
  assert.equal(first, second);
  const frames = await page.evaluate(() =>
    player.views.map(({ panels: [{ times, xs, lanes }] }) => [times, xs, [...lanes.keys()]]));
  assert.deepEqual(frames[0], frames[1]);
  await assertAccessible();
  await press("ArrowLeft");
  assert.doesNotMatch(await sentence(), /^Violated/);
  await assertStory();
});

test("the player moves through a figure with a lens", async () => {
  await openPlayer("sen-partition-split-brain");
  assert.equal(await page.locator(".playhead").count(), 2);
  await assertStory();
});

async function crashInLaboratory() {
  for (const target of ["#whatIf", "#nodes button", "[data-action=crash]"]) await page.click(target);
  await page.waitForURL(/if=crash/);
}

const goToMillis = (millis) => page.evaluate((millis) => player.goToTime(millis * 1e6), millis);

test("it plays at the chosen speed, with timers and messages whose fields a click shows", async () => {
  await openPlayer("raft-fault-budget");
  await press("Home");
  assert((await page.locator("header :is(button, select, input):visible").count()) <= 12);
  await page.click("#more");
await page.selectOption("#speed", "20");
  const start = performance.now();
  await page.click("#play");
  await page.waitForFunction(() => player.time > 6e6);
  assert.equal(await page.textContent("#play"), "Pause");
  await page.click("#play");
  const time = await page.evaluate(() => player.time);
  assert(time <= (performance.now() - start) * 20e3, "no faster than 20 ms per second");
  await page.waitForURL(new RegExp(`time=${time}&network`));
  await goToMillis(3);
  assert.equal(await page.locator(".network .packet").count(), 4);
  assert.match(await page.textContent(".timer"), /^election timer in \d/);
  await page.locator(".network .packet").first().click();
  assert.match(await page.innerText("#card"), /from n1 to n2.*delivered at.*term\s+1/s);
  await assertAccessible();
  await press("Escape");
  await assertNone(textDefects);
  await page.selectOption("#speed", "5000");
  await page.click("#play");
  await page.waitForSelector("#play:text-is('Play')");
  assert.equal(await page.evaluate(() => player.time), 500e6);
});

test("playing begins where the figure does, unless the reader has chosen a time", async () => {
  await openPlayer("sen-failover-end-to-end");
  const begin = await page.evaluate(() => player.views[0].panels[0].times[0]);
  assert(begin > 1e9);
  const startOfPlaying = () => page.evaluate(() => (playback.play(), playback.pause(), player.time));
  assert.equal(await startOfPlaying(), begin);
  await press("Home");
  assert.equal(await startOfPlaying(), 0);
  await goToMillis(1e6);
  assert.equal(await startOfPlaying(), begin);
});

test("from the first event, the automatic speed reaches the figure within a second", async () => {
  await openPlayer("vrrp-failover-timing");
  await press("Home");
  assert(await page.evaluate(() => {
    for (let frame = 0; frame < 11; frame++) playback.advance(0.1);
    return player.views[0].panels[0].contains(player.time);
  }));
});

/** Opens the current page once more, on a touch screen. */
async function openOnPhone(context) {
  const phone = await browser.newPage({ viewport: PHONE, hasTouch: true, reducedMotion: "reduce" });
  context.after(() => phone.close());
  watch(phone);
  await phone.goto(page.url());
  await phone.waitForSelector("#sentence");
  return phone;
}

test("keys are explained only where there is a keyboard", async (context) => {
  await openPlayer("raft-fault-budget");
  assert.match(await page.innerText("#status"), /←/);
  const phone = await openOnPhone(context);
  assert.doesNotMatch(await phone.innerText("#status"), /←/);
  await phone.setViewportSize(WINDOW);
  assert.doesNotMatch(await phone.innerText("#status"), /←/);
});

test("on a phone the figure is readable, follows the playhead and scrolls by touch", async (context) => {
  await openPlayer("raft-fault-budget");
  const phone = await openOnPhone(context);
  assert((await phone.evaluate(() => player.views[0].figure.getScreenCTM().a)) > 0.89);
  const logs = await phone.locator(".states").boundingBox();
  assert(logs.y < PHONE.height / 2, "the logs are in sight");
  await phone.tap("#more");
await phone.tap("#steps :last-child");
  for (const selector of [".now", ".pinned[data-name=n1]"]) {
    const { x } = await phone.locator(selector).boundingBox();
    assert(0 <= x && x < PHONE.width, selector);
  }
  assert.deepEqual(await phone.evaluate(textDefects), []);
  const where = () => phone.evaluate(() => [player.time, player.views[0].stage.scrollLeft]);
  const [time, scrolled] = await where();
  // The steps are below the logs, so the tap has scrolled the page.
  await phone.evaluate(() => scrollTo(0, 0));
  const y = (await phone.locator(".stage").boundingBox()).y + 12;
  const screen = await phone.context().newCDPSession(phone);
  for (const [type, x] of [["touchStart", 60], ["touchMove", 120], ["touchMove", 180], ["touchEnd"]]) {
    await screen.send("Input.dispatchTouchEvent", { type, touchPoints: x ? [{ x, y }] : [] });
  }
  await phone.waitForFunction((scrolled) => player.views[0].stage.scrollLeft < scrolled, scrolled);
  assert.equal((await where())[0], time);

  // A swipe can leave the figure gliding, and a tap would then only stop it. So use a new page.
  const still = await openOnPhone(context);
  const before = await still.evaluate(() => player.time);
  await still.touchscreen.tap(60, (await still.locator(".stage").boundingBox()).y + 12);
  await still.waitForFunction((before) => 0 < player.time && player.time !== before, before);
});

test("on a phone, one row of buttons precedes the picture", async (context) => {
  await openPlayer("vrrp-failover-timing");
  const phone = await openOnPhone(context);
  const { y } = await phone.locator(".stage").boundingBox();
  const tops = await phone.$$eval("nav button", (buttons) =>
    buttons.filter((button) => button.checkVisibility()).map((button) => button.getBoundingClientRect().top));
  assert.equal(new Set(tops.filter((top) => top < y)).size, 1);
  assert(y < PHONE.height / 2, `the picture begins at ${y}`);
  assert.deepEqual(await phone.evaluate(textDefects), []);
});

test("the automatic speed hurries through the requests before the story", async () => {
  await openPlayer("sen-partition-split-brain");
  const seconds = await page.evaluate(() => {
    const { times, data: { story } } = player.run;
    let frames = 0;
    for (; player.time < times[story[0].event]; frames++) playback.advance(0.25);
    return frames / 4;
  });
  assert(seconds < 15, `${seconds} s`);
});

test("the gallery shows figures and links their players", async () => {
  await page.goto(`file://${folder}/${partitura("gallery", "gallery", "deadlock").trim()}`);
  await page.$eval("img", (image) => image.decode());
  await assertNone(textDefects);
  await assertAccessible();
  await page.click("#chapters img");
  await page.waitForSelector("h3");
  await assertNone(textDefects);
  await assertAccessible();
  await page.click("article img");
  await crashInLaboratory();
});

const found = () => page.locator("#found code").allTextContents();
async function search(words) {
  await page.fill("[name=q]", words);
  return found();
}

test("the search of the gallery reads names, titles and lessons in both languages", async () => {
  await page.goto(`file://${folder}/${partitura("gallery", "search", "--family", "vrrp").trim()}`);
  for (const words of ["vrrp-failover-timing", "SKEW three intervals", "gratuitous ARP redirects", "免费 ARP"]) {
    assert((await search(words)).includes("vrrp-failover-timing"), words);
  }
  assert.equal((await search("脑裂"))[0], "vrrp-heartbeat-link-split-brain");
  assert(await page.isHidden("#chapters"));
  await assertAccessible();
  await page.setViewportSize(PHONE);
  await assertNone(textDefects);
  await page.setViewportSize(WINDOW);
  assert.deepEqual(await search("<img src=x>"), []);
  assert.equal(await page.textContent("#count"), "Scenarios found: 0");
  await search("");
  assert(await page.isVisible("#chapters"));

  assert.deepEqual(await search("timing@clean-stop"), ["vrrp-failover-timing@clean-stop"]);
  await page.click("#found a");
  await page.waitForSelector("details[open] :target");
  await page.goBack();
  assert.deepEqual(await found(), ["vrrp-failover-timing@clean-stop"]);
  await page.goForward();
  await search("heartbeat link");
  await press("Enter");
  await page.waitForSelector("#found code:text-is('vrrp-heartbeat-link-split-brain')");
});

test("a player outside its gallery says what it lacks", async () => {
  partitura("gallery", "moved", "vrrp-chaos");
  mkdirSync(`${folder}/away/a/b`, { recursive: true });
  copyFileSync(`${folder}/moved/vrrp-chaos/vrrp/report.html`, `${folder}/away/a/b/report.html`);
  await page.goto(`file://${folder}/away/a/b/report.html`);
  assert.match(await page.innerText("body"), /needs the other files of its gallery/);
  assert.deepEqual(errors.splice(0).filter((error) => !/ERR_FILE_NOT_FOUND/.test(error)), []);
});

test("the pages of a folder share one engine; a page alone plays and names that file", async () => {
  const scenario = JSON.parse(partitura("show", "split-brain", "--source"));
  scenario.systems = ["one", "two"].map((name) => ({ ...scenario.systems[0], name }));
  writeFileSync(`${folder}/two.json`, JSON.stringify(scenario));
  partitura("two.json", "--out", "shared");
  await page.goto(`file://${folder}/shared/two/report.html`);
  await crashInLaboratory();
  const { hash } = new URL(page.url());

  mkdirSync(`${folder}/alone/page`, { recursive: true });
  copyFileSync(`${folder}/shared/two/report.html`, `${folder}/alone/page/report.html`);
  const notice = "#notice:has-text('needs the file ../engine.js')";
  await page.goto(`file://${folder}/alone/page/report.html${hash}`);
  await page.waitForSelector(notice);
  await page.goto(`file://${folder}/alone/page/report.html`);
  await page.waitForSelector("#sentence");
  await assertStory();
  await page.click("#whatIf");
  await page.waitForSelector(notice);
  assert.equal(await page.locator("#lab").count(), 0);
  assert.deepEqual(errors.splice(0).filter((error) => !/ERR_FILE_NOT_FOUND/.test(error)), []);

  copyFileSync(`${folder}/shared/engine.js`, `${folder}/alone/engine.js`);
  await crashInLaboratory();
});

test("a page whose run the engine does not repeat says so, and offers no changes", async () => {
  await openPlayer("raft-elect");
  assert.equal(await page.evaluate(() => engine.isBehind(lab.lessons)), false);
  const original = readFileSync(new URL(page.url()), "utf8");
  const [, packed] = original.match(/type="application\/zlib">([^<]*)</);
  const [run] = JSON.parse(inflateSync(Buffer.from(packed, "base64")));
  const unknownProtocol = run.scenario.replace('"protocol":"raft"', '"protocol":"later"');
  for (const change of [{ digest: "0" }, { scenario: unknownProtocol }]) {
    const changed = deflateSync(JSON.stringify([{ ...run, ...change }])).toString("base64");
    const file = `${folder}/behind-${Object.keys(change)}.html`;
    writeFileSync(file, original.replace(packed, changed));
    await page.goto(`file://${file}`);
    await page.waitForSelector("#behind:has-text('The run cannot be changed')");
    await press("w");
    assert.equal(await page.locator("#whatIf, #lab").count(), 0);
    await assertStory();
  }
});

const CHINESE = ["--lang", "zh"];
const HAN = /\p{Script=Han}/u;

test("Chinese figures fit their text in every preset", async () => {
  for (const [preset, scenario] of Object.entries({
    figure: "sen-failover-end-to-end",
    readme: "txn2-coordinator-crash-blocks-locks",
    slide: "split-brain",
    steps: "raft-figure8-indirect-commit@without-the-rule",
    poster: "quorum-new-old-inversion",
  })) {
    const words = [scenario, "--preset", preset, "--no-files", "--export", "svg=-"];
    await assertFigure(partitura(...words, ...CHINESE), scenario);
    assert.match(await page.textContent("text"), HAN);
  }
});

test("the Chinese player tells the story, in wide and narrow windows", async () => {
  await openPlayer("split-brain", ...CHINESE);
  assert.equal(await page.getAttribute("html", "lang"), "zh-Hans");
  await assertStory();
  for (const text of await page.locator("h1, h2, #sentence, #status, #play").allTextContents()) {
    assert.match(text, HAN);
  }
  await assertAccessible();
  await page.setViewportSize({ width: 420, height: 800 });
  await assertNone(textDefects);
  await page.setViewportSize(WINDOW);
});

test("the Chinese gallery fits its text", async () => {
  await page.goto(`file://${folder}/${partitura("gallery", "zh", "deadlock", ...CHINESE).trim()}`);
  assert((await search("deadlock")).includes("txn2-deadlock"));
  assert.match(await page.textContent("#count"), HAN);
  await assertNone(textDefects);
  await page.click("#found a");
  await page.waitForSelector("h3");
  for (const text of await page.locator("h1, h3, p").allTextContents()) assert.match(text, HAN);
  await assertNone(textDefects);
  await assertAccessible();
});
