// Summarizes a message's body for the list of messages. An opened message shows the body itself.

import { itemsOf, membersOf } from './json.js';
import { requestIn, requestsWithin } from './operations.js';

// The fields that only the protocol and the bench need.
const INTERNAL_FIELDS = ['msg_id', 'in_reply_to', 'virtual_time'];
// The fields that the words for a read, a write or a cas already have.
const REQUEST_FIELDS = ['op', 'key', 'value', 'from', 'to'];

/**
 * Lists the members of an object, except for the internal and the omitted ones.
 * @param {Map<string, string>} members
 * @param {string[]} omitted
 * @returns {string}
 */
function listMembers(members, omitted) {
  return [...members].filter(([name]) => ![...INTERNAL_FIELDS, ...omitted].includes(name))
    .map(([name, value]) => `${name}: ${describeValue(value)}`).join(', ');
}

/**
 * @param {string} json
 * @returns {string}
 */
function describeValue(json) {
  if (json.startsWith('[')) return `[${itemsOf(json).map(describeValue).join(', ')}]`;
  if (!json.startsWith('{')) return json;
  return requestIn(json) || `{${listMembers(membersOf(json), [])}}`;
}

/**
 * Returns what a body says beyond its type, or beyond its request if it is a read, write or cas.
 * @param {string} body
 * @returns {string}
 */
export function describeBody(body) {
  const members = membersOf(body);
  if (requestIn(body)) return listMembers(members, ['type', ...REQUEST_FIELDS]);
  // Maelraft's node wraps what it relays or proxies in its own bookkeeping.
  const isRelay = members.get('type') === '"relay"' && members.has('heard');
  const isProxied = members.has('number') && members.has('life');
  if (isRelay || isProxied) {
    const wrapped = members.get('body') ?? '';
    return requestIn(wrapped) || describeBody(wrapped);
  }
  // Its Raft messages have rounds, sequence numbers and clock readings beside any commands.
  const isNative = members.has('term') && members.get('message')?.startsWith('{');
  if (isNative) return requestsWithin(body).join(', ') || `term: ${members.get('term')}`;
  return listMembers(members, ['type']);
}
