// Describes the operations of clients. A read, write or cas has the same words in the history, in a
// message and in a log entry: "read key 2", "write key 2: 1" and "cas key 2: 1 to 3".

import { itemsOf, membersOf } from './json.js';

/** @import {Recording} from './recording.js' */

/** @type {Record<string, string>} */
export const OUTCOME_SIGNS = {
  pending: '…', ok: '✓', refused: '≠', failed: '✕', unknown: '?', wrong: '!', conflicting: '‼',
};
/** @type {Record<string, string>} by the outcome in the history */
const OUTCOME_REMARKS = { ok: '', refused: ' (refused)', fail: ' (unserved)', info: ' (unknown)' };

/**
 * Returns 1 for the outcome of an operation that a finding blames, and otherwise 0.
 * @param {string} outcome
 */
export const blameOf = (outcome) => Number(outcome === 'wrong' || outcome === 'conflicting');

/**
 * Returns "" unless the arguments, which are JSON texts, make a read, a write or a cas.
 * @param {string} name
 * @param {Record<string, string | undefined>} args
 */
function wordRequest(name, { key, value, from, to }) {
  if (!key) return '';
  if (name === 'read') return `read key ${key}`;
  if (name === 'write' && value) return `write key ${key}: ${value}`;
  if (name === 'cas' && from && to) return `cas key ${key}: ${from} to ${to}`;
  return '';
}

/**
 * Describes a request's body or an entry's command. It returns "" for any other JSON text.
 * @param {string} json
 */
export function requestIn(json) {
  if (!json.endsWith('}')) return ''; // a truncated text may end within a value
  const members = Object.fromEntries(membersOf(json));
  const names = [members.type, members.op].map((name = '') => name.slice(1, -1).toLowerCase());
  return wordRequest(names[0], members) || wordRequest(names[1], members);
}

/**
 * Describes all requests in a JSON text, at any depth.
 * @param {string} json
 * @returns {string[]}
 */
export function requestsWithin(json) {
  const request = requestIn(json);
  if (request) return [request];
  const values = json.startsWith('{') ? [...membersOf(json).values()] : itemsOf(json);
  return values.flatMap(requestsWithin);
}

/**
 * Describes an operation of lin-kv from its text in the history, such as "cas [2,[1,3]]: ok".
 * @param {Recording} run
 * @param {string} text
 * @returns {{request: string, answered: string, remark: string} | undefined}
 */
function readKeyed({ hasKeys }, text) {
  const [, name, pair, outcome, code] = /^(\w+) (\[.*\]): (\w+)(?: \((.*)\))?$/.exec(text) ?? [];
  if (!hasKeys || !pair) return undefined;
  const [key, value = ''] = itemsOf(pair);
  const [from, to] = itemsOf(value);
  const request = wordRequest(name, { key, value, from, to });
  if (!request) return undefined;
  if (name === 'read' && (outcome === 'ok' || code === 'key-does-not-exist')) {
    const found = outcome === 'ok' ? value : 'no such key';
    return { request, answered: `${request}: ${found}`, remark: '' };
  }
  return { request, answered: request, remark: OUTCOME_REMARKS[outcome] };
}

/**
 * Describes an operation that has ended, with its outcome in words.
 * @param {Recording} run
 * @param {{text: string}} operation
 */
export function describeEnded(run, { text }) {
  const keyed = readKeyed(run, text);
  return keyed ? keyed.answered + keyed.remark : text;
}

/**
 * Describes an operation as its client sees it: the result appears with the reply.
 * @param {Recording} run
 * @param {{text: string}} operation
 * @param {string} outcome
 */
export function describeOperation(run, { text }, outcome) {
  if (outcome === 'wrong') return `! wrong: ${describeEnded(run, { text }).replace(/: ok$/, '')}`;
  const plain = text.replace(/: (ok|refused|fail|info)\b[^:]*$/, '');
  const { request, answered } = readKeyed(run, text)
    ?? { request: plain.startsWith('read') ? 'read' : plain, answered: plain };
  return `${OUTCOME_SIGNS[outcome]} ${outcome === 'pending' ? request : answered}`;
}
