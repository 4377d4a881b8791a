// The viewer's position in the run, and the ways to move it. This file does not touch the page.

import { blockedLinks, linkTraffic } from './links.js';
import { inferHistories } from './raft.js';
import { countUntil, during, latest } from './recording.js';

/** @import {Mark, Message, Recording} from './recording.js' */

// Each speed is how many times slower than real time the run plays.
export const SLOWDOWNS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];
const DEFAULT_SLOWDOWN = 50;
// A message stays visible for this long after it has ended, in milliseconds of the viewer's time.
const AFTERGLOW = 400;
// A lesson takes at most about this long from one caption to the next, in the same unit.
const CAPTION_INTERVAL = 8000;

export class Playback {
  /** @param {Recording} run */
  constructor(run) {
    this.run = run;
    this.histories = inferHistories(run);
    this.traffic = linkTraffic(run);
    /** The marks that the viewer steps through: in a lesson, only the captions. */
    this.marks = run.marks.filter((mark) => !run.lesson || mark.kind === 'caption');
    this.time = run.from;
    this.playing = false;
    this.slowdown = DEFAULT_SLOWDOWN;
    /** Whether the speed adapts to the distance between captions. */
    this.autoSpeed = run.lesson;
    this.stopAtMarks = run.lesson;
    /** @type {Message | undefined} */
    this.selected = undefined;
    /** @type {Mark | undefined} a mark that stays on display while the viewer examines it */
    this.pinned = undefined;
    /** @type {number | undefined} the event last stepped to; several can have the same time */
    this.eventIndex = undefined;
    if (run.opening >= 0) this.showMark(run.marks[run.opening]);
    else this.seek(run.messages.find((m) => m.fields.rpc === 'RequestVote')?.sent ?? 0);
  }

  /** The mark on display. */
  get mark() {
    return this.pinned ?? latest(this.marks, this.time);
  }

  get phase() {
    return latest(this.run.phases, this.time) ?? { at: this.run.from };
  }

  /** The links that a fault cuts or a scenario blocks, as "sender,receiver" by index. */
  get cuts() {
    const blocked = blockedLinks(this.run, this.traffic, this.time);
    return new Set([...(this.phase.cuts ?? []).map(String), ...blocked]);
  }

  /** How long an ended message stays visible, in milliseconds of the run. */
  get afterglow() {
    return AFTERGLOW / this.slowdown;
  }

  /** Returns the messages that are in flight or have just ended. */
  visibleMessages() {
    return during(this.run.messages, this.time - this.afterglow, this.time);
  }

  /** Returns the client operations that are in progress or have just ended. */
  visibleOperations() {
    return during(this.run.operations, this.time - 3 * this.afterglow, this.time);
  }

  /**
   * Moves to a time, and keeps the mark on display.
   * @param {number} time
   */
  moveTo(time) {
    this.time = Math.min(Math.max(time, this.run.from), this.run.to);
    this.eventIndex = undefined;
  }

  /** @param {number} time */
  seek(time) {
    this.moveTo(time);
    this.pinned = undefined;
    this.selected = undefined;
  }

  /**
   * Pauses at a mark, and selects the last of its proving messages.
   * @param {Mark} mark
   */
  showMark(mark) {
    this.seek(mark.at);
    this.playing = false;
    this.pinned = mark;
    this.selected = this.run.byId.get(mark.messages?.at(-1) ?? -1);
  }

  /**
   * Pauses with a message selected, and moves to its sending unless it is in flight.
   * @param {Message} message
   */
  showMessage(message) {
    this.playing = false;
    this.selected = message;
    if (this.time < message.sent || this.time > message.end + this.afterglow) {
      this.moveTo(message.sent);
    }
  }

  /**
   * Returns the next mark (direction 1) or the previous one (-1).
   * @param {number} direction
   * @returns {Mark | undefined}
   */
  adjacentMark(direction) {
    const { marks, pinned, time } = this;
    if (pinned && marks.includes(pinned)) return marks[marks.indexOf(pinned) + direction];
    return direction > 0 ? marks.find((m) => m.at > time) : marks.findLast((m) => m.at < time);
  }

  /** @param {number} direction */
  stepMark(direction) {
    const mark = this.adjacentMark(direction);
    if (mark) this.showMark(mark);
  }

  /**
   * Moves to the next or previous sending or delivery, and selects its message.
   * @param {number} direction
   */
  stepEvent(direction) {
    const { events } = this.run;
    let index = countUntil(events, this.time);
    if (this.eventIndex !== undefined) index = this.eventIndex + direction;
    else if (direction < 0) index = countUntil(events, this.time - 1e-6) - 1;
    this.playing = false;
    if (!events[index]) return;
    this.seek(events[index].at);
    this.selected = events[index].message;
    this.eventIndex = index;
  }

  /**
   * Selects the next or previous visible message, without moving.
   * @param {number} direction
   */
  cycleSelection(direction) {
    const visible = this.visibleMessages();
    const index = this.selected ? visible.indexOf(this.selected) : -1;
    this.playing = false;
    this.selected = visible.at((index < 0 && direction < 0 ? -1 : index + direction)
      % visible.length);
  }

  /** @param {number} slowdown */
  setSlowdown(slowdown) {
    this.slowdown = slowdown;
    this.autoSpeed = false;
  }

  /** @param {number} direction 1 is faster */
  changeSpeed(direction) {
    this.setSlowdown(SLOWDOWNS[SLOWDOWNS.indexOf(this.slowdown) - direction] ?? this.slowdown);
  }

  togglePlay() {
    this.playing = !this.playing;
    if (!this.playing) return;
    if (this.time >= this.run.to) this.seek(this.run.from);
    const next = this.adjacentMark(1);
    if (this.stopAtMarks && next?.at === this.time) {
      this.showMark(next);
      return;
    }
    if (this.autoSpeed && next) {
      const limit = CAPTION_INTERVAL / (next.at - this.time);
      this.slowdown = SLOWDOWNS.findLast((slowdown) => slowdown <= Math.min(limit, 200)) ?? 1;
    }
    this.seek(this.time);
  }

  /**
   * Plays on.
   * @param {number} elapsed milliseconds of the viewer's time
   */
  advance(elapsed) {
    const time = this.time + elapsed / this.slowdown;
    const next = this.stopAtMarks ? this.adjacentMark(1) : undefined;
    if (next && next.at <= time) this.showMark(next);
    else this.seek(time);
    if (this.time >= this.run.to) this.playing = false;
  }
}
