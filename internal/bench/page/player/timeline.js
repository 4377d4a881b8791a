// Draws the timeline of the whole run: marks, faults, leaders and the current position.

import { seconds } from './describe.js';
import { addSVG, part, refill } from './dom.js';

/** @import {Playback} from './playback.js' */
/** @import {Mark} from './recording.js' */

const MARGIN = 14;
// The vertical positions of the rows, in pixels.
const MARK_ROW = 9;
const BAND_TOP = 22;
const BAND_HEIGHT = 30;
const AXIS_ROW = 68;
// The least distance between two marks, and between two times on the axis, in pixels.
const MARK_WIDTH = 16;
const TICK_WIDTH = 70;
export const MARK_SIGNS = {
  anomaly: '!', crash: '✕', step: '◆', caption: '●', fault: '▾', change: '±', leader: '',
};

/**
 * Returns the function from a time to a horizontal position.
 * @param {Playback} playback
 * @returns {(time: number) => number}
 */
function timeScale({ run: { from, to } }) {
  const width = part('timeline').clientWidth - 2 * MARGIN;
  return (time) => MARGIN + width * (Math.min(Math.max(time, from), to) - from) / (to - from || 1);
}

/**
 * Returns the time under a pointer.
 * @param {Playback} playback
 * @param {number} clientX
 */
export function timeAtPointer({ run: { from, to } }, clientX) {
  const { left, width } = part('timeline').getBoundingClientRect();
  return from + (to - from) * (clientX - left - MARGIN) / (width - 2 * MARGIN);
}

/**
 * Draws a bar for each leadership. A second row holds a leader that overlaps with another. The
 * labels have their own layer, in front of the cursor.
 * @param {Element} root
 * @param {Playback} playback
 */
function drawLeaders(root, playback) {
  const scale = timeScale(playback);
  const rowEnds = [-Infinity, -Infinity];
  const { run } = playback;
  const shown = run.leaderships.filter(({ from, to }) => to > run.from && from <= run.to);
  const bars = shown.map((period) => {
    const row = rowEnds[0] <= period.from || rowEnds[0] <= rowEnds[1] ? 0 : 1;
    rowEnds[row] = Math.max(rowEnds[row], period.to);
    return { ...period, row };
  });
  const labels = part('leaders');
  labels.replaceChildren();
  bars.forEach(({ from, to, id, term, row }, i) => {
    const [x, y] = [scale(from), BAND_TOP + 1 + row * BAND_HEIGHT / 2];
    const width = Math.max(scale(to) - x - 1, 1);
    addSVG(root, 'rect', { x, y, width, height: BAND_HEIGHT / 2 - 1, class: 'leadership' });
    // If three nodes lead at once, the next bar of the row starts before this one ends.
    const next = bars.find((bar, j) => j > i && bar.row === row);
    const room = Math.min(width, scale(next?.from ?? Infinity) - x);
    const label = [`${id}, term ${term}`, id].find((text) => text.length * 8 + 4 < room);
    if (label) addSVG(labels, 'text', { x: x + 3, y: y + 11, class: 'leadership' }, label);
  });
}

/**
 * @param {Element} root
 * @param {Playback} playback
 */
function drawBackground(root, playback) {
  const { run } = playback;
  const scale = timeScale(playback);
  /** @type {(from: number, to: number, name: string) => Element} */
  const band = (from, to, name) => addSVG(root, 'rect', {
    x: scale(from), width: scale(to) - scale(from), y: BAND_TOP - 3, height: BAND_HEIGHT + 6,
    class: name,
  });
  band(run.from, run.to, 'track');
  for (const { from, to } of run.scenarios) band(from, to, 'faulty');
  run.phases.forEach((phase, i) => {
    if (phase.text) band(phase.at, run.phases[i + 1]?.at ?? run.to, 'faulty');
  });
  drawLeaders(root, playback);
  const ticks = Math.min(part('timeline').clientWidth / TICK_WIDTH, 12);
  const rough = Math.max(run.to - run.from, 1) / ticks;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  for (let time = Math.ceil(run.from / step) * step; time <= run.to; time += step) {
    const [x, text] = [scale(time), `${time / 1000} s`];
    const room = Math.min(x, part('timeline').clientWidth - x);
    if (room > text.length * 4) addSVG(root, 'text', { x, y: AXIS_ROW, class: 'tick' }, text);
  }
  // Of marks that would cover each other, the more important is drawn. The menu has them all.
  /** @type {(mark: Mark) => number} */
  const weight = (mark) => (
    Number(mark.kind === 'anomaly' || mark.kind === 'crash')
    + Number(mark === run.marks[run.opening]));
  /** @type {number[]} */
  const taken = [];
  for (const mark of playback.marks.toSorted((a, b) => weight(b) - weight(a))) {
    if (taken.some((x) => Math.abs(x - scale(mark.at)) < MARK_WIDTH)) continue;
    taken.push(scale(mark.at));
    const group = addSVG(root, 'g', {
      class: `sign ${mark.kind}`, 'data-mark': run.marks.indexOf(mark),
      transform: `translate(${scale(mark.at)} ${MARK_ROW})`,
    });
    addSVG(group, 'title', {}, mark.title);
    addSVG(group, 'circle', { r: 9 });
    addSVG(group, 'text', { y: 5 }, MARK_SIGNS[mark.kind]);
  }
}

/** @param {Playback} playback */
export function drawTimeline(playback) {
  const timeline = part('timeline');
  const background = part('track');
  refill(background, String(timeline.clientWidth), () => drawBackground(background, playback));
  part('cursor').setAttribute('transform', `translate(${timeScale(playback)(playback.time)} 0)`);
  timeline.setAttribute('aria-valuenow', String(playback.time));
  timeline.setAttribute('aria-valuetext', seconds(playback.time));
}
