// Writes each node's stored values and the operations of its clients beside it.

import { shorten } from './describe.js';
import { addLabelText, LINE_HEIGHT, spotsBeside } from './labels.js';
import { blameOf, describeOperation } from './operations.js';
import { CLIENT_LANE, outerSide } from './ring.js';
import { storeAt } from './values.js';

/** @import {Label, Size} from './labels.js' */
/** @import {Playback} from './playback.js' */
/** @import {Point, Ring} from './ring.js' */

// Limits that keep a busy moment legible.
const MAX_OPERATIONS = 3;
const MAX_VALUES = 2;
const MAX_LETTERS = 34;
// The average width of a letter in an operation, in pixels.
const LETTER_WIDTH = 7.6;
// The operations stand above the lane of the clients' messages, and the values below it. A row is a
// distance from the node's center.
const ROWS_ABOVE = [1, 2, 3].map((n) => CLIENT_LANE.row - n * LINE_HEIGHT);
const ROW_BELOW = CLIENT_LANE.row + LINE_HEIGHT;

/**
 * @param {Ring} ring
 * @param {Point} node
 * @param {Size} size
 */
function spotsOfValues(ring, node, size) {
  const { center, radius, reach, roomy } = ring;
  const side = outerSide(ring, node);
  if (!roomy) { // above or below the node, or else inside the ring
    const outward = (node.y < center.y ? -1 : 1) * (reach + LINE_HEIGHT / 2 + 1);
    const inner = spotsBeside(ring, node, -side, [0, LINE_HEIGHT], size);
    return [{ x: node.x, y: node.y + outward }, ...inner];
  }
  // A node on the ring's axis has links below it, and no operations on its left.
  if (Math.abs(node.x - center.x) < 1) return spotsBeside(ring, node, -1, [0, ...ROWS_ABOVE], size);
  return spotsBeside(ring, node, side, [Math.max(radius * 0.8, ROW_BELOW), ...ROWS_ABOVE], size);
}

/**
 * Writes the most recently changed values of each running node.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @returns {Label[]}
 */
export function addValues(root, ring, playback) {
  const { run, histories, time } = playback;
  const most = ring.roomy ? MAX_VALUES : 1;
  return [...ring.places].flatMap(([id, place]) => {
    const node = histories.get(id);
    if (!node || !playback.storesValues(id)) return [];
    const { values, complete } = storeAt(run, node, time);
    const shown = [...values].slice(-most).sort()
      .map(([key, value]) => `${shorten(key, 5)}: ${shorten(value, 5)}`);
    if (values.size > most || !complete) shown.push(values.size ? '…' : 'unknown');
    const attributes = { class: 'values', 'data-values': id };
    const element = addLabelText(root, attributes, `{${shown.join(', ')}}`);
    return { element, spots: (size) => spotsOfValues(ring, place, size) };
  });
}

/**
 * Breaks a wrong operation after a colon if it is too long, so that its result remains visible.
 * @param {string} text
 * @param {number} letters how many fit in a line
 */
function breakAfterColon(text, letters) {
  if (text.length <= letters) return [text];
  const end = text.lastIndexOf(': ', letters - 1) + 2;
  return [text.slice(0, end), shorten(text.slice(end), letters)];
}

/**
 * Writes the latest operations of each node's clients. A wrong one is always among them.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @returns {Label[]} for each node, the most important first
 */
export function addOperations(root, ring, playback) {
  const { center, reach, places } = ring;
  const operations = playback.visibleOperations();
  return [...places].flatMap(([id, place]) => {
    const own = operations.filter((operation) => operation.node === id).map((operation) => {
      const outcome = playback.outcomeOf(operation);
      return { text: describeOperation(playback.run, operation, outcome), outcome };
    }).sort((a, b) => blameOf(a.outcome) - blameOf(b.outcome));
    const lines = own.slice(-MAX_OPERATIONS);
    if (own.length > MAX_OPERATIONS) {
      lines[0] = { text: `${own.length - MAX_OPERATIONS + 1} more`, outcome: 'more' };
    }
    const side = outerSide(ring, place);
    const room = center.x - Math.abs(place.x - center.x) - reach;
    const fitting = Math.min(Math.floor(room / LETTER_WIDTH), MAX_LETTERS);
    return lines.map(({ text, outcome }) => {
      const isWrong = outcome === 'wrong';
      const shown = isWrong ? breakAfterColon(text, fitting) : [shorten(text, fitting)];
      // A wrong operation must not be omitted, so it may move down or into the ring.
      const rows = isWrong ? [...ROWS_ABOVE, ROW_BELOW] : ROWS_ABOVE;
      /** @type {Label['spots']} */
      const spots = (size) => (isWrong ? [side, -side] : [side])
        .flatMap((direction) => spotsBeside(ring, place, direction, rows, size));
      const element = addLabelText(root, { class: `operation ${outcome}` }, ...shown);
      return { element, spots, essential: isWrong };
    }).reverse();
  });
}
