// Places the nodes and the services on a ring.

import { addSVG } from './dom.js';

/** @import {Recording} from './recording.js' */

/** @typedef {{x: number, y: number}} Point */

/**
 * @typedef {object} Ring
 * @property {Point} center
 * @property {number} radius of a node
 * @property {number} reach the radius of a node with its timer and the ring of a finding
 * @property {boolean} small whether the drawing has links, and details in each node
 * @property {boolean} roomy whether there is room for text beside the nodes
 * @property {Map<string, Point>} places of the nodes, and then of the services
 */

// Up to this many nodes, the drawing has links, client operations and details in each node.
export const SMALL_CLUSTER = 9;
// The width that the text beside a node takes, and the least width of a drawing with such text.
const TEXT_WIDTH = 180;
const ROOMY_WIDTH = 560;
// How far that text reaches below the center of a node, however small the node is.
const TEXT_DEPTH = 37;
// A client's messages travel beside its node: this far below the center, and over this length.
export const CLIENT_LANE = { row: 12, length: 54 };

/**
 * @param {Recording} run
 * @param {number} width
 * @param {number} height
 * @returns {Ring}
 */
export function layOutRing({ nodes, services }, width, height) {
  const ids = [...nodes, ...services];
  const small = nodes.length <= SMALL_CLUSTER;
  const roomy = small && width >= ROOMY_WIDTH;
  // An even ring has two nodes at the top and two at the bottom. It thus needs less height, and
  // each node has a free side for its texts.
  const turn = small && ids.length % 2 === 0 ? Math.PI / ids.length : 0;
  const radius = small
    ? Math.min(Math.min(width, height) / Math.max(ids.length + (turn ? 2 : 3.4), 7), 54)
    : Math.min((width + height) * 0.5 / ids.length, 32);
  const center = { x: width / 2, y: height / 2 };
  const ry = center.y - (roomy ? Math.max(radius + 11, TEXT_DEPTH) : radius + 28);
  const margin = roomy ? TEXT_WIDTH : small ? 11 : 22;
  const rx = Math.max(Math.min(center.x - radius - margin, ry * 2.2), radius);
  // A ring without a node at its very top or bottom must be stretched to fit.
  const [highest, lowest] = [Math.cos(turn), small ? Math.cos(Math.PI / ids.length) : 1];
  const places = new Map(ids.map((id, i) => {
    if (ids.length === 1) return [id, center];
    if (ids.length === 2) return [id, { x: center.x + (i ? rx : -rx), y: center.y }];
    const angle = 2 * Math.PI * i / ids.length - turn;
    // The correction spaces many nodes evenly along the ellipse.
    const even = small ? angle : angle - Math.sin(2 * angle) * (rx - ry) / (rx + ry) / 2;
    const down = (highest - Math.cos(even)) / (highest + lowest);
    // Few nodes are pushed outwards, which leaves more room for the messages between them.
    const across = Math.sign(Math.sin(even)) * Math.abs(Math.sin(even)) ** (small ? 0.6 : 1);
    return [id, { x: center.x + rx * across, y: center.y - ry + 2 * ry * down }];
  }));
  return { center, radius, reach: radius + (small ? 10 : 6), small, roomy, places };
}

/**
 * Returns the side of a node that faces away from the ring: -1 is left, and 1 is right.
 * @param {Ring} ring
 * @param {Point} node
 */
export const outerSide = ({ center }, node) => (node.x < center.x - 1 ? -1 : 1);

/**
 * Returns the inner and the outer end of the way between a node and its clients.
 * @param {Ring} ring
 * @param {Point} node
 */
export function clientLane(ring, node) {
  const { center, radius, roomy } = ring;
  if (!roomy) return [6, 16].map((distance) => toward(node, center, -radius - distance));
  return [0, CLIENT_LANE.length].map((distance) => (
    { x: node.x + outerSide(ring, node) * (radius + 12 + distance), y: node.y + CLIENT_LANE.row }));
}

/**
 * Returns the point at a share of the way from a to b, moved sideways by offset pixels.
 * @param {Point} a
 * @param {Point} b
 * @param {number} share
 * @param {number} [offset]
 */
export function along(a, b, share, offset = 0) {
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const side = offset / (Math.hypot(dx, dy) || 1);
  return { x: a.x + dx * share - dy * side, y: a.y + dy * share + dx * side };
}

/**
 * Returns the point at a distance from a, in the direction of b.
 * @param {Point} a
 * @param {Point} b
 * @param {number} distance
 */
export function toward(a, b, distance) {
  return along(a, b, distance / (Math.hypot(b.x - a.x, b.y - a.y) || 1));
}

/**
 * @param {Element} parent
 * @param {Point} a
 * @param {Point} b
 * @param {string} classes
 */
export function addLine(parent, a, b, classes) {
  return addSVG(parent, 'line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: classes });
}
