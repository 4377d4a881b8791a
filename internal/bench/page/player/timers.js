// Infers each node's election timer. No message states a timeout, so its length is known only if
// the timer ran out, which the campaign that follows shows.

import { targetOf } from './raft.js';
import { latest } from './recording.js';

/** @import {NodeHistory, NodeState} from './raft.js' */
/** @import {Message, Recording} from './recording.js' */

/**
 * A run of a timer, from a reset to the next reset.
 * @typedef {object} Timer
 * @property {number} at when it was reset
 * @property {number} end when it was reset again, or the end of the recording
 * @property {boolean} expires whether it ends in a campaign
 */

/** @typedef {{at: number, isCampaign: boolean}} Reset */

// A timer that does not run out is drawn this much longer than it is known to be.
const HEADROOM = 1.15;

/**
 * Returns the resets that a node's own changes of state imply: it campaigns, votes or steps down.
 * @param {NodeState[]} states
 * @returns {Reset[]}
 */
function resetsByState(states) {
  return states.slice(1).flatMap(({ at, role, term, vote }, i) => {
    const old = states[i];
    const isNewTerm = term !== old.term;
    const campaigns = role.endsWith('candidate') && (role !== old.role || isNewTerm);
    const votes = vote !== '' && (vote !== old.vote || isNewTerm);
    const stepsDown = old.role === 'leader' && role !== 'leader';
    // A pre-candidate becomes a candidate because it has won its pre-vote, not by a timeout.
    const isCampaign = campaigns && old.role !== 'pre-candidate' && !stepsDown;
    return campaigns || votes || stepsDown ? [{ at, isCampaign }] : [];
  });
}

/**
 * Reports whether a message starts a node, or reaches it from a leader that is not outdated.
 * @param {NodeHistory} node
 * @param {Message} message
 */
function resetsTimer(node, message) {
  if (message.fate !== 'received' || message.to !== node.id) return false;
  if (message.type === 'init') return true;
  const { rpc, term = 0 } = message.fields;
  const isFromLeader = rpc === 'AppendEntries' || rpc === 'InstallSnapshot';
  const isCurrent = isFromLeader && term >= (node.stateAt(message.end).term ?? 0);
  return isCurrent && targetOf(message) === node.id;
}

/** The election timers of all nodes over the whole run. */
export class ElectionTimers {
  /**
   * @param {Recording} run
   * @param {Map<string, NodeHistory>} histories
   */
  constructor(run, histories) {
    this.histories = histories;
    /** @type {Map<string, Timer[]>} */
    this.byNode = new Map();
    /** The longest timeout that has run out, or 0. */
    this.longest = 0;
    for (const node of run.isRaft ? histories.values() : []) {
      const heard = run.messages.filter((message) => resetsTimer(node, message))
        .map(({ end }) => ({ at: end, isCampaign: false }));
      const resets = [...resetsByState(node.states), ...heard].sort((a, b) => a.at - b.at);
      const timers = resets.map(({ at }, i) => (
        { at, end: resets[i + 1]?.at ?? run.to, expires: resets[i + 1]?.isCampaign ?? false }));
      this.byNode.set(node.id, timers);
      for (const { at, end, expires } of timers) {
        if (expires) this.longest = Math.max(this.longest, end - at);
      }
    }
  }

  /**
   * Returns a node's timer, or undefined if it does not run or the messages do not show it. The
   * share is how much of it is left. If the timeout is unknown, the share is measured against a
   * time that the timer does not reach, and so shows only the time since the reset.
   * @param {string} id
   * @param {number} time
   * @returns {{elapsed: number, timeout: number | undefined, share: number} | undefined}
   */
  timerAt(id, time) {
    const timer = latest(this.byNode.get(id) ?? [], time);
    const role = this.histories.get(id)?.stateAt(time).role;
    if (!timer || !this.longest || role === 'leader' || role === 'pre-candidate') return undefined;
    const [elapsed, length] = [time - timer.at, timer.end - timer.at];
    const scale = timer.expires ? length : Math.max(length, this.longest) * HEADROOM;
    return { elapsed, timeout: timer.expires ? length : undefined, share: 1 - elapsed / scale };
  }
}
