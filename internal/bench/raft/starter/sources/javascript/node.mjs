#!/usr/bin/env node
// A node for the Raft course. Your code goes into the class Raft; the rest is plumbing.
//
// Handlers, timers and callbacks run one at a time. Use after() instead of setTimeout, and the
// synchronous functions of node:fs. Stdout carries the messages, so print with log().
//
// For 'maelraft search', the same inputs must give the same messages: use neither Math.random nor
// Date. The search restarts a node by making a new Raft, so keep no file open between handlers.

import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';

// ---- Your node ----

/** All state of your node belongs in this object, not in global variables. */
class Raft {
  /** @param {Node} node */
  constructor(node) {
    this.node = node;
  }

  /** Runs once, after init and before any other handler. Start your timers here. */
  onStart() {
    // TODO: see 'maelraft help raft-election'.
  }

  /**
   * Handles a candidate's request. Its fields are in request.body.
   * @param {Message<RequestVote>} request
   */
  onRequestVote(request) {
    // TODO: this.node.reply(request, { type: 'request_vote_res', ... });
  }

  /**
   * Handles a leader's heartbeat or entries.
   * @param {Message<AppendEntries>} request
   */
  onAppendEntries(request) {
    // TODO: this.node.reply(request, { type: 'append_entries_res', ... });
  }

  /**
   * Handles a leader's snapshot. Only the sixth stage needs it.
   * @param {Message<InstallSnapshot>} request
   */
  onInstallSnapshot(request) {
    // TODO: see 'maelraft help raft-snapshots'.
  }

  /**
   * Handles a read, write or cas, from a client or forwarded by another node.
   * @param {Message<Op>} request
   */
  onClientRequest(request) {
    // TODO: see 'maelraft help raft-replication'.
    this.node.replyError(request, Code.temporarilyUnavailable, 'this node serves no clients yet');
  }
}

// ---- The messages of the course. Node adds msg_id and in_reply_to. ----

/**
 * A read, write or cas, as 'maelraft help lin-kv' shows it.
 * @typedef {{type: string, key: any, value?: any, from?: any, to?: any}} Op
 */

/** @typedef {{term: number, op: Op | null}} Entry */

/**
 * @typedef {object} RequestVote
 * @property {'request_vote'} type
 * @property {number} term
 * @property {string} candidate_id
 * @property {number} last_log_index
 * @property {number} last_log_term
 */

/** @typedef {{type: 'request_vote_res', term: number, vote_granted: boolean}} RequestVoteRes */

/**
 * @typedef {object} AppendEntries
 * @property {'append_entries'} type
 * @property {number} term
 * @property {string} leader_id
 * @property {number} prev_log_index
 * @property {number} prev_log_term
 * @property {Entry[]} entries
 * @property {number} leader_commit
 */

/** @typedef {{type: 'append_entries_res', term: number, success: boolean}} AppendEntriesRes */

/**
 * @typedef {object} InstallSnapshot
 * @property {'install_snapshot'} type
 * @property {number} term
 * @property {string} leader_id
 * @property {number} last_included_index
 * @property {number} last_included_term
 * @property {any} data the store, as any JSON
 */

/** @typedef {{type: 'install_snapshot_res', term: number}} InstallSnapshotRes */

/** Error codes. Each of these promises that the request had no effect, and never will. */
const Code = {
  notSupported: 10,
  temporarilyUnavailable: 11,
  keyDoesNotExist: 20,
  preconditionFailed: 22,
};

// ---- What your node can call ----

/** @typedef {{type: string, [field: string]: any}} Body */

/**
 * A received message. Its body has neither msg_id nor in_reply_to, so it can be forwarded.
 * @template B
 * @typedef {{src: string, msgId?: number, body: B}} Message
 */

class Timer {
  /**
   * @param {number} dueMs
   * @param {() => void} action
   */
  constructor(dueMs, action) {
    this.dueMs = dueMs;
    this.action = action;
    this.cancelled = false;
  }

  cancel() {
    this.cancelled = true;
  }
}

/** Gives your code its identity, the time, random numbers, timers and the network. */
class Node {
  /** @type {Timer[]} The earliest is the first. */
  #timers = [];
  /** @type {Map<number, (reply: Message<any>) => void>} */
  #callbacks = new Map();
  #lastMsgId;
  #seed;
  #draws = 0; // how many random numbers have been drawn

  /**
   * @param {{node_id: string, node_ids: string[], virtual_time?: {seed: number}}} init
   * @param {string | undefined} dataDir
   * @param {number} nowMs
   */
  constructor(init, dataDir, nowMs) {
    this.id = init.node_id;
    this.nodeIds = init.node_ids; // all nodes, this one included
    this.peers = this.nodeIds.filter((other) => other !== this.id);
    this.dataDir = dataDir; // undefined without --data-dir
    this.nowMs = nowMs; // the time of the current event; read no other clock
    this.#seed = init.virtual_time?.seed ?? Math.random();
    // With a random start, a reply to a request from before a restart matches no new request.
    this.#lastMsgId = Math.floor(this.random(0, 1e9));
    this.raft = new Raft(this);
  }

  /**
   * Returns a number from low to just below high. Use no other source of randomness.
   * @param {number} low
   * @param {number} high
   */
  random(low, high) {
    this.#draws += 1; // Math.random takes no seed, so the numbers come from a hash
    const hash = createHash('sha256').update(`${this.#seed} ${this.#draws}`).digest();
    return low + (hash.readUInt32BE() / 2 ** 32) * (high - low);
  }

