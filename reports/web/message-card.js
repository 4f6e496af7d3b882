// The card that shows the fields and the fate of one message.

class MessageCard {
  element = html("aside", { id: "card", "aria-label": WORDS.card.title, tabindex: -1, hidden: "" });

  /** @param {Run} run @param {Message} message @param {HTMLElement[]} actions */
  show(run, message, actions) {
    const { label, from, to, sent, end, isLost, body } = message;
    const ending = isLost ? WORDS.card.lost : WORDS.card.delivered;
    const open = document.body.matches(".asking") ? WORDS.card.inFlight : WORDS.card.open;
    const fate = end > run.last ? open : ending;
    const times = [sent, Math.min(end, run.last)].map((event) => timeText(run.times[event]));
    this.element.replaceChildren(
      html("h2", {}, fill(WORDS.message, label, from, to)),
      html("p", {}, fill(fate, ...times)),
      body.fields ? MessageCard.table(body.fields, run.data.nodes) : html("p", {}, WORDS.card.noFields),
      html("p", { class: "row" }, ...actions, button(WORDS.close, () => this.close())),
    );
    this.element.hidden = false;
    this.element.focus({ preventScroll: true });
  }

  /** @param {string} text @param {string[]} nodes */
  static table(text, nodes) {
    const { name, fields } = messageFields(text, nodes);
    const rows = fields.map((field) => html("tr", {},
      html("th", { scope: "row" }, html("code", {}, field.name)),
      html("td", {}, ...field.lines.map((line) => html("code", {}, line)))));
    return html("table", {}, html("caption", {}, html("code", {}, name)), ...rows);
  }

  /** Returns false if it was not open. */
  close() {
    const wasOpen = !this.element.hidden;
    this.element.hidden = true;
    return wasOpen;
  }
}
