// Chooses the messages that matter at a moment. This file does not touch the page.

import { during } from './recording.js';

/** @import {Mark, MarkOperation, Message, Recording} from './recording.js' */

/**
 * Reports whether a message is a heartbeat or an acknowledgement that has been delivered. A Raft
 * sends these all the time.
 * @param {Message} message
 */
export function isRoutine({ fields: { rpc, entries, success }, fate }) {
  const isHeartbeat = rpc === 'AppendEntries' && !entries?.length;
  return fate === 'received' && (isHeartbeat || (rpc === 'AppendEntries reply' && !!success));
}

/**
 * Returns the operation of a mark that the viewer examines at a time: the one that completes then,
 * or else one that is in progress. It prefers a wrong one.
 * @param {Mark} mark
 * @param {number} time
 * @returns {MarkOperation | undefined}
 */
export function operationAt({ operations = [] }, time) {
  const open = operations.filter(({ sent, end }) => sent <= time && time <= end);
  return open.find(({ end }) => end === time) ?? open.find(({ blame }) => blame) ?? open[0];
}

/**
 * Returns an operation's request and reply, and what its node exchanged with services and other
 * nodes in between. The latter may belong to other operations: the bench cannot tell.
 * @param {Recording} run
 * @param {MarkOperation} operation
 */
export function messagesOf({ messages, nodes, services }, { sent, end, node, client }) {
  /** @type {(message: Message, others: string[]) => boolean} */
  const isWith = ({ from, to }, others) => (
    from === node ? others.includes(to) : to === node && others.includes(from));
  const meanwhile = during(messages, sent, end);
  const own = meanwhile.filter((message) => message.sent >= sent && isWith(message, [client]));
  const first = own.find(({ to }) => to === node)?.end ?? sent;
  const last = own.findLast(({ from }) => from === node)?.sent ?? end;
  const partners = [...nodes, ...services];
  return meanwhile.filter((message) => {
    const handled = message.from === node ? message.sent : message.end;
    const isBetween = first <= handled && handled <= last && isWith(message, partners);
    const isPacket = message.type === 'ip_packet'; // of a wrapped server, and so unreadable
    return own.includes(message) || (isBetween && !isRoutine(message) && !isPacket);
  });
}
