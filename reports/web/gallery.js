// The pages of the site. The index lists every lesson; this shows those that `search.js` finds.

/** @param {HTMLInputElement} input @param {HTMLElement} list @param {HTMLElement} count */
function startSearch(input, list, count) {
  const items = new Map([...list.querySelectorAll("li")].map((item) => [item.dataset.name, item]));
  const isSiteChinese = document.documentElement.lang !== "en";
  const search = () => {
    const text = input.value.trim();
    const names = text ? new Query(text, isSiteChinese).ranked() : [];
    const found = names.flatMap((name) => items.get(name) ?? []);
    list.replaceChildren(...found);
    list.hidden = !text;
    count.textContent = text && `${count.dataset.text}`.replace("{0}", `${found.length}`);
  };
  input.value = new URLSearchParams(location.search).get("q") ?? "";
  input.addEventListener("input", search);
  // The address keeps the words for the way back. Browsers limit how often it may change.
  input.addEventListener("change", () => history.replaceState(null, "", `?q=${encodeURIComponent(input.value)}`));
  search();
}

{
  const input = document.querySelector("input");
  const list = document.querySelector("ul#found");
  const count = document.querySelector("p#count");
  if (input && list instanceof HTMLElement && count instanceof HTMLElement) startSearch(input, list, count);
  // Not every browser unfolds the variant that a link names.
  document.getElementById(location.hash.slice(1))?.closest("details")?.setAttribute("open", "");
}
