// Draws the nodes and the services, with their links, timers, values, clients and messages.

import { blameOf, describeOperation, shorten } from './describe.js';
import { addSVG, part } from './dom.js';
import { drawFlights } from './flights.js';
import { addLine, along, layOutRing, toward } from './ring.js';
import { storeAt } from './values.js';

/** @import {Playback} from './playback.js' */
/** @import {Ring} from './ring.js' */

// Limits that keep a busy moment legible.
const MAX_OPERATIONS = 3;
const MAX_VALUES = 2;
// The height of a line of text beside a node, and the width of a letter in it, in pixels.
const LINE_HEIGHT = 16;
const LETTER_WIDTH = 8.4;
// The empty space above and below a line's letters.
const LEADING = 2;

/**
 * Draws the links. A cut link is dotted, with a bar near the node that receives nothing.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 */
function drawLinks(root, ring, { cuts, run }) {
  const places = [...ring.places].slice(0, run.nodes.length);
  for (const service of run.services) {
    const place = ring.places.get(service) ?? ring.center;
    for (const [, node] of places) addLine(root, node, place, 'link');
  }
  places.forEach(([from, a], i) => places.forEach(([to, b], j) => {
    const isCut = cuts.has(`${i},${j}`);
    if (i < j) addLine(root, a, b, isCut || cuts.has(`${j},${i}`) ? 'link cut' : 'link');
    if (!isCut || i === j) return;
    const share = 1 - (ring.radius + 15) / Math.hypot(b.x - a.x, b.y - a.y);
    const barrier = addLine(root, along(a, b, share, -8), along(a, b, share, 8), 'barrier');
    Object.assign(barrier.dataset, { from, to });
  }));
}

/**
 * Draws a node's election timer as an arc around it, which shrinks as the timer runs.
 * @param {Element} group
 * @param {number} radius
 * @param {Playback} playback
 * @param {string} id
 */
function drawTimer(group, radius, { timers, time }, id) {
  const timer = timers.timerAt(id, time);
  if (!timer) return;
  addSVG(group, 'circle', {
    r: radius + 5, class: timer.timeout === undefined ? 'timer' : 'timer expires',
    pathLength: 1, 'stroke-dasharray': `${timer.share} 1`, transform: 'rotate(-90)',
    'data-elapsed': Math.round(timer.elapsed),
    'data-timeout': timer.timeout === undefined ? 'unknown' : Math.round(timer.timeout),
  });
}

/**
 * Writes the most recently changed values of each running node beside it.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 */
function drawValues(root, { center, radius, roomy, places }, { run, histories, time, phase }) {
  const most = roomy ? MAX_VALUES : 1;
  for (const [id, { x, y }] of places) {
    const node = histories.get(id);
    if (!node || phase.down?.includes(id)) continue;
    const { values, complete } = storeAt(run, node, time);
    const shown = [...values].slice(-most).sort()
      .map(([key, value]) => `${shorten(key, 5)}: ${shorten(value, 5)}`);
    if (values.size > most || !complete) shown.push(values.size ? '…' : 'unknown');
    const side = x < center.x + 1 ? -1 : 1;
    // A node on the ring's axis has links below it, and no operations on its left.
    const isOnAxis = Math.abs(x - center.x) < 1;
    const place = roomy ? {
      x: x + side * (radius + (isOnAxis ? 12 : 2)), y: y + (isOnAxis ? 0 : radius + 4),
      'text-anchor': side < 0 ? 'end' : 'start',
    } : { x, y: y < center.y ? y - radius - 11 : y + radius + 20, 'text-anchor': 'middle' };
    addSVG(root, 'text', { ...place, class: 'values', 'data-values': id }, `{${shown.join(', ')}}`);
  }
}

/**
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @param {string} id
 */
