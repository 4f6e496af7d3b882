// Measurements that run in the browser. Each returns a list of defects.

/** Visible text that is clipped, or that overlaps other text. */
export function textDefects() {
  const [defects, lines] = [[], []];
  const root = document.querySelector("dialog") ?? document.body;
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  for (let node; (node = walker.nextNode()); ) {
    const parent = node.parentElement;
    if (!node.data.trim() || !parent.checkVisibility({ visibilityProperty: true })) continue;
    // The player crops the figure to its panels; nodes pass over its labels.
    if (parent.closest(".token") || parent.matches(".cropped :not(.panel *)")) continue;
    const frame = parent.closest("svg, .log .box, td, button, article, html");
    const [outer, range] = [frame.getBoundingClientRect(), new Range()];
    range.selectNode(node);
    for (const { left, right, top, bottom, height } of range.getClientRects()) {
      // The box of a line is higher than its letters.
      const line = { node, left, right, top: top + height / 5, bottom: bottom - height / 5 };
      const excess = Math.max(outer.left - left, right - outer.right, outer.top - line.top,
        line.bottom - outer.bottom);
      if (excess > 1.5) defects.push(`clipped: ${node.data}`);
      const other = lines.find((other) => other.left + 1.5 < right && left + 1.5 < other.right
        && other.top < line.bottom && line.top < other.bottom);
      if (other) defects.push(`overlap: ${node.data} | ${other.node.data}`);
      lines.push(line);
    }
  }
  if (document.documentElement.scrollWidth > innerWidth) defects.push("wider than the window");
  return lines.length ? defects : ["no text"];
}

/** Labels of a figure that exceed their box, or the width that the table `widths` gives them. */
export function labelDefects(widths) {
  const defects = [];
  let widest = 0;
  for (const text of document.querySelectorAll("text")) {
    const [box, words, before] = [text.getBBox(), text.textContent, text.previousElementSibling];
    const ground = before?.matches("rect[rx='3']") && before.getBBox();
    const isPill = ground && box.x < ground.x + ground.width
      && Math.abs(ground.y + ground.height / 2 - (box.y + box.height / 2)) < 4;
    if (isPill && Math.max(ground.x - box.x, box.x + box.width - ground.x - ground.width) > 1.5) {
      defects.push(`outside its box: ${words}`);
    }
    // Fonts differ most in single signs. A Chinese character is as wide as the font size.
    if (text.hasAttribute("font-family") || !/^[ -~、-鿿！-？]{2,}$/.test(words)) continue;
    const sum = [...words].reduce((sum, c) => sum + (widths[c.charCodeAt(0) - 32] ?? 1000), 0);
    const bold = text.getAttribute("font-weight") >= 600 ? 1.05 : 1;
    const expected = (sum * bold * text.getAttribute("font-size")) / 1000;
    widest = Math.max(widest, text.getComputedTextLength() / expected);
  }
  return widest > 0.5 && widest <= 1.06 ? defects : [...defects, `${widest} of the table's width`];
}

/** Serious findings of axe-core. */
export async function accessibilityDefects() {
  // A figure is one image with a description.
  const { violations } = await axe.run({ exclude: ["svg > *"] }, { resultTypes: ["violations"] });
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  return serious.map(({ id, nodes }) => `${id}: ${nodes[0].html}`);
}
