// Draws the nodes and the services, with their links, timers, values, clients and messages.

import { addOperations, addValues } from './beside.js';
import { shorten } from './describe.js';
import { addSVG, part } from './dom.js';
import { addFlightLabels, drawFlights } from './flights.js';
import { LINE_HEIGHT, placeLabels } from './labels.js';
import { addLine, along, clientLane, layOutRing, toward } from './ring.js';

/** @import {Playback} from './playback.js' */
/** @import {Ring} from './ring.js' */

/**
 * Draws the links. A cut link is dotted, with a bar near the node that receives nothing. A slow
 * or lossy link is dashed.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 */
function drawLinks(root, ring, { cuts, run, phase }) {
  const degraded = new Set(phase.degraded?.map(String));
  const places = [...ring.places].slice(0, run.nodes.length);
  for (const service of run.services) {
    const place = ring.places.get(service) ?? ring.center;
    for (const [, node] of places) addLine(root, node, place, 'link');
  }
  places.forEach(([from, a], i) => places.forEach(([to, b], j) => {
    const isCut = cuts.has(`${i},${j}`);
    const isIn = (/** @type {Set<string>} */ set) => set.has(`${i},${j}`) || set.has(`${j},${i}`);
    const working = isIn(degraded) ? 'link degraded' : 'link';
    if (i < j) addLine(root, a, b, isIn(cuts) ? 'link cut' : working);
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
  const fault = playback.stopOf(id);
  const role = playback.roleOf(id);
  const group = addSVG(root, 'g', {
    class: `node ${fault}`, 'data-node': id, 'data-role': role,
    transform: `translate(${x} ${y})`,
  });
  if (mark?.kind === 'anomaly' && mark.nodes?.includes(id)) {
    addSVG(group, 'circle', { r: radius + (small ? 9 : 5), class: 'involved' });
  }
  addSVG(group, 'circle', { r: radius, class: 'body' });
  if (small && !fault && role !== 'removed') drawTimer(group, radius, playback, id);
  const lines = [id];
  if (fault) lines.push(fault === 'killed' && phase.wiped?.includes(id) ? 'wiped' : fault);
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
 * Writes the texts beside the nodes and the messages.
 * @param {Element} root
 * @param {Ring} ring
 * @param {Playback} playback
 * @param {ReturnType<typeof drawFlights>} flights
 */
function drawLabels(root, ring, playback, flights) {
  const { run } = playback;
  const operations = ring.roomy ? addOperations(root, ring, playback) : [];
  const values = ring.small && run.hasValues ? addValues(root, ring, playback) : [];
  const lanes = (ring.roomy ? run.nodes : []).map((id) => {
    const [a, b] = clientLane(ring, ring.places.get(id) ?? ring.center);
    return { ...along(a, b, 0.5), width: Math.abs(a.x - b.x), height: LINE_HEIGHT };
  });
  placeLabels(ring, [
    ...operations.filter(({ essential }) => essential), ...values,
    ...operations.filter(({ essential }) => !essential), ...addFlightLabels(root, flights),
  ], lanes);
}

/** @param {Playback} playback */
export function drawCluster(playback) {
  const { run } = playback;
  const root = part('cluster');
  const { width, height } = root.getBoundingClientRect();
  const ring = layOutRing(run, width, height);
  root.replaceChildren();
  if (ring.small) drawLinks(root, ring, playback);
  // A message passes behind the nodes on its way, so that their names stay legible.
  const flights = drawFlights(root, ring, playback);
  for (const id of run.nodes) drawNode(root, ring, playback, id);
  for (const id of run.services) drawService(root, ring, id);
  drawLabels(root, ring, playback, flights);
}
