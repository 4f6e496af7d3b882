// The top of the laboratory: the choice of a system, the drawers, and the buttons for files.

class LabToolbar {
  title = html("h1", {}, WORDS.lab.title);
  system = html("select", { id: "system", "aria-label": WORDS.lab.system });
  skips = html("input", { id: "skips", type: "checkbox" });
  settings = html("div", { id: "settings" });
  rules = html("ul", { id: "rules" });
  rulesDrawer = drawer(
    "rulesDrawer",
    WORDS.lab.rulesAndChallenges,
    html("h2", {}, WORDS.lab.rules),
    this.rules,
  );
  settingsDrawer = drawer("settingsDrawer", WORDS.lab.settings, this.settings);

  /** @param {Laboratory} lab */
  constructor(lab) {
    const { grid, verdict, feed } = lab.board;
    this.lab = lab;

    this.system.append(
      ...lab.data.systems.map(({ title, protocol }) => new Option(title, protocol)),
    );
    // A scenario from a link or from the editor is none of the systems.
    this.system.append(html("option", { value: "", hidden: "" }, WORDS.lab.experiment));
    const leave = button(WORDS.lab.leave, () => navigate(`${writePosition(player.position)}`), {
      id: "toLesson",
    });
    this.heading = html("div", { id: "top" }, this.title, lab.lessons.length ? leave : this.system);

    const details = drawer(
      "detailsDrawer",
      WORDS.lab.details,
      html("label", {}, grid.showsAll, WORDS.lab.allFields),
      html("h2", {}, WORDS.lab.news),
      feed,
      html("h2", {}, WORDS.lab.invariants),
      verdict.invariants,
    );
    this.menu = html(
      "div",
      { id: "files" },
      this.rulesDrawer,
      this.settingsDrawer,
      details,
      button(WORDS.lab.reset, () => lab.reset(), { id: "reset" }),
      button(WORDS.lab.edit, () => lab.edit(lab.experiment?.answer.scenario ?? ""), { id: "edit" }),
      button(WORDS.lab.keep, () => lab.keep(), { id: "keep" }),
    );
    this.listen();
  }

  listen() {
    this.system.addEventListener("change", () => navigate(`system=${this.system.value}`));
    this.settings.addEventListener("change", ({ target }) => {
      const { name, value } = /** @type {HTMLInputElement} */ (target);
      if (target instanceof HTMLInputElement && !target.reportValidity()) return;
      if (target === this.skips) {
        const skipsLaterSteps = this.skips.checked;
        this.lab.settle().then(() => this.lab.change({ skipsLaterSteps }));
      } else this.lab.configure({ [name]: value });
    });

    addEventListener("keydown", ({ key }) => key === "Escape" && this.closeDrawers());
    addEventListener("click", ({ target }) => this.closeDrawers(/** @type {Element} */ (target)), {
      capture: true,
    });

    // After a click, the space bar stops the time, and does not turn the switch back.
    this.rules.addEventListener("pointerup", () =>
      setTimeout(() => {
        for (const box of this.rules.querySelectorAll("input")) box.blur();
      }),
    );
  }

  /** A drawer stays open while its controls are used. @param {Element} [target] */
  closeDrawers(target) {
    for (const open of this.menu.querySelectorAll(".drawer[open]")) {
      if (!target || !open.contains(target) || target.matches("a")) open.removeAttribute("open");
    }
  }

  /** @param {Experiment} experiment */
  show({ origin: { setup, challenge }, changes, run }) {
    const focused = document.activeElement?.id ?? "";
    this.system.value = (setup ?? challenge)?.system.protocol ?? "";
    this.title.textContent = setup || challenge ? WORDS.lab.title : run.data.title;
    this.skips.checked = changes.skipsLaterSteps;
    this.settings.replaceChildren(
      ...(setup?.settings() ?? [html("label", {}, this.skips, WORDS.whatIf.skips)]),
    );
    this.rules.replaceChildren(...(setup?.rules((fields) => this.lab.configure(fields)) ?? []));
    this.rulesDrawer.hidden = !setup;
    this.settingsDrawer.hidden = Boolean(challenge);
    document.getElementById(focused)?.focus({ preventScroll: true });
  }

  /** Returns the controls to the settings that are running. @param {Experiment} experiment */
  revert(experiment) {
    this.show(experiment);
    for (const option of this.settings.querySelectorAll("option")) {
      option.selected = option.defaultSelected;
    }
  }
}

/** A panel that opens on request. @param {string} id @param {string} title @param {Node[]} content */
function drawer(id, title, ...content) {
  return html(
    "details",
    { id, class: "drawer" },
    html("summary", {}, title),
    html("div", {}, ...content),
  );
}
