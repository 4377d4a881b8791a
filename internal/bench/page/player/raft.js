// Infers each node's Raft state over time. Apart from kills and wipes, a node's state changes only
// when the node itself sends something, so the player shows what a node did, even if that breaks
// Raft's rules.

import { latest } from './recording.js';

/** @import {Fields, Message, Recording} from './recording.js' */

/**
 * @typedef {object} NodeState
 * @property {number} at when the state was first seen
 * @property {string} role "" if it is unknown
 * @property {number | undefined} term
 * @property {string} vote the node that it voted for in this term, or ""
 * @property {number} last the index of its last log entry
 * @property {number} commit
 * @property {number} snapshot the last index that its snapshot covers, or 0 if none is known
 */

/**
 * A snapshot, or a chunk of one, that has been delivered to a node.
 * @typedef {{index: number, request: Message, leader: NodeHistory}} Offer
 */

/** @typedef {{term: number, variant: number}} Entry */

// A node can claim any index, so loops over indexes that no message spells out are bounded.
const MAX_SPAN = 1000;
// How many requests of one kind may await a node's reply.
const MAX_UNANSWERED = 200;
// How many entries before the commit index are executed. The effect of earlier ones is unknown.
export const MAX_EXECUTED = 2000;

/** The state of a node that has shown nothing yet. */
const NO_STATE = { role: '', term: undefined, vote: '', last: 0, commit: 0, snapshot: 0 };

/** The states and the log of one node over the whole run. */
export class NodeHistory {
  /** @param {string} id */
  constructor(id) {
    this.id = id;
    /** @type {NodeState} the state that is being built */
    this.state = { at: -Infinity, ...NO_STATE };
    this.states = [{ ...this.state }];
    /** @type {Map<number, {at: number, entry: Entry | undefined}[]>} the versions of each index */
    this.slots = new Map();
    /** @type {Message[]} */
    this.unanswered = [];
    /** @type {Offer[]} those that the node may yet install */
    this.offers = [];
  }

  /** @param {number} time */
  stateAt(time) {
    return latest(this.states, time) ?? this.states[0];
  }

  /**
   * Returns the entry at an index, or undefined if no message has shown it.
   * @param {number} index
   * @param {number} [time]
   */
  entryAt(index, time = Infinity) {
    return latest(this.slots.get(index) ?? [], time)?.entry;
  }

  /**
   * @param {number} index
   * @param {Entry | undefined} entry
   */
  setEntry(index, entry) {
    const versions = this.slots.get(index) ?? [];
    versions.push({ at: this.state.at, entry });
    this.slots.set(index, versions);
  }

  /**
   * Sets the length of the log, and forgets the entries and any snapshot beyond it.
   * @param {number} last
   */
  setLast(last) {
    for (let n = Math.min(this.state.last - last, MAX_SPAN); n > 0; n--) {
      if (this.entryAt(last + n)) this.setEntry(last + n, undefined);
    }
    this.state.last = last;
    if (last < this.state.snapshot) Object.assign(this.state, { snapshot: 0, commit: 0 });
  }

  /**
   * Records the node's own statement that its entry at an index has a term.
   * @param {number} index
   * @param {number | undefined} term
   */
  setTermAt(index, term) {
    if (term === undefined || this.entryAt(index)?.term === term) return;
    this.setEntry(index, { term, variant: 0 });
  }

  /**
   * Stores the entries of an AppendEntries request. A conflict truncates the log.
   * @param {Fields} request
   * @returns {number} the index of the request's last entry
   */
  store({ prevLogIndex = 0, entries = [] }) {
    let index = prevLogIndex;
    for (const run of entries) {
      for (let n = 0; n < run.count; n++) {
        const old = this.entryAt(++index);
        if (old?.term === run.term && old.variant === run.variant) continue;
        if (old && old.term !== run.term) this.setLast(index);
        this.setEntry(index, run);
      }
    }
    this.state.last = Math.max(this.state.last, index);
    return index;
  }

