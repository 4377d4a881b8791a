// Places the texts beside nodes and messages, so that none covers a node or another text.

import { addSVG } from './dom.js';

/** @import {Attributes} from './dom.js' */
/** @import {Point, Ring} from './ring.js' */

/**
 * @typedef {object} Label
 * @property {SVGTextElement} element
 * @property {(size: Size) => Point[]} spots where its center may be, the best place first
 * @property {boolean} [essential] it takes a reserved place rather than be omitted
 */

/** @typedef {{width: number, height: number}} Size */
/** @typedef {Point & Size} Box a rectangle around a center */

export const LINE_HEIGHT = 16;
// The distance from the center of a line to its baseline, and the least gap between two texts.
const BASELINE = 5;
const TEXT_GAP = 6;

/** @type {(a: Box, b: Box) => boolean} */
const boxesMeet = (a, b) => Math.abs(a.x - b.x) < (a.width + b.width) / 2 + TEXT_GAP
  && Math.abs(a.y - b.y) < (a.height + b.height) / 2 - 0.5;

/** @type {(box: Box, point: Point) => number} */
const distanceFrom = (box, { x, y }) => Math.hypot(
  Math.max(Math.abs(box.x - x) - box.width / 2, 0),
  Math.max(Math.abs(box.y - y) - box.height / 2, 0));

/**
 * Appends a text that is centered on the origin, until placeLabels moves it.
 * @param {Element} parent
 * @param {Attributes} attributes
 * @param {string[]} lines
 */
export function addLabelText(parent, attributes, ...lines) {
  const element = /** @type {SVGTextElement} */ (addSVG(parent, 'text', attributes));
  lines.forEach((line, i) => {
    const y = (i - (lines.length - 1) / 2) * LINE_HEIGHT + BASELINE;
    addSVG(element, 'tspan', { x: 0, y }, line);
  });
  return element;
}

/**
 * Returns the spots on one side of a node. They follow its outline.
 * @param {Ring} ring
 * @param {Point} node
 * @param {number} side -1 is left, and 1 is right
 * @param {number[]} rows the vertical distances from the node's center to a text's last line
 * @param {Size} size of the text
 */
export function spotsBeside({ reach }, node, side, rows, { width, height }) {
  return rows.map((row) => {
    const middle = row - (height - LINE_HEIGHT) / 2;
    const nearest = Math.min(Math.max(Math.abs(middle) - height / 2, 0), reach);
    const outline = Math.sqrt(reach ** 2 - nearest ** 2);
    return { x: node.x + side * (outline + 2 + width / 2), y: node.y + middle };
  });
}

/**
 * Moves each label to its first free spot, and removes those that have none.
 * @param {Ring} ring
 * @param {Label[]} labels the most important first
 * @param {Box[]} reserved
 */
export function placeLabels({ center, reach, places }, labels, reserved) {
  /** @type {Box[]} */
  const taken = [];
  const nodes = [...places.values()];
  // All texts are measured before any moves, so that the browser lays out the drawing only once.
  const sizes = labels.map(({ element }) => (
    { width: element.getBBox().width, height: element.childElementCount * LINE_HEIGHT }));
  /** @type {(value: number, size: number, middle: number) => number} */
  const inside = (value, size, middle) => (
    Math.min(Math.max(value, size / 2), 2 * middle - size / 2));
  labels.forEach(({ element, spots, essential }, i) => {
    const { width, height } = sizes[i];
    const free = spots(sizes[i])
      .map(({ x, y }) => (
        { x: inside(x, width, center.x), y: inside(y, height, center.y), width, height }))
      .filter((box) => nodes.every((node) => distanceFrom(box, node) >= reach)
        && !taken.some((other) => boxesMeet(box, other)));
    const best = free.find((box) => !reserved.some((other) => boxesMeet(box, other)))
      ?? (essential ? free[0] : undefined);
    if (!best) {
      element.remove();
      return;
    }
    taken.push(best);
    element.setAttribute('transform', `translate(${best.x} ${best.y})`);
  });
}