function drawNode(root, ring, playback, id) {
  const { run, histories, time, phase, mark } = playback;
  const { center, radius, small } = ring;
  const { x, y } = ring.places.get(id) ?? center;
  const state = run.isRaft ? histories.get(id)?.stateAt(time) : undefined;
  const fault = phase.down?.includes(id) ? 'killed' : phase.paused?.includes(id) ? 'paused' : '';
  const role = state?.role ?? '';
  const group = addSVG(root, 'g', {
    class: `node ${fault}`, 'data-node': id, 'data-role': fault === 'killed' ? '' : role,
    transform: `translate(${x} ${y})`,
  });
  if (mark?.kind === 'anomaly' && mark.nodes?.includes(id)) {
    addSVG(group, 'circle', { r: radius + (small ? 9 : 5), class: 'involved' });
  }
  addSVG(group, 'circle', { r: radius, class: 'body' });
  if (small && !fault) drawTimer(group, radius, playback, id);
  const lines = [id];
  if (fault) lines.push(fault);
  else if (small && role) lines.push(shorten(role, 13));
  if (small && state?.term !== undefined) lines.push(`term ${state.term}`);
  const size = radius * (small ? 0.31 : 0.54);
  lines.forEach((text, i) => addSVG(group, 'text', {
    y: (i - (lines.length - 1) / 2) * size * 1.3 + size * 0.3,
    class: i ? '' : 'name',
    style: `font-size:${i ? Math.min(size, 3.1 * radius / text.length) : size * 1.4}px`,
  }, text));
  const side = phase.groups?.[run.nodes.indexOf(id)];
  if (!small && side !== undefined && !fault) {
    const outside = toward({ x, y }, center, -radius - 11);
    const letter = String.fromCharCode(65 + side % 26);
    addSVG(group, 'text', { x: outside.x - x, y: outside.y - y + 6, class: 'side' }, letter);
  }
}

/**
 * Draws a service as a box.
 * @param {Element} root
 * @param {Ring} ring
 * @param {string} id
 */
function drawService(root, { center, radius, small, places }, id) {
  const { x, y } = places.get(id) ?? center;
  const group = addSVG(root, 'g', {
    class: 'service', 'data-service': id, transform: `translate(${x} ${y})`,
  });
  const [width, height] = [radius * (small ? 2 : 2.4), radius * 1.3];
  addSVG(group, 'rect', { x: -width / 2, y: -height / 2, width, height, rx: 4, class: 'body' });
  const size = Math.min(width / 4.6, 20);
  addSVG(group, 'text', { y: size / 3, style: `font-size:${size}px` }, id);
}

/**
 * Lists the latest operations of each node's clients beside the node. A wrong one is always listed.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 */
function drawOperations(root, { center, radius, places }, playback) {
  const operations = playback.visibleOperations();
  for (const [id, { x, y }] of places) {
    const own = operations.filter((operation) => operation.node === id).map((operation) => {
      const outcome = playback.outcomeOf(operation);
      return { text: describeOperation(operation, outcome), outcome };
    }).sort((a, b) => blameOf(a.outcome) - blameOf(b.outcome));
    const lines = own.slice(-MAX_OPERATIONS);
    if (own.length > MAX_OPERATIONS) {
      lines[0] = { text: `${own.length - MAX_OPERATIONS + 1} more`, outcome: 'more' };
    }
    const side = x < center.x - 1 ? -1 : 1;
    const start = x + side * (radius + 13);
    const letters = Math.floor((side < 0 ? start : 2 * center.x - start) / LETTER_WIDTH);
    lines.forEach(({ text, outcome }, i) => addSVG(root, 'text', {
      x: start, y: y + radius * 0.3 - LINE_HEIGHT * (lines.length - 1 - i),
      class: `operation ${outcome}`, 'text-anchor': side < 0 ? 'end' : 'start',
    }, shorten(text, Math.min(letters, 32))));
  }
}

/**
 * Removes each text beside a node or a message that would cover a more important one.
 * @param {Element} root
 */
function removeCoveringTexts(root) {
  /** @type {(selector: string) => {element: Element, box: DOMRect}[]} */
  const measure = (selector) => [...root.querySelectorAll(selector)]
    .map((element) => ({ element, box: element.getBoundingClientRect() }));
  const taken = measure(':is(.node, .service) text').map(({ box }) => box);
  const texts = ['.operation.wrong', '.values', '.operation:not(.wrong)', '.label'];
  for (const { element, box } of texts.flatMap(measure)) {
    const covers = taken.some((other) => box.left < other.right && other.left < box.right
      && box.top + LEADING < other.bottom && other.top < box.bottom - LEADING);
    if (covers) element.remove();
    else taken.push(box);
  }
}

/** @param {Playback} playback */
export function drawCluster(playback) {
  const { run } = playback;
  const root = part('cluster');
  const { width, height } = root.getBoundingClientRect();
  const ring = layOutRing(run, width, height);
  root.replaceChildren();
  if (ring.small) drawLinks(root, ring, playback);
  for (const id of run.nodes) drawNode(root, ring, playback, id);
  for (const id of run.services) drawService(root, ring, id);
  if (ring.roomy) drawOperations(root, ring, playback);
  if (ring.small && run.hasValues) drawValues(root, ring, playback);
  drawFlights(root, ring, playback);
  removeCoveringTexts(root);
}