  /**
   * Fills the unknown entries up to an index from the log of the leader that it matches.
   * @param {NodeHistory} leader
   * @param {number} index
   * @param {number} time when the leader had that log
   */
  fillFrom(leader, index, time) {
    this.state.last = Math.max(this.state.last, index);
    for (let n = 0; n < MAX_SPAN && !this.entryAt(index - n); n++) {
      const entry = leader.entryAt(index - n, time);
      if (!entry) return;
      this.setEntry(index - n, entry);
    }
  }

  /**
   * Records that the node has a snapshot up to an index. A snapshot has only committed entries.
   * @param {number} index
   */
  compact(index) {
    for (const name of /** @type {const} */ (['snapshot', 'commit', 'last'])) {
      this.state[name] = Math.max(this.state[name], index);
    }
  }

  /**
   * Reports whether the log is known to lack the last entry of a snapshot.
   * @param {Offer} offer
   */
  lacks({ index, request: { fields: { lastIncludedTerm } } }) {
    if (index > this.state.last) return true;
    const entry = this.entryAt(index);
    return entry !== undefined && entry.term !== (lastIncludedTerm ?? entry.term);
  }

  /**
   * Installs a snapshot by the rules of Figure 13, unless the node has committed as much. The
   * history keeps the leader's entries in its place, because they determine the stored values.
   * @param {Offer} offer
   */
  install(offer) {
    const { index, request, leader } = offer;
    const { commit } = this.state;
    if (index <= commit) return;
    const discardsLog = this.lacks(offer);
    if (discardsLog) this.setLast(index);
    for (let n = Math.min(index - commit, MAX_EXECUTED) - 1; n >= 0; n--) {
      const entry = leader.entryAt(index - n, request.sent);
      if (entry || discardsLog) this.setEntry(index - n, entry);
    }
    this.compact(index);
    this.offers = this.offers.filter((other) => other.index > index);
  }

  /**
   * Handles the node's statement that its log reaches an index. If only a snapshot can have taken
   * it there, the node has installed that snapshot, in however many chunks.
   * @param {number} reached
   * @param {Message[]} requests the AppendEntries that it may have stored since its last reply
   */
  installIfNeeded(reached, requests) {
    /** @type {(index: number) => boolean} */
    const cameAsEntry = (index) => requests.some(
      ({ fields }) => (fields.prevLogIndex ?? 0) < index && index <= endOf(fields));
    const newest = this.offers.filter(({ index }) => index <= reached)
      .sort((a, b) => a.index - b.index).at(-1);
    if (newest && this.lacks(newest) && !cameAsEntry(newest.index)) this.install(newest);
  }

  /**
   * Removes and returns the AppendEntries requests that a reply answers. A reply without a request
   * id answers the requests up to its matchIndex, or else the oldest one.
   * @param {string} leader
   * @param {Fields} reply
   */
  takeAnswered(leader, { inReplyTo, matchIndex, success, term }) {
    const open = this.unanswered.filter((request) => originOf(request) === leader);
    let answered = open.slice(0, 1);
    if (inReplyTo !== undefined) {
      answered = open.filter((request) => request.fields.msgId === inReplyTo);
    } else if (success && matchIndex !== undefined) {
      answered = open.filter(({ fields }) => fields.term === term && endOf(fields) <= matchIndex);
    }
    this.unanswered = this.unanswered.filter((request) => !answered.includes(request));
    return answered;
  }

  /** Forgets all that the node has shown so far, because its data directory has been emptied. */
  wipe() {
    for (const index of this.slots.keys()) {
      if (this.entryAt(index)) this.setEntry(index, undefined);
    }
    Object.assign(this.state, NO_STATE);
    this.offers = [];
  }

  /** Appends the state that is being built to the history, if it has changed. */
  save() {
    const old = this.states[this.states.length - 1];
    const names = /** @type {const} */ (['role', 'term', 'vote', 'last', 'commit', 'snapshot']);
    if (names.some((name) => old[name] !== this.state[name])) this.states.push({ ...this.state });
  }
}

