// Turns messages and the state of the cluster into text.

import { endOf, originOf, targetOf } from './raft.js';

/** @import {Entry} from './raft.js' */
/** @import {Playback} from './playback.js' */
/** @import {Fields, Message} from './recording.js' */

/** @param {number} time */
export const seconds = (time) => `${(time / 1000).toFixed(4)} s`;

/**
 * @param {string} text
 * @param {number} length
 */
export function shorten(text, length) {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}

/**
 * Returns an entry's term. Primes tell apart different entries of the same index and term.
 * @param {Entry} entry
 */
export const entryLabel = (entry) => `${entry.term}${'′'.repeat(Math.min(entry.variant, 3))}`;

/**
 * @param {number} first
 * @param {number} last
 */
const indexRange = (first, last) => (first === last ? `${first}` : `${first}–${last}`);

/** @param {Fields} fields */
function describeEntries({ prevLogIndex = 0, entries = [] }) {
  let last = prevLogIndex;
  const runs = entries.map((run) => {
    last += run.count;
    return `${indexRange(last - run.count + 1, last)} (term ${entryLabel(run)})`;
  });
  return runs.join(', ') || 'none (heartbeat)';
}

/**
 * Returns the fields of a Raft message, with the names and in the order of the paper's Figure 2.
 * @param {Message} message
 * @returns {[string, string][]}
 */
export function figure2Fields(message) {
  const { fields } = message;
  const isVoteRequest = fields.rpc === 'RequestVote' || fields.rpc === 'PreVote';
  const isAppend = fields.rpc === 'AppendEntries';
  const rows = {
    term: fields.term,
    candidateId: isVoteRequest ? originOf(message) : undefined,
    leaderId: isAppend || fields.rpc === 'InstallSnapshot' ? originOf(message) : undefined,
    lastLogIndex: fields.lastLogIndex,
    lastLogTerm: fields.lastLogTerm,
    prevLogIndex: fields.prevLogIndex,
    prevLogTerm: fields.prevLogTerm,
    leaderCommit: fields.leaderCommit,
    'entries[]': isAppend ? describeEntries(fields) : undefined,
    lastIncludedIndex: fields.lastIncludedIndex,
    lastIncludedTerm: fields.lastIncludedTerm,
    voteGranted: fields.voteGranted,
    success: fields.success,
    matchIndex: fields.matchIndex,
  };
  return Object.entries(rows).flatMap(([name, value]) => (
    value === undefined ? [] : [[name, String(value)]]));
}

/**
 * Returns the few words that are written beside a message in flight.
 * @param {Message} message
 */
export function messageLabel({ fields, type }) {
  switch (fields.rpc) {
    case 'RequestVote':
      return 'vote?';
    case 'PreVote':
      return 'pre-vote?';
    case 'RequestVote reply':
    case 'PreVote reply':
      return fields.voteGranted ? 'yes' : 'no';
    case 'AppendEntries':
      if (!fields.entries?.length) return '';
      return `#${indexRange((fields.prevLogIndex ?? 0) + 1, endOf(fields))}`;
    case 'AppendEntries reply':
      return fields.success ? '' : 'rejected';
    case 'InstallSnapshot':
      return `${fields.chunk ? 'chunk' : 'snapshot'} ≤${fields.lastIncludedIndex ?? '?'}`;
    case 'InstallSnapshot reply':
      return '';
    default:
      return shorten(type, 16);
  }
}

/**
 * @param {Message} message
 * @param {string} [request] the words for it, if it is a read, a write or a cas
 */
export function messageTitle(message, request = '') {
  const name = request ? `${request},` : message.fields.rpc ?? message.type;
  const title = `${name} ${originOf(message)} → ${targetOf(message)}`;
  const isRelayed = originOf(message) !== message.from || targetOf(message) !== message.to;
  return isRelayed ? `${title} (hop ${message.from} → ${message.to})` : title;
}

/** @param {Message} message */
export function describeFate({ id, sent, end, fate, fields: { loss } }) {
  let outcome = `${fate} after ${(end - sent).toFixed(1)} ms`;
  if (fate === 'lost') outcome = loss ? `not delivered: ${loss}` : 'not delivered';
  return `Sent at ${seconds(sent)}, ${outcome}; id ${id}`;
}

/**
 * Names a crash that has happened, a change of members in progress, and the number of voters.
 * @param {Playback} playback
 */
function describeMembers({ run, time, crash, era }) {
  const change = run.marks.find(({ kind, at, to = 0 }) => (
    kind === 'change' && at <= time && time <= to));
  return [
    crash && crash.at <= time ? crash.title : '',
    change?.title ?? '',
    era ? `${era.voters.join(' or ')} of ${run.nodes.length} nodes vote` : '',
  ];
}

/**
 * Names the leaders, the running scenario, the active faults and the members.
 * @param {Playback} playback
 */
export function describeSituation(playback) {
  const { run, leaders, time, phase } = playback;
  const scenario = run.scenarios.find(({ from, to }) => from <= time && time < to);
  const faults = [
    scenario && !run.lesson ? `Scenario ${scenario.name} controls the network` : '',
    phase.text ?? '',
    ...describeMembers(playback),
  ].filter(Boolean);
  if (!scenario && !faults.length) faults.push('No fault');
  if (!run.isRaft) return faults.join(' · ');
  const leading = leaders.map(({ id, term }) => `${id} leads term ${term}`);
  return [leading.join(', ') || 'No leader', ...faults].join(' · ');
}
