// A challenge: the lesson of a rule without a fault that it needs. `scenarios/challenges.json` has them.

class Challenge {
  /** For the moves that do the harm: whether the rule prevents it. @type {Map<string, boolean>} */
  prevents = new Map();

  /** The challenge that a link names, if there is one. @param {LabData} data @param {URLSearchParams} query */
  static find({ systems, examples }, query) {
    for (const system of systems) {
      const rule = system.rules.find(({ lesson }) => lesson === query.get("challenge"));
      if (rule?.challenge)
        return new Challenge(
          system,
          rule,
          rule.challenge,
          examples[rule.lesson],
          query.has("intact"),
        );
    }
    return undefined;
  }

  /** @param {LabSystem} system @param {LabRule} rule @param {LabChallenge} task @param {string} lesson Its file.
   * @param {boolean} isIntact True if the rule is on. */
  constructor(system, rule, task, lesson, isIntact) {
    this.system = system;
    this.rule = rule;
    this.task = task;
    this.lesson = lesson;
    this.isIntact = isIntact;
    this.link = challengeLink(rule);
    this.status = html("p", { id: "outcome", role: "status" });
    this.help = html("div");
    // The text is from the chapter, where asterisks mark a new term.
    const statement = fill(WORDS.lab.challenge.rule, rule.text.replaceAll("*", ""));
    this.explanation = html("p", { id: "explanation" }, ...withCode(statement));
    this.choices = html("p", { class: "row" });
  }

  /** @returns {LabOrigin} */
  origin() {
    const link = this.isIntact ? `${this.link}&intact=1` : this.link;
    return { scenario: this.scenario([]), link, system: this.system, challenge: this };
  }

  /** The reader's moves are plain steps: the timers and the duration stay those of the lesson.
   * @param {Fault[]} moves */
  scenario(moves) {
    const file = JSON.parse(this.lesson);
    for (const [index, step] of file.steps.entries()) {
      // A step without an action stays, because the next one counts from it.
      const removed = this.task.steps.includes(index) ? ["do", "lasts"] : [];
      for (const field of ["say", "about", ...removed]) delete step[field];
      step.may_miss = true;
    }
    file.steps.push(...moves.map((move) => ({ ...faultStep(move), may_miss: true })));
    if (this.isIntact)
      Object.assign(file.systems[0], { mutant: undefined, config: this.rule.intact ?? {} });
    return JSON.stringify(
      { ...file, title: WORDS.lab.experiment, lesson: WORDS.lab.experiment },
      null,
      2,
    );
  }

  /** When the engine finds the harm that the goal asks for. @param {Experiment} experiment */
  harmTime({ answer: { guarantees }, changes: { faults } }) {
    const { violates, last_copy: holder } = this.task;
    const wanted = guarantees.filter(({ name }) => violates.includes(name));
    const violated = Math.min(...wanted.map(violationTime));
    if (!holder) return violated;

    // The lesson's promotion violates the guarantee without any move.
    const crashes = faults.filter(({ kind, values }) => kind === "crash" && values[0] === holder);
    const crashed = Math.min(...crashes.map(({ at }) => at));
    return Math.max(violated, crashed);
  }

  /** Repeats harmful moves with the rule on, which `phase` needs.
   * @param {Experiment} experiment */
  async judge(experiment) {
    const moves = writeFaults(experiment.changes.faults);
    if (this.isIntact || this.harmTime(experiment) === Infinity || this.prevents.has(moves)) return;

    const intact = new Challenge(this.system, this.rule, this.task, this.lesson, true);
    const withRule = await Experiment.simulate(intact.origin(), experiment.changes, 0);
    this.prevents.set(moves, this.harmTime(withRule) === Infinity);
  }

  /** The next time at which the clock waits for the reader. @param {Experiment} experiment @param {number} time */
  nextStop(experiment, time) {
    const isAhead = time < this.task.at && !experiment.changes.faults.length;
    if (isAhead) return this.task.at;
    const harm = this.harmTime(experiment);
    return time < harm ? harm : Infinity;
  }

  card() {
    const { goal, situation, hint } = this.task;
    const { label, without } = this.rule.switch;
    const words = WORDS.lab.challenge;
    const rule = this.isIntact
      ? fill(words.on, inLanguage(label))
      : fill(words.off, inLanguage(without));
    this.help.replaceChildren(
      html("p", {}, ...withCode(inLanguage(situation))),
      html(
        "details",
        { id: "hint" },
        html("summary", {}, words.hint),
        ...withCode(inLanguage(hint)),
      ),
    );
    return [
      html("h2", {}, ...withCode(inLanguage(goal))),
      html("p", {}, ...withCode(rule)),
      this.help,
      this.status,
      this.explanation,
      this.choices,
    ];
  }

  /** @param {Experiment} experiment @param {number} time */
  phase(experiment, time) {
    if (this.harmTime(experiment) <= time) {
      return this.prevents.get(writeFaults(experiment.changes.faults)) ? "won" : "harmed";
    }
    if (time >= experiment.run.data.end) return this.isIntact ? "prevented" : "lost";
    if (experiment.changes.faults.length || time > this.task.at) return "running";
    return time < this.task.at ? "prelude" : "move";
  }

  /** @param {Experiment} experiment @param {number} time */
  show(experiment, time) {
    const phase = this.phase(experiment, time);
    if (this.status.dataset.phase === phase) return;
    const words = WORDS.lab.challenge;
    this.status.dataset.phase = phase;
    this.status.textContent = words[phase];

    const isSolved = phase === "won" || phase === "prevented";
    this.help.hidden = isSolved || this.isIntact;
    this.explanation.hidden = !isSolved;

    const choices = [];
    const start = `${this.link}&time=${this.task.at}`;
    const { rules } = this.system;
    const next = rules.slice(rules.indexOf(this.rule) + 1).find(({ challenge }) => challenge);
    if (phase === "won") {
      const replay = () => navigate(`${start}&intact=1&play=1&${writeChanges(experiment.changes)}`);
      choices.push(button(words.replay, replay, { id: "withRule" }));
    }
    if (phase === "prelude")
      choices.push(button(words.skip, () => navigate(start), { id: "toMove" }));
    if (phase === "lost" || phase === "harmed")
      choices.push(button(words.again, () => navigate(start), { id: "again" }));
    if (isSolved && next) choices.push(button(words.next, () => navigate(challengeLink(next))));
    choices.push(button(words.leave, () => navigate(`system=${this.system.protocol}`)));
    this.choices.replaceChildren(...choices);
  }
}

/** @param {LabRule} rule */
function challengeLink({ lesson }) {
  return `${new URLSearchParams({ challenge: lesson })}`;
}
