// Clicks and drags in the views.

class Pointer {
  /** What a touch does unless it becomes a scroll. @type {(() => unknown) | undefined} */
  tap;

  /** @param {Player} player @param {Playback} playback */
  constructor(player, playback) {
    this.player = player;
    this.playback = playback;
    player.inspect = (message) => this.inspect(message);
    player.stages.addEventListener("pointerdown", (pointer) => this.onDown(pointer));
    player.stages.addEventListener("pointermove", (pointer) => this.drag(pointer));
    player.stages.addEventListener("click", () => {
      this.tap?.();
      this.tap = undefined;
    });
  }

  /** The target is that of the press: while the run plays, it is gone at the release.
   * @param {PointerEvent} pointer */
  onDown(pointer) {
    const target = /** @type {Element} */ (pointer.target);
    const view = this.player.views.find(({ element }) => element.contains(target));
    this.tap = undefined;
    if (!view || pointer.buttons !== 1) return;
    const action = this.messageAction(target, view);
    if (action && pointer.pointerType === "touch") this.tap = action;
    else if (action) {
      // The press would take the focus from the card.
      pointer.preventDefault();
      action();
    } else if (view.figure.contains(target)) {
      if (pointer.pointerType === "touch" && NARROW.matches) this.tap = () => this.seek(pointer, view);
      else {
        view.figure.setPointerCapture(pointer.pointerId);
        this.seek(pointer, view);
      }
    }
  }

  /** A message shows its fields. An arrow also selects its arrival.
   * @param {Element} target @param {View} view */
  messageAction(target, view) {
    const message = view.messageOf(target);
    const isArrow = target.closest(".msg") !== null;
    return message && (() => {
      this.player.select(view);
      if (isArrow) this.player.goToEvent(message.end, "causes");
      this.inspect(message);
    });
  }

  /** @param {Message} message */
  inspect(message) {
    const { player } = this;
    const goTo = (/** @type {number} */ event) => () => player.goToEvent(event, "causes");
    const { run } = player.position;
    const inItsRun = (/** @type {() => unknown} */ action) => () => {
      player.select(player.views[run]);
      action();
    };
    const actions = [button(WORDS.card.toSending, inItsRun(goTo(message.sent)))];
    if (message.end <= player.run.last) {
      const text = message.isLost ? WORDS.card.toLoss : WORDS.card.toArrival;
      actions.push(button(text, inItsRun(goTo(message.end))));
    }
    this.playback.pause();
    player.card.show(player.run, message, actions);
  }

  /** @param {PointerEvent} pointer */
  drag(pointer) {
    const view = this.player.views.find(({ figure }) => figure.hasPointerCapture(pointer.pointerId));
    if (view) this.seek(pointer, view);
  }

  /** Goes to the time under the pointer. @param {PointerEvent} pointer @param {View} view */
  seek(pointer, view) {
    const index = this.player.views.indexOf(view);
    const time = view.panels.flatMap((panel) => panel.timeUnder(pointer) ?? []).at(0);
    if (time === undefined) return;
    if (document.body.classList.contains("live")) this.player.goToTime(time, index);
    else this.player.goToEvent(view.run.eventAt(time), "event", index);
  }
}
