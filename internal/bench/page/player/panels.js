// Draws the text panels: the current mark, the selected or visible messages, and the clients.

import { describeBody } from './bodies.js';
import { describeFate, figure2Fields, messageLabel, messageTitle, seconds } from './describe.js';
import { addHTML, part, refill } from './dom.js';
import { isRoutine } from './focus.js';
import {
  blameOf, describeEnded, describeOperation, OUTCOME_SIGNS, requestIn, requestsWithin,
} from './operations.js';

/** @import {Playback} from './playback.js' */
/** @import {Mark, Message} from './recording.js' */

const MAX_LISTED = 12;
// A caption of more characters gets smaller letters, so that it leaves room for the drawing.
const LONG_TEXT = 280;

/**
 * Adds a button that selects a message; controls.js handles the click.
 * @param {Element} parent
 * @param {Message} message
 * @param {string} [body]
 */
function addMessageButton(parent, message, body = '') {
  const label = message.fields.rpc ? messageLabel(message) : '';
  const text = [
    messageTitle(message, requestIn(body)),
    label.endsWith('?') ? '' : label,
    { dropped: '(dropped)', lost: '(not delivered)' }[message.fate],
  ].filter(Boolean).join(' ');
  const button = addHTML(parent, 'button', { type: 'button', 'data-message': message.id }, text);
  const fields = message.fields.rpc ? '' : describeBody(body);
  if (fields) addHTML(button, 'span', { class: 'hint' }, ` ${fields}`);
}

/**
 * @param {Element} panel
 * @param {Playback} playback
 * @param {Mark} mark
 */
function fillMark(panel, playback, mark) {
  const { run, marks } = playback;
  const heading = addHTML(panel, 'p', { class: 'heading' });
  const isCaption = mark.kind === 'caption';
  const title = isCaption ? `${marks.indexOf(mark) + 1} of ${marks.length}` : mark.title;
  addHTML(heading, 'b', {}, run.lesson || !isCaption ? title : 'Caption');
  addHTML(heading, 'span', {}, `at ${seconds(mark.at)}`);
  if (mark.code) addHTML(heading, 'code', {}, mark.code);
  if (mark.text) addHTML(panel, 'p', { class: 'text' }, mark.text);
  const evidence = addHTML(panel, 'p', { class: 'evidence' });
  for (const id of mark.messages ?? []) {
    const message = run.byId.get(id);
    if (message) addMessageButton(evidence, message);
    else addHTML(evidence, 'span', {}, `id ${id} (only in messages.jsonl)`);
  }
  // The wrong operations come first, because the others may not all fit.
  const operations = mark.operations?.toSorted((a, b) => blameOf(b.blame) - blameOf(a.blame));
  for (const operation of operations ?? []) {
    const { end, node, blame } = operation;
    const attributes = { type: 'button', 'data-time': end, class: blame };
    addHTML(evidence, 'button', playback.covers(end) ? attributes : { class: blame, disabled: '' },
      `${blame && `${OUTCOME_SIGNS[blame]} ${blame}: `}${node} ${describeEnded(run, operation)}`);
  }
}

/**
 * @param {Element} panel
 * @param {Mark | undefined} next
 */
function fillHint(panel, next) {
  addHTML(panel, 'p', { class: 'hint' }, 'Press Play, or step with the arrow keys.');
  if (next) addHTML(panel, 'p', {}, `Next, at ${seconds(next.at)}: ${next.title}`);
}

/** @param {Playback} playback */
export function drawMark(playback) {
  const { mark, run, selected } = playback;
  const panel = part('mark');
  refill(panel, String(mark && run.marks.indexOf(mark)), () => {
    panel.className = mark?.kind ?? '';
    panel.classList.toggle('long', (mark?.text?.length ?? 0) > LONG_TEXT);
    if (mark) fillMark(panel, playback, mark);
    else fillHint(panel, playback.marks[0]);
  });
  for (const button of panel.querySelectorAll('[data-message]')) {
    const isSelected = button.getAttribute('data-message') === String(selected?.id);
    button.setAttribute('aria-pressed', String(isSelected));
  }
}

/**
 * @param {Element} panel
 * @param {Message} message
 * @param {string | undefined} body
 */
function fillMessage(panel, message, body) {
  addHTML(panel, 'h3', {}, messageTitle(message));
  const list = addHTML(panel, 'dl');
  for (const [name, value] of figure2Fields(message)) {
    const row = addHTML(list, 'div');
    addHTML(row, 'dt', {}, name);
    addHTML(row, 'dd', {}, value);
  }
  const requests = requestsWithin(body ?? '');
  if (requests.length) addHTML(panel, 'p', { class: 'requests' }, requests.join(', '));
  addHTML(panel, 'p', { class: 'hint' }, describeFate(message));
  if (body) addHTML(panel, 'pre', {}, body);
  else addHTML(panel, 'p', { class: 'hint' }, 'Its body is only in messages.jsonl.');
}

/**
 * Returns the messages to list of a long operation: what followed its request, and its end.
 * @param {Message[]} messages
 */
function startAndEnd(messages) {
  if (messages.length <= MAX_LISTED) return messages;
  return [...messages.slice(0, MAX_LISTED - 3), ...messages.slice(-3)];
}

/**
 * Returns the latest messages, without the routine ones unless there are no others.
 * @param {Message[]} messages
 */
function mostTelling(messages) {
  const telling = messages.filter((message) => !isRoutine(message));
  return (telling.length ? telling : messages).slice(-MAX_LISTED).reverse();
}

/** @param {Message[]} messages */
function countByType(messages) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { fields, type } of messages) {
    const name = fields.rpc ?? type;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts].map(([name, count]) => `${count} ${name}`).join(', ');
}

/** @param {Playback} playback */
export function drawMessages(playback) {
  const { selected, run } = playback;
  const panel = part('messages');
  if (selected) {
    const body = run.bodies.get(selected.id);
    refill(panel, `selected ${selected.id}`, () => fillMessage(panel, selected, body));
    return;
  }
  const visible = playback.visibleMessages();
  const { examined } = playback;
  const title = examined
    ? `Messages of ${examined.node} during its ${examined.text.split(' ')[0]}`
    : 'Messages now';
  refill(panel, `${title}: ${visible.map((message) => message.id)}`, () => {
    const listed = examined ? startAndEnd(visible) : mostTelling(visible);
    addHTML(panel, 'h3', {}, visible.length ? title : `${title}: none`);
    for (const message of listed) addMessageButton(panel, message, run.bodies.get(message.id));
    const rest = visible.filter((message) => !listed.includes(message));
    if (rest.length) addHTML(panel, 'p', { class: 'hint' }, `Not listed: ${countByType(rest)}`);
  });
}

/** @param {Playback} playback */
export function drawClients(playback) {
  const panel = part('clients');
  const lines = playback.visibleOperations().toReversed().map((operation) => {
    const outcome = playback.outcomeOf(operation);
    const text = describeOperation(playback.run, operation, outcome);
    return { outcome, text: `${operation.node}: ${text}` };
  }).sort((a, b) => blameOf(b.outcome) - blameOf(a.outcome));
  const listed = lines.slice(0, MAX_LISTED);
  refill(panel, `${lines.length}: ${listed.map(({ text }) => text)}`, () => {
    addHTML(panel, 'h3', {}, `Client operations: ${lines.length || 'none'}`);
    for (const { outcome, text } of listed) addHTML(panel, 'p', { class: outcome }, text);
  });
}
