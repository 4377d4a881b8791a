// Shows the time of day, and scrolls each node's stderr to the current moment.

import { addHTML, part, setText } from './dom.js';
import { countUntil } from './recording.js';

/**
 * @typedef {{at: number, text: string, omitted?: boolean}} StderrLine
 * @typedef {{node: string, lines: StderrLine[]}} StderrLog
 * @typedef {{begun: number, zone: string, logs: StderrLog[] | null}} Stderr see stderr.go
 */

/** @type {((time: number) => void)[]} each moves one element to a time */
const stderrViews = [];

/**
 * @param {StderrLog} log
 * @param {(time: number) => string} timeOfDay
 */
function addStderrLog({ node, lines }, timeOfDay) {
  const box = addHTML(part('stderr'), 'div', { 'data-stderr': node });
  addHTML(box, 'h3', {}, `stderr of ${node}`);
  const list = addHTML(box, 'ol', { class: 'words', tabindex: 0 });
  const rows = lines.map(({ at, text, omitted }) => {
    const row = addHTML(list, 'li', omitted ? { class: 'omitted' } : {});
    addHTML(row, 'time', { title: timeOfDay(at) }, `${(at / 1000).toFixed(3)} s `);
    row.append(text);
    return row;
  });
  rows.push(addHTML(list, 'li', {}, '(end of the log)'));
  /** @type {HTMLElement | undefined} */
  let marked;
  stderrViews.push((time) => {
    const next = rows[countUntil(lines, time)];
    if (next === marked) return; // the reader may have scrolled
    marked?.classList.remove('next');
    marked = next;
    next.classList.add('next');
    list.scrollTop = next.offsetTop - list.clientHeight * 0.7;
  });
}

/** @param {Stderr} stderr */
export function fillStderr({ begun, zone, logs }) {
  if (!zone) return;
  /** @param {number} time */
  const timeOfDay = (time) => `${new Date(begun + time).toISOString().slice(11, -1)} ${zone}`;
  if (logs) addHTML(part('day'), 'a', { href: '#stderr' }, 'stderr');
  const clock = addHTML(part('day'), 'time');
  stderrViews.push((time) => setText(clock, timeOfDay(time)));
  for (const log of logs ?? []) addStderrLog(log, timeOfDay);
}

/** @param {number} time */
export function drawStderr(time) {
  for (const moveTo of stderrViews) moveTo(time);
}
