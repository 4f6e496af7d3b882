// Builds the page and keeps the position in its address.

const player = new Player();
let saving = 0;

/** Writes the position into the address and returns that. */
function saveLink() {
  history.replaceState(null, "", `#${writePosition(player.position)}`);
  return location.href;
}

function openLink() {
  const query = new URLSearchParams(location.hash.slice(1));
  player.go(readPosition(query, player.views.map((view) => view.run)));
}

readRuns(document.getElementById("runs")?.textContent ?? "").then((runs) => {
  document.body.append(
    html("header", {}, html("h1", {}, document.title), player.sentence, player.status,
      new Controls(player).element, player.notice),
    html("main", {}, player.stages, player.details),
  );
  player.load(runs);
  // Browsers limit how often the address may change.
  player.addEventListener("move", () => {
    clearTimeout(saving);
    saving = setTimeout(saveLink, 150);
  });
  addEventListener("hashchange", openLink);
  openLink();
});
