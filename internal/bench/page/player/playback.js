// The viewer's position in the run, and the ways to move it. This file does not touch the page.

import { messagesOf, operationAt } from './focus.js';
import { FollowerProgress } from './progress.js';
import { inferHistories, termsOfEntries } from './raft.js';
import { countUntil, during, latest, operationKey } from './recording.js';
import { ElectionTimers } from './timers.js';

/** @import {Mark, Message, Operation, Recording} from './recording.js' */

// Each speed is how many times slower than real time the run plays.
export const SLOWDOWNS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];
const DEFAULT_SLOWDOWN = 50;
// A message stays visible for this long after it has ended, in milliseconds of the viewer's time.
const AFTERGLOW = 400;
// A lesson takes at most about this long from one caption to the next, in the same unit.
const CAPTION_INTERVAL = 8000;
// A run that opens at a fault plays this long before it, and then at most this long until the next
// leader is elected, in the same unit.
const LEAD_IN = 1000;
const FAILOVER_INTERVAL = 7000;

/**
 * Returns the slowest speed that plays a part of the run within a time of the viewer.
 * @param {number} span
 * @param {number} interval
 * @param {number} slowest
 */
function slowdownFor(span, interval, slowest) {
  return SLOWDOWNS.findLast((slowdown) => slowdown <= Math.min(interval / span, slowest)) ?? 1;
}

export class Playback {
  /** @param {Recording} run */
  constructor(run) {
    this.run = run;
    this.histories = inferHistories(run);
    this.terms = termsOfEntries(this.histories);
    this.timers = new ElectionTimers(run, this.histories);
    this.progress = new FollowerProgress(run);
    /** The marks that the viewer steps through: in a lesson, only the captions. */
    this.marks = run.marks.filter(({ at, kind }) => (
      this.covers(at) && (run.lesson ? kind === 'caption' : kind !== 'leader')));
    this.crash = run.marks.find(({ kind }) => kind === 'crash');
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
    const opening = run.marks[run.opening];
    if (opening?.kind === 'fault') this.openBefore(opening);
    else if (opening && this.covers(opening.at)) this.showMark(opening);
    else this.seek(run.messages.find((m) => m.fields.rpc === 'RequestVote')?.sent ?? 0);
  }

  /**
   * Moves to just before a fault, and sets a speed at which the next election soon follows. If no
   * election follows, the speed suits the length of the fault.
   * @param {Mark} fault
   */
  openBefore({ at }) {
    const end = this.run.leaderships.find(({ from }) => from > at)?.from
      ?? this.run.phases.find((phase) => phase.at > at)?.at ?? this.run.to;
    this.slowdown = slowdownFor(end - at, FAILOVER_INTERVAL, DEFAULT_SLOWDOWN);
    this.seek(at - LEAD_IN / this.slowdown);
  }

  /**
   * Reports whether the player can show a time. It has only a part of a long run.
   * @param {number} time
   * @returns {boolean}
   */
  covers(time) {
    return this.run.from <= time && time <= this.run.to;
  }

  /** The running nodes that act as leaders. */
  get leaders() {
    return this.run.leaderships.filter(({ from, to }) => from <= this.time && this.time < to);
  }

  /** The membership, if the run changes it. */
  get era() {
    return latest(this.run.eras, this.time);
  }

  /**
   * Returns why a node does not run, or "".
   * @param {string} id
   */
  stopOf(id) {
    const { crash, phase, time } = this;
    if (crash?.nodes?.includes(id) && crash.at <= time) return 'crashed';
    if (phase.down?.includes(id)) return 'killed';
    return phase.paused?.includes(id) ? 'paused' : '';
  }

  /**
   * Returns the role to show for a node, or "". Only the list of events makes it a leader.
   * @param {string} id
   */
  roleOf(id) {
    if (this.stopOf(id)) return '';
    if (this.leaders.some((leader) => leader.id === id)) return 'leader';
    const [membership, ...others] = this.era?.roles[this.run.nodes.indexOf(id)] ?? ['voter'];
    if (membership !== 'voter' && !others.length) {
      return membership === 'not a member' ? 'removed' : membership;
    }
    const role = this.histories.get(id)?.stateAt(this.time).role ?? '';
    return role === 'leader' ? '' : role;
  }

  /**
   * Reports whether a node is known to store values. A witness has none.
   * @param {string} id
   */
  storesValues(id) {
    const mayBeWitness = this.era?.roles[this.run.nodes.indexOf(id)].includes('witness');
    const isDown = ['killed', 'crashed'].includes(this.stopOf(id));
    return !isDown && !mayBeWitness && this.roleOf(id) !== 'removed';
  }

  /** The mark on display. */
  get mark() {
    return this.pinned ?? latest(this.marks, this.time);
  }

  get phase() {
    return latest(this.run.phases, this.time) ?? { at: this.run.from };
  }

  /** The links that a fault or a scenario cuts, as "sender,receiver" by index. */
  get cuts() {
    const active = this.run.cuts.filter(({ from, to }) => from <= this.time && this.time < to);
    return new Set([...(this.phase.cuts ?? []), ...active.map(({ link }) => link)].map(String));
  }

  /**
   * How long an ended message stays visible, in milliseconds of the run. A paused player shows one
   * moment, whatever its speed.
   */
  get afterglow() {
    return AFTERGLOW / (this.playing ? this.slowdown : Math.max(this.slowdown, DEFAULT_SLOWDOWN));
  }

  /** The operation of a finding that the viewer examines, if any. */
  get examined() {
    return this.pinned && operationAt(this.pinned, this.time);
  }

  /**
   * Returns the messages of the examined operation, or else those that are in flight or have just
   * ended.
   */
  visibleMessages() {
    const { run, examined, time } = this;
    if (examined) return messagesOf(run, examined);
    return during(run.messages, time - this.afterglow, time);
  }

  /**
   * Returns the operations of the examined finding that have started, or else those that are in
   * progress or have just ended.
   */
  visibleOperations() {
    const { run, time } = this;
    if (!this.examined) return during(run.operations, time - 3 * this.afterglow, time);
    const cited = this.pinned?.operations?.map(operationKey) ?? [];
    return run.operations.filter((o) => o.sent <= time && cited.includes(operationKey(o)));
  }

  /**
   * Returns how an operation stands now. The first finding, or the one on display, may blame it.
   * @param {Operation} operation
   */
  outcomeOf(operation) {
    if (this.time < operation.end) return 'pending';
    const cited = [this.run.marks.find(({ first }) => first), this.mark]
      .flatMap((mark) => mark?.operations ?? [])
      .find((other) => other.blame && operationKey(other) === operationKey(operation));
    return cited?.blame || operation.outcome;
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
      this.moveTo(Math.max(message.sent, this.examined?.sent ?? -Infinity));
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
      this.slowdown = slowdownFor(next.at - this.time, CAPTION_INTERVAL, 200);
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