  /**
   * Runs action once after a delay, unless the timer is cancelled.
   * @param {number} delayMs
   * @param {() => void} action
   * @returns {Timer}
   */
  after(delayMs, action) {
    const timer = new Timer(this.nowMs + delayMs, action);
    this.#timers.push(timer);
    this.#timers.sort((a, b) => a.dueMs - b.dueMs);
    return timer;
  }

  /**
   * Sends a message that expects no reply.
   * @param {string} dest
   * @param {Body} body
   */
  send(dest, body) {
    process.stdout.write(`${JSON.stringify({ src: this.id, dest, body })}\n`);
  }

  /**
   * Sends a request. onReply runs at most once: perhaps much later, perhaps never.
   * The reply may have the type 'error', and then has no term.
   * @param {string} dest
   * @param {Body} body
   * @param {(reply: Message<any>) => void} onReply
   */
  rpc(dest, body, onReply) {
    this.#lastMsgId += 1;
    this.#callbacks.set(this.#lastMsgId, onReply);
    this.send(dest, { ...body, msg_id: this.#lastMsgId });
  }

  /**
   * Answers a request, unless its sender expects no reply.
   * @param {Message<unknown>} request
   * @param {Body} body
   */
  reply(request, body) {
    if (request.msgId !== undefined) {
      this.send(request.src, { ...body, in_reply_to: request.msgId });
    }
  }

  /**
   * @param {Message<unknown>} request
   * @param {number} code
   * @param {string} text
   */
  replyError(request, code, text) {
    this.reply(request, { type: 'error', code, text });
  }

  /**
   * Writes a line to stderr, which the bench keeps in the node's log.
   * @param {...unknown} values
   */
  log(...values) {
    console.error(`${Math.round(this.nowMs)} ms ${this.id}:`, ...values);
  }

  // ---- The event loop. To add a message type, add a branch to #dispatch. ----

  /**
   * @param {string} src
   * @param {any} fields
   */
  #dispatch(src, fields) {
    const { msg_id: msgId, in_reply_to: inReplyTo, ...body } = fields;
    const message = { src, msgId, body };
    if (inReplyTo !== undefined) {
      const onReply = this.#callbacks.get(inReplyTo);
      this.#callbacks.delete(inReplyTo);
      onReply?.(message);
    } else if (body.type === 'init') {
      this.reply(message, { type: 'init_ok', virtual_time: body.virtual_time && true });
    } else if (body.type === 'request_vote') {
      this.raft.onRequestVote(message);
    } else if (body.type === 'append_entries') {
      this.raft.onAppendEntries(message);
    } else if (body.type === 'install_snapshot') {
      this.raft.onInstallSnapshot(message);
    } else if (['read', 'write', 'cas'].includes(body.type)) {
      this.raft.onClientRequest(message);
    } else {
      this.replyError(message, Code.notSupported, `unknown type ${body.type}`);
    }
  }

  /**
   * Advances the time, handles the message, if any, and runs the timers that are due.
   * @param {number} nowMs
   * @param {{src: string, body: Body}} [message]
   */
  step(nowMs, message) {
    this.nowMs = nowMs;
    if (message) this.#dispatch(message.src, message.body);
    const due = this.#timers.filter((timer) => timer.dueMs <= nowMs);
    this.#timers.splice(0, due.length);
    for (const timer of due) {
      if (!timer.cancelled) timer.action();
    }
  }

  /** @returns {number | undefined} when the next timer is due, if there is one */
  nextDueMs() {
    return this.#timers.find((timer) => !timer.cancelled)?.dueMs;
  }
}

/**
 * @param {any} init
 * @param {string | undefined} dataDir
 * @param {number} nowMs
 */
function startNode(init, dataDir, nowMs) {
  const node = new Node(init.body, dataDir, nowMs);
  node.step(nowMs, init);
  node.raft.onStart();
  return node;
}

function main() {
  const dataDir = parseArgs({ options: { 'data-dir': { type: 'string' } } }).values['data-dir'];
  const clockMs = () => performance.now();
  /** @type {Node | undefined} */
  let node;
  /** @type {NodeJS.Timeout | undefined} */
  let alarm;

  /** @param {any} [message] absent if the alarm has rung */
  function handle(message) {
    if (node) {
      node.step(clockMs(), message);
    } else if (message.body.type === 'init') { // earlier messages count as lost
      node = startNode(message, dataDir, clockMs());
    }
    clearTimeout(alarm);
    const dueMs = node?.nextDueMs();
    if (dueMs !== undefined) alarm = setTimeout(handle, Math.max(dueMs - clockMs(), 0));
  }

  /**
   * Handles an input in virtual time, where the bench tells the time and each init restarts.
   * @param {any} input
   */
  function takeTurn(input) {
    const nowMs = input.now / 1000;
    if (!node || input.body?.type === 'init') {
      node = startNode(input, dataDir, nowMs);
    } else {
      node.step(nowMs, input.body && input);
    }
    const dueMs = node.nextDueMs();
    const wake = dueMs === undefined ? null : Math.floor(dueMs * 1000) + 1; // µs, rounded up
    process.stdout.write(`${JSON.stringify({ wake })}\n`);
  }

  createInterface({ input: process.stdin })
    .on('line', (line) => {
      if (!line.trim()) return;
      const input = JSON.parse(line);
      if ('now' in input) takeTurn(input);
      else handle(input);
    })
    .on('close', () => clearTimeout(alarm));
}

main();