/** @param {Message} message */
export const originOf = (message) => message.fields.origin ?? message.from;
/** @param {Message} message */
export const targetOf = (message) => message.fields.target ?? message.to;

/**
 * Returns the index of the last entry that an AppendEntries request covers.
 * @param {Fields} request
 */
export function endOf({ prevLogIndex = 0, entries = [] }) {
  return entries.reduce((index, run) => index + run.count, prevLogIndex);
}

/**
 * Reports whether a reply acknowledges a whole snapshot. Figure 13 gives the reply no result, so it
 * looks the same for a chunk, and differs only in its term for a stale request.
 * @param {Fields} reply
 * @param {Fields} request the InstallSnapshot that it answers
 */
export function acceptsSnapshot(reply, request) {
  return !request.chunk && reply.term === request.term && reply.success !== false;
}

/**
 * @param {NodeHistory} node
 * @param {Fields} reply
 * @param {NodeHistory} leader
 */
function observeSnapshotReply(node, reply, leader) {
  if (reply.inReplyTo === undefined) return; // the node's next acknowledgement will tell
  const offer = node.offers.findLast(
    (other) => other.leader === leader && other.request.fields.msgId === reply.inReplyTo);
  if (!offer || !acceptsSnapshot(reply, offer.request.fields)) return;
  node.state.role = 'follower';
  node.install(offer);
}

/**
 * @param {NodeHistory} node
 * @param {Fields} reply
 * @param {NodeHistory} leader
 */
function observeAppendReply(node, reply, leader) {
  const requests = node.takeAnswered(leader.id, reply);
  if (!reply.success) return;
  node.state.role = 'follower';
  const starts = requests.map(({ fields }) => fields.prevLogIndex ?? 0);
  node.installIfNeeded(Math.max(reply.matchIndex ?? 0, ...starts), requests);
  for (const { fields, sent } of requests) {
    node.fillFrom(leader, fields.prevLogIndex ?? 0, sent);
    const commit = Math.min(fields.leaderCommit ?? 0, node.store(fields));
    node.state.commit = Math.max(node.state.commit, commit);
  }
  node.fillFrom(leader, reply.matchIndex ?? 0, node.state.at);
}

/**
 * Records the end of a node's log as the node states it.
 * @param {NodeHistory} node
 * @param {Fields} fields
 */
function observeLogEnd(node, { lastLogIndex, lastLogTerm }) {
  if (lastLogIndex === undefined) return;
  node.installIfNeeded(lastLogIndex, node.unanswered);
  node.setLast(lastLogIndex);
  node.setTermAt(lastLogIndex, lastLogTerm);
}

/**
 * Updates a node's state from a message that it sent.
 * @param {NodeHistory} node
 * @param {Fields} fields
 * @param {NodeHistory | undefined} peer the receiver
 */
function observeSend(node, fields, peer) {
  const { state } = node;
  const { rpc = '', term = state.term } = fields;
  // A pre-vote is about a term that has not begun.
  if (!rpc.startsWith('PreVote') && term !== state.term) {
    Object.assign(state, { term, role: 'follower', vote: '' });
  }
  switch (rpc) {
    case 'status':
      state.role = fields.role ?? state.role;
      state.vote = fields.votedFor ?? state.vote;
      observeLogEnd(node, fields);
      state.commit = fields.commitIndex ?? state.commit;
      state.snapshot = Math.max(state.snapshot, fields.snapshotIndex ?? 0);
      break;
    case 'PreVote':
      state.role = 'pre-candidate';
      observeLogEnd(node, fields);
      break;
    case 'RequestVote':
      Object.assign(state, { role: 'candidate', vote: node.id });
      observeLogEnd(node, fields);
      break;
    case 'RequestVote reply':
      if (fields.voteGranted && peer) Object.assign(state, { role: 'follower', vote: peer.id });
      break;
    case 'AppendEntries':
      state.role = 'leader';
      state.commit = Math.max(state.commit, fields.leaderCommit ?? 0);
      node.setTermAt(fields.prevLogIndex ?? 0, fields.prevLogTerm);
      node.store(fields);
      break;
    case 'InstallSnapshot':
      state.role = 'leader';
      if (fields.lastIncludedIndex === undefined) break;
      node.compact(fields.lastIncludedIndex);
      node.setTermAt(fields.lastIncludedIndex, fields.lastIncludedTerm);
      break;
    case 'InstallSnapshot reply':
      if (peer) observeSnapshotReply(node, fields, peer);
      break;
    case 'AppendEntries reply':
      if (peer) observeAppendReply(node, fields, peer);
      break;
  }
}

