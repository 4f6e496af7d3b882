// Builds the page and keeps the position and the added faults in its address.

const player = new Player();
/** @type {WhatIf} */
let whatIf;
const playback = new Playback(player);
let saving = 0;

/** Writes the position into the address and returns that. */
function saveLink() {
  const faults = writeFaults(whatIf.faults);
  const options = faults ? [whatIf.base && "of=1", whatIf.skipsLaterSteps && "skip=1"] : [];
  const isLive = document.body.classList.contains("live");
  const parts = [writePosition(player.position), faults, ...options, isLive && "network=1"];
  history.replaceState(null, "", `#${parts.filter(Boolean).join("&")}`);
  return location.href;
}

/** @param {Controls} controls */
async function openLink(controls) {
  clearTimeout(saving);
  const query = new URLSearchParams(location.hash.slice(1));
  const faults = whatIf.isAvailable ? readFaults(query) : [];
  if (faults.length || whatIf.faults.length) {
    const base = query.has("of") ? whatIf.runs.length - 1 : 0;
    const isLoaded = await whatIf.load(faults, base, query.has("skip"));
    controls.toggle("whatIf", isLoaded && faults.length > 0);
  }
  if (faults.length < query.getAll("if").length) player.notice.textContent = WORDS.whatIf.damaged;
  if (query.has("network")) controls.toggle("live", true);
  player.go(readPosition(query, player.views.map((view) => view.run)));
}

readRuns(document.getElementById("runs")?.textContent ?? "").then((runs) => {
  whatIf = new WhatIf(player, playback, runs);
  const form = new ChangeForm(player, whatIf);
  const controls = new Controls(player, playback, form);
  new Pointer(player, playback, form);
  document.body.append(
    html("header", {}, html("h1", {}, document.title), whatIf.difference, player.sentence, player.status,
      controls.element, form.element, player.notice),
    html("main", {}, player.stages, player.details, player.card.element),
  );
  player.load(runs);
  // Browsers limit how often the address may change.
  player.addEventListener("move", () => {
    clearTimeout(saving);
    saving = setTimeout(saveLink, 150);
  });
  addEventListener("resize", () => player.views.forEach((view) => view.alignRows()));
  addEventListener("hashchange", () => openLink(controls));
  openLink(controls).then(() => whatIf.isBehind()).then((isBehind) => isBehind && controls.withdrawWhatIf());
});
