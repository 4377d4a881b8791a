// Draws the messages on their way, with their labels.

import { messageLabel } from './describe.js';
import { addSVG } from './dom.js';
import { addLabelText } from './labels.js';
import { addLine, along, clientLane, toward } from './ring.js';

/** @import {Label, Size} from './labels.js' */
/** @import {Playback} from './playback.js' */
/** @import {Message} from './recording.js' */
/** @import {Point, Ring} from './ring.js' */

/**
 * A message between nodes, as it is drawn.
 * @typedef {object} Flight
 * @property {string} text its label
 * @property {string} family
 * @property {Point} head where it is now
 * @property {Point[]} spots the places on its way that the label may take, the best first
 */

// Limits that keep a busy moment legible.
const MAX_DRAWN = 250;
const MAX_LABELED = 14;
// The share of its way after which an undelivered message stops.
const UNDELIVERED_SHARE = 0.42;
// Half the size of a message's sign, in pixels.
const SIGN_RADIUS = 8;

/**
 * Returns where a message starts and ends. Clients are outside the ring.
 * @param {Ring} ring
 * @param {Message} message
 * @returns {[Point, Point] | undefined}
 */
function routeOf(ring, message) {
  const { center, radius, small, places } = ring;
  const [from, to] = [places.get(message.from), places.get(message.to)];
  if (from && to && from !== to) {
    // In a large cluster, messages stay inside the ring, so that they cover no node.
    if (!small) return [toward(from, center, radius + 10), toward(to, center, radius + 10)];
    const rim = (radius + 11) / Math.hypot(to.x - from.x, to.y - from.y);
    return [along(from, to, rim, 7), along(from, to, 1 - rim, 7)];
  }
  const node = from ?? to;
  if (!node) return undefined;
  const [inner, outer] = clientLane(ring, node);
  return from ? [inner, outer] : [outer, inner];
}

// Each family of messages has its own shape, which points in the direction of travel.
export const SHAPES = {
  vote: 'M10 0L0 9L-10 0L0 -9Z',
  entries: 'M-8 -7H3L10 0L3 7H-8Z',
  snapshot: 'M-10 -9H10V9H-10Z',
  heartbeat: 'M5 0A5 5 0 1 0 -5 0A5 5 0 1 0 5 0Z',
  other: 'M7 0L-6 6V-6Z',
};
export const CROSS = 'M-7 -7L7 7M7 -7L-7 7';

/** @param {Message} message */
function familyOf({ fields: { rpc, entries } }) {
  if (!rpc) return 'other';
  if (rpc.includes('Vote')) return 'vote';
  if (rpc === 'InstallSnapshot') return 'snapshot';
  return entries?.length ? 'entries' : 'heartbeat';
}

/**
 * Returns how much of its way a message has traveled. On a cut link, it waits before the bar.
 * @param {Playback} playback
 * @param {Message} message
 */
function shareTraveled({ run, cuts, time }, { from, to, sent, end, fate }) {
  const progress = time >= end ? 1 : Math.max(time - sent, 0) / (end - sent || 1);
  if (fate !== 'received') return progress * UNDELIVERED_SHARE;
  const waits = time < end && cuts.has(`${run.nodes.indexOf(from)},${run.nodes.indexOf(to)}`);
  return waits ? Math.min(progress, UNDELIVERED_SHARE) : progress;
}

/**
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @param {Message} message
 * @returns {Flight | undefined} undefined for a client's message
 */
function drawMessage(root, ring, playback, message) {
  const { time, afterglow, selected } = playback;
  const route = routeOf(ring, message);
  if (!route) return undefined;
  const [a, b] = route;
  const ended = time >= message.end;
  const undelivered = message.fate !== 'received';
  const share = shareTraveled(playback, message);
  const head = along(a, b, share);
  const family = familyOf(message);
  const isSelected = message === selected;
  const group = addSVG(root, 'g', {
    class: `flight ${family}${message.fields.rpc?.endsWith('reply') ? ' reply' : ''}`,
    'data-message': message.id,
    opacity: ended && !isSelected ? Math.max(1 - 0.55 * (time - message.end) / afterglow, 0.5) : 1,
  });
  if (isSelected) {
    addLine(group, a, b, 'route');
    addSVG(group, 'circle', { cx: head.x, cy: head.y, r: 15, class: 'selection' });
  }
  addLine(group, a, head, 'trail');
  const degrees = Math.atan2(b.y - a.y, b.x - a.x) * 180 / Math.PI;
  const crossed = ended && undelivered;
  addSVG(group, 'path', {
    d: crossed ? CROSS : SHAPES[family], class: crossed ? 'cross' : 'shape',
    transform: `translate(${head.x} ${head.y}) rotate(${crossed ? 0 : degrees})`,
  });
  if (!ring.places.has(message.from) || !ring.places.has(message.to)) return undefined;
  const middle = Math.min(Math.max(share, 0.25), 0.75);
  const offset = isSelected ? 28 : 22;
  const spots = [offset, offset + 14, -offset, -offset - 14]
    .flatMap((aside) => [middle, 0.5].map((point) => along(a, b, point, aside)));
  if (family === 'snapshot') { // its label is too long for the gaps between nodes
    spots.unshift(...[middle, 0.75, 0.25].flatMap((point) => (
      [1, -1, 2, -2, 3, -3].map((n) => along(a, b, point, n * offset)))));
  }
  return { text: messageLabel(message), family, head, spots };
}

/**
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @returns {Flight[]} those that get a label, the most important first
 */
export function drawFlights(root, ring, playback) {
  const { selected, time } = playback;
  const visible = playback.visibleMessages()
    .filter((message) => message !== selected && message.sent <= time);
  const drawn = [...visible.slice(-MAX_DRAWN), ...(selected ? [selected] : [])];
  const labeled = drawn.flatMap((message) => {
    const flight = drawMessage(root, ring, playback, message);
    // In a Raft, labels on all other messages would distract from those of Figure 2.
    const isMinor = playback.run.isRaft && !message.fields.rpc && message !== selected;
    return flight?.text && !isMinor ? [flight] : [];
  });
  return labeled.length > MAX_LABELED ? [] : labeled.reverse();
}

/**
 * Writes the labels of messages. A label never covers the sign of a labeled message.
 * @param {Element} root
 * @param {Flight[]} flights
 * @returns {Label[]}
 */
export function addFlightLabels(root, flights) {
  /** @type {(spot: Point, size: Size) => boolean} */
  const isClear = ({ x, y }, { width, height }) => flights.every(({ head }) => (
    Math.abs(head.x - x) > width / 2 + SIGN_RADIUS
    || Math.abs(head.y - y) > height / 2 + SIGN_RADIUS));
  return flights.map(({ text, family, spots }) => {
    const group = addSVG(root, 'g', { class: `flight ${family}` });
    return {
      element: addLabelText(group, { class: 'label' }, text),
      spots: (size) => spots.filter((spot) => isClear(spot, size)),
    };
  });
}