/**
 * Records the delivery of an InstallSnapshot, unless it is stale or does not say where it ends.
 * @param {NodeHistory} node
 * @param {Message} request
 * @param {NodeHistory} leader
 */
function observeOffer(node, request, leader) {
  const { lastIncludedIndex: index, term = 0 } = request.fields;
  if (index === undefined || term < (node.state.term ?? 0)) return;
  if (node.offers.push({ index, request, leader }) > MAX_UNANSWERED) node.offers.shift();
}

/**
 * Updates a node's state from a message that was delivered to it.
 * @param {NodeHistory} node
 * @param {Message} message
 * @param {NodeHistory | undefined} peer the sender
 */
function observeDelivery(node, message, peer) {
  if (message.type === 'init') { // the node has started, or restarted
    Object.assign(node.state, { role: '', commit: node.state.snapshot });
    node.unanswered = [];
  } else if (message.fields.rpc === 'InstallSnapshot') {
    if (peer) observeOffer(node, message, peer);
  } else if (node.unanswered.push(message) > MAX_UNANSWERED) {
    node.unanswered.shift();
  }
}

/**
 * A change of one node's state.
 * @typedef {{at: number, id: string, observe: (node: NodeHistory) => void}} NodeEvent
 */

/**
 * Returns the effects of kills and wipes. A role does not outlast its process.
 * @param {Recording} run
 * @returns {NodeEvent[]}
 */
function killEvents({ phases }) {
  return phases.flatMap(({ at, down = [], wiped = [] }) => down.map((id) => ({
    at,
    id,
    observe(node) {
      node.state.role = '';
      if (wiped.includes(id)) node.wipe();
    },
  })));
}

/**
 * Returns the history of each node.
 * @param {Recording} run
 */
export function inferHistories(run) {
  const histories = new Map(run.nodes.map((id) => [id, new NodeHistory(id)]));
  /** @type {NodeEvent[]} */
  const events = [];
  for (const message of run.all) {
    const { rpc } = message.fields;
    if (rpc && message.from === originOf(message)) {
      events.push({
        at: message.sent,
        id: message.from,
        observe: (node) => observeSend(node, message.fields, histories.get(targetOf(message))),
      });
    }
    const delivered = message.fate === 'received' && message.to === targetOf(message);
    const isFromLeader = rpc === 'AppendEntries' || rpc === 'InstallSnapshot';
    if (delivered && (isFromLeader || message.type === 'init')) {
      events.push({
        at: message.end,
        id: message.to,
        observe: (node) => observeDelivery(node, message, histories.get(originOf(message))),
      });
    }
  }
  for (const { at, id, observe } of events.concat(killEvents(run)).sort((a, b) => a.at - b.at)) {
    const node = histories.get(id);
    if (!node) continue;
    node.state.at = at;
    observe(node);
    node.save();
  }
  return histories;
}

/**
 * Returns the terms in which entries were created, in ascending order. Term 0 is not among them,
 * because its entry is a placeholder.
 * @param {Map<string, NodeHistory>} histories
 */
export function termsOfEntries(histories) {
  /** @type {Set<number>} */
  const terms = new Set();
  for (const { slots } of histories.values()) {
    for (const versions of slots.values()) {
      for (const { entry } of versions) if (entry?.term) terms.add(entry.term);
    }
  }
  return [...terms].sort((a, b) => a - b);
}
