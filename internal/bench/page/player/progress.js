// Infers each leader's nextIndex and matchIndex for its followers, from the requests that it sends
// and the replies that reach it.

import { acceptsSnapshot, endOf, originOf, targetOf } from './raft.js';
import { latest } from './recording.js';

/** @import {Fields, Message, Recording} from './recording.js' */

/**
 * What a leader knows of one follower. An index is undefined if the messages do not show it.
 * @typedef {{at: number, next: number | undefined, match: number | undefined}} Progress
 */

/** @typedef {{versions: Progress[], requests: Map<number, Fields>}} Replication */

/**
 * Returns the progress after a successful reply.
 * @param {Progress} old
 * @param {Fields} reply
 * @param {Map<number, Fields>} requests by their msgId
 */
function afterAcknowledgement(old, { matchIndex, inReplyTo }, requests) {
  const request = requests.get(inReplyTo ?? NaN);
  const index = request?.prevLogIndex === undefined ? matchIndex : endOf(request);
  if (index === undefined) return { next: undefined, match: undefined };
  const match = Math.max(old.match ?? index, index);
  return { next: Math.max(old.next ?? 0, match + 1), match };
}

/**
 * Returns the progress after a reply to InstallSnapshot.
 * @param {Progress} old
 * @param {Fields} reply
 * @param {Map<number, Fields>} requests by their msgId
 */
function afterSnapshot(old, reply, requests) {
  const request = requests.get(reply.inReplyTo ?? NaN);
  if (!request || !acceptsSnapshot(reply, request)) return old;
  return afterAcknowledgement(old, { matchIndex: request.lastIncludedIndex }, requests);
}

/** @param {Fields} fields */
const isReplication = ({ rpc }) => rpc === 'AppendEntries' || rpc === 'InstallSnapshot';

/**
 * Returns the time at which a message changes its leader's progress, or undefined.
 * @param {Message} message
 */
function progressTime(message) {
  const { fields, from, to, fate } = message;
  if (isReplication(fields) && from === originOf(message)) return message.sent;
  const acknowledges = fields.rpc === 'AppendEntries reply' && fields.success
    || fields.rpc === 'InstallSnapshot reply';
  return acknowledges && fate === 'received' && to === targetOf(message) ? message.end : undefined;
}

/** The progress of all followers, under all leaders of the run. */
export class FollowerProgress {
  /** @param {Recording} run */
  constructor(run) {
    /** @type {Map<string, Replication>} by "leader,term,follower" */
    this.replications = new Map();
    /** A new leader's matchIndex is 0, but the recording may begin in the middle of a term. */
    this.firstMatch = run.hasStart ? 0 : undefined;
    const events = run.messages.flatMap((message) => {
      const at = progressTime(message);
      return at === undefined ? [] : [{ at, message }];
    });
    for (const { at, message } of events.sort((a, b) => a.at - b.at)) this.observe(at, message);
  }

  /**
   * @param {number} at
   * @param {Message} message
   */
  observe(at, message) {
    const { fields } = message;
    const isRequest = isReplication(fields);
    const ends = [originOf(message), fields.term, targetOf(message)];
    const name = String(isRequest ? ends : ends.reverse());
    /** @type {Replication} */
    const replication = this.replications.get(name) ?? { versions: [], requests: new Map() };
    this.replications.set(name, replication);
    const { versions, requests } = replication;
    const old = versions.at(-1) ?? { at, next: undefined, match: this.firstMatch };
    if (!isRequest) {
      const after = fields.rpc === 'AppendEntries reply' ? afterAcknowledgement : afterSnapshot;
      versions.push({ ...after(old, fields, requests), at });
      return;
    }
    if (fields.msgId !== undefined) requests.set(fields.msgId, fields);
    const next = fields.prevLogIndex === undefined ? undefined : fields.prevLogIndex + 1;
    versions.push({ at, next, match: old.match });
  }

  /**
   * Returns a follower's progress, or undefined until the leader has sent it a request.
   * @param {{id: string, term: number | undefined}} leader
   * @param {string} follower
   * @param {number} time
   */
  progressAt({ id, term }, follower, time) {
    return latest(this.replications.get(String([id, term, follower]))?.versions ?? [], time);
  }
}
