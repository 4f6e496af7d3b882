// Builds the page and keeps the position, the changes and the open question in its address.

const player = new Player();
/** @type {WhatIf} */
let whatIf;
/** @type {Questions} */
let questions;
/** @type {Controls} */
let controls;
const playback = new Playback(player);
const heading = html("h1");
const headline = document.documentElement.dataset.headline ?? document.title;
let saving = 0;

// The title can tell an answer, and unpacking the runs takes a while.
if (linkQuery().has("question")) document.title = WORDS.commands.questions;

function linkQuery() {
  return new URLSearchParams(location.hash.slice(1));
}

/** Writes the position into the address and returns that. */
function saveLink() {
  clearTimeout(saving);
  const { faults, base, skipsLaterSteps, past } = whatIf.changes;
  const options = whatIf.isChanged ? [base && "of=1", skipsLaterSteps && "skip=1", past && `past=${past}`] : [];
  const isLive = document.body.classList.contains("live");
  const place = questions.number ? `question=${questions.number}` : writePosition(player.position);
  const parts = [place, writeFaults(faults), ...options, isLive && "network=1"];
  history.replaceState(null, "", `#${parts.filter(Boolean).join("&")}`);
  return location.href;
}

/** Browsers limit how often the address may change. */
function saveLinkSoon() {
  clearTimeout(saving);
  const { hash } = location;
  saving = setTimeout(() => {
    // "Back" changes the address some time before `hashchange`, which must still find it.
    if (location.hash === hash) saveLink();
  }, 150);
}

/** Opens a link to this page; "Back" of the browser returns. @param {string} hash */
function navigate(hash) {
  saveLink();
  history.pushState(null, "", `#${hash}`);
  openLink().then(saveLink);
}

/** @param {URLSearchParams} query @returns {Changes} */
function readChanges(query) {
  if (!whatIf.isAvailable) return NO_CHANGES;
  const base = query.has("of") ? whatIf.runs.length - 1 : 0;
  const past = Math.max(0, Math.min(whatIf.pastMax(base), Math.trunc(Number(query.get("past"))) || 0));
  return { faults: readFaults(query), base, skipsLaterSteps: query.has("skip"), past };
}

/** A question opens without waiting, so that no frame shows the whole run. */
async function openLink() {
  clearTimeout(saving);
  playback.pause();
  const query = linkQuery();
  const number = questions.numberIn(query);
  document.title = number ? fill(WORDS.questions.title, number, questions.all.length) : headline;
  heading.textContent = document.title;
  if (query.has("network")) controls.toggle("live", true);
  questions.close();
  if (number) {
    for (const name of ["whatIf", "predict", "whole"]) controls.toggle(name, false);
    whatIf.load(NO_CHANGES);
    return questions.open(number);
  }
  const changes = readChanges(query);
  if (changes.faults.length || changes.past || whatIf.isChanged) {
    const isLoaded = await whatIf.load(changes);
    controls.toggle("whatIf", isLoaded && whatIf.isChanged);
  }
  if (changes.faults.length < query.getAll("if").length) player.notice.textContent = WORDS.whatIf.damaged;
  player.go(readPosition(query, player.views.map((view) => view.run)));
  player.fit();
}

readRuns(document.getElementById("runs")?.textContent ?? "").then((runs) => {
  whatIf = new WhatIf(player, playback, runs);
  questions = new Questions(player, runs, navigate);
  const form = new ChangeForm(player, whatIf);
  controls = new Controls(player, playback, form, questions);
  new Pointer(player, playback, form);
  playback.length = Math.max(...runs.map(({ data }) => data.end));
  document.body.append(
    html("header", {}, heading, questions.element, whatIf.difference, player.sentence, player.status,
      controls.element, form.element, player.notice),
    html("main", {}, player.stages, player.details, player.card.element),
  );
  player.load(runs);
  player.addEventListener("move", saveLinkSoon);
  addEventListener("resize", () => player.fit());
  addEventListener("hashchange", openLink);
  openLink().then(() => whatIf.isBehind()).then((isBehind) => isBehind && controls.withdrawWhatIf());
});
