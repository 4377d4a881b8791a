// Connects the keys, the buttons, the timeline and the address to the playback.

import { seconds, shorten } from './describe.js';
import { addHTML, part, setText } from './dom.js';
import { SLOWDOWNS } from './playback.js';
import { timeAtPointer } from './timeline.js';

/** @import {Playback} from './playback.js' */

// The share of the run that Page Up and Page Down skip.
const PAGE_SHARE = 0.05;

const speedMenu = /** @type {HTMLSelectElement} */ (part('speed'));
const markMenu = /** @type {HTMLSelectElement} */ (part('marks'));
const stopBox = /** @type {HTMLInputElement} */ (part('stop'));

/** Takes the focus from a button, which Space would press again. */
function focusPlayer() {
  part('frame').focus({ preventScroll: true });
}

function toggleFullScreen() {
  if (document.fullscreenElement) document.exitFullscreen();
  else part('frame').requestFullscreen();
  focusPlayer();
}

/**
 * The command of each key. A button names its key in the attribute data-command.
 * @type {Record<string, ((playback: Playback) => void) | undefined>}
 */
const COMMANDS = {
  Space: (p) => p.togglePlay(),
  ArrowRight: (p) => p.stepEvent(1),
  ArrowLeft: (p) => p.stepEvent(-1),
  'Shift+ArrowRight': (p) => p.stepMark(1),
  'Shift+ArrowLeft': (p) => p.stepMark(-1),
  ArrowUp: (p) => p.changeSpeed(1),
  ArrowDown: (p) => p.changeSpeed(-1),
  PageDown: (p) => p.seek(p.time + (p.run.to - p.run.from) * PAGE_SHARE),
  PageUp: (p) => p.seek(p.time - (p.run.to - p.run.from) * PAGE_SHARE),
  Home: (p) => p.seek(p.run.from),
  End: (p) => p.seek(p.run.to),
  m: (p) => p.cycleSelection(1),
  'Shift+M': (p) => p.cycleSelection(-1),
  Escape: (p) => { p.selected = undefined; },
  f: toggleFullScreen,
};

/**
 * @param {Playback} playback
 * @param {KeyboardEvent} event
 */
function handleKey(playback, event) {
  const { target, key } = event;
  if (event.ctrlKey || event.altKey || event.metaKey) return;
  // Menus, buttons and check boxes keep the keys that operate them.
  if (target instanceof HTMLSelectElement) return;
  if (key === ' ' && target instanceof Element && target.matches('button, input')) return;
  const command = COMMANDS[(event.shiftKey ? 'Shift+' : '') + (key === ' ' ? 'Space' : key)];
  if (!command) return;
  event.preventDefault();
  command(playback);
}

/**
 * Returns an attribute of the element under an event, or of its closest ancestor that has it.
 * @param {Event} event
 * @param {string} name
 */
function attributeAt({ target }, name) {
  return target instanceof Element ? target.closest(`[${name}]`)?.getAttribute(name) : undefined;
}

/**
 * @param {Playback} playback
 * @param {Event} event
 */
function handleClick(playback, event) {
  const message = playback.run.byId.get(Number(attributeAt(event, 'data-message') ?? NaN));
  const time = attributeAt(event, 'data-time');
  if (message) playback.showMessage(message);
  if (time) playback.moveTo(Number(time));
  COMMANDS[attributeAt(event, 'data-command') ?? '']?.(playback);
}

/**
 * @param {Playback} playback
 * @param {PointerEvent} event
 */
function handleScrub(playback, event) {
  const mark = playback.run.marks[Number(attributeAt(event, 'data-mark') ?? NaN)];
  if (event.type === 'pointerdown' && mark) {
    playback.showMark(mark);
    return;
  }
  if (event.type === 'pointerdown') part('timeline').setPointerCapture(event.pointerId);
  if (part('timeline').hasPointerCapture(event.pointerId)) {
    playback.seek(timeAtPointer(playback, event.clientX));
  }
}

/**
 * Follows an address such as #t=1.25, which names a time in seconds, or #mark-3.
 * @param {Playback} playback
 */
function followAddress(playback) {
  const time = /^#t=(-?\d+(\.\d+)?)$/.exec(location.hash);
  const mark = playback.run.marks[Number(/^#mark-(\d+)$/.exec(location.hash)?.[1])];
  if (time) playback.seek(Number(time[1]) * 1000);
  else if (mark && playback.covers(mark.at)) playback.showMark(mark);
  else if (location.hash !== '#player') return;
  focusPlayer();
  part('frame').scrollIntoView();
}

/**
 * @param {Playback} playback
 * @param {() => void} redraw is called after each input
 */
export function connectControls(playback, redraw) {
  const { run } = playback;
  /** @type {(target: EventTarget, type: string, handle: (event: any) => void) => void} */
  const listen = (target, type, handle) => target.addEventListener(type, (event) => {
    handle(event);
    redraw();
  });
  for (const slowdown of SLOWDOWNS) {
    const text = slowdown === 1 ? 'real time' : `1/${slowdown} speed`;
    addHTML(speedMenu, 'option', { value: slowdown }, text);
  }
  for (const mark of playback.marks) {
    const text = `${seconds(mark.at)} ${shorten(mark.title, 70)}`;
    addHTML(markMenu, 'option', { value: run.marks.indexOf(mark) }, text);
  }
  part('timeline').setAttribute('aria-valuemin', String(run.from));
  part('timeline').setAttribute('aria-valuemax', String(run.to));
  listen(part('frame'), 'keydown', (event) => handleKey(playback, event));
  listen(part('frame'), 'click', (event) => {
    const byPointer = event.detail > 0;
    if (byPointer && event.target.closest('button, input')) focusPlayer();
    handleClick(playback, event);
  });
  // The drawing is replaced in each frame, so a moving message would never get a whole click.
  listen(part('cluster'), 'pointerdown', (event) => {
    playback.selected = undefined;
    handleClick(playback, event);
  });
  listen(part('timeline'), 'pointerdown', (event) => handleScrub(playback, event));
  listen(part('timeline'), 'pointermove', (event) => handleScrub(playback, event));
  listen(speedMenu, 'input', () => playback.setSlowdown(Number(speedMenu.value)));
  listen(markMenu, 'input', () => playback.showMark(run.marks[Number(markMenu.value)]));
  listen(stopBox, 'click', () => { playback.stopAtMarks = stopBox.checked; });
  listen(window, 'hashchange', () => followAddress(playback));
  followAddress(playback);
}

/** @param {Playback} playback */
export function drawControls({ playing, slowdown, stopAtMarks, mark, run }) {
  setText(part('play'), playing ? 'Pause' : 'Play');
  const values = new Map([
    [speedMenu, String(slowdown)],
    [markMenu, mark ? String(run.marks.indexOf(mark)) : ''],
  ]);
  for (const [menu, value] of values) if (menu.value !== value) menu.value = value;
  stopBox.checked = stopAtMarks;
}
