// Draws the key, which explains each sign that the player can show for this run.

import { addHTML, addSVG, part } from './dom.js';
import { CROSS, SHAPES } from './flights.js';
import { OUTCOME_SIGNS } from './operations.js';
import { SMALL_CLUSTER } from './ring.js';
import { MARK_SIGNS } from './timeline.js';

/** @import {Playback} from './playback.js' */

/**
 * A sign is a path around the origin or a text, with the classes that it has in the player. It is
 * left out if the run cannot have it.
 * @typedef {{classes: string, path?: string, text?: string, meaning: string, occurs: boolean}} Sign
 */

const CIRCLE = 'M8 0A8 8 0 1 0 -8 0A8 8 0 1 0 8 0Z';
const BAR = 'M-11 -6H11V6H-11Z';

/** @type {(path: string, classes: string, meaning: string, occurs: boolean) => Sign} */
const drawnSign = (path, classes, meaning, occurs) => ({ path, classes, meaning, occurs });

/** @type {(text: string, classes: string, meaning: string, occurs: boolean) => Sign} */
const writtenSign = (text, classes, meaning, occurs) => ({ text, classes, meaning, occurs });

/** @param {Playback} playback */
function nodeSigns({ run }) {
  const small = run.nodes.length <= SMALL_CLUSTER;
  const hasCuts = run.cuts.length > 0 || run.phases.some(({ cuts }) => cuts);
  return [
    drawnSign(CIRCLE, 'leader', 'leader', run.isRaft && !small),
    drawnSign(CIRCLE, 'candidate', 'candidate', run.isRaft && !small),
    drawnSign(CIRCLE, 'removed', 'removed', run.eras.length > 0 && !small),
    drawnSign(CIRCLE, 'witness', 'witness or learner', run.eras.length > 0 && !small),
    drawnSign(BAR, 'service', 'service', run.services.length > 0),
    drawnSign(CIRCLE, 'involved', 'in the finding',
      run.marks.some(({ kind, nodes }) => kind === 'anomaly' && nodes)),
    drawnSign('M0 -8A8 8 0 1 1 -8 0', 'timer expires', 'election timer, bold if it will run out',
      run.isRaft && small),
    writtenSign('{key: value}', 'values', 'stored', run.hasValues && small),
    drawnSign('M0 -8V8', 'barrier', 'cut link', hasCuts),
    drawnSign('M-9 0H9', 'link degraded', 'slow or lossy link',
      run.phases.some(({ degraded }) => degraded)),
    writtenSign('A B', 'side', 'sides of a partition', run.phases.some(({ groups }) => groups)),
  ];
}

/** @param {Playback} playback */
function messageSigns({ run: { isRaft, messages } }) {
  const sendsSnapshots = messages.some(({ fields }) => fields.rpc === 'InstallSnapshot');
  return [
    drawnSign(SHAPES.vote, 'shape vote', 'vote', isRaft),
    drawnSign(SHAPES.entries, 'shape entries', 'entries (#index)', isRaft),
    drawnSign(SHAPES.snapshot, 'shape snapshot', 'InstallSnapshot', sendsSnapshots),
    drawnSign(SHAPES.heartbeat, 'shape', 'heartbeat', isRaft),
    drawnSign(SHAPES.heartbeat, 'shape hollow', 'reply', isRaft),
    drawnSign(SHAPES.other, 'shape other', isRaft ? 'other' : 'on its way', true),
    drawnSign(CROSS, 'cross', 'not delivered', messages.some(({ fate }) => fate !== 'received')),
  ];
}

/** @param {Playback} playback */
function operationSigns({ run }) {
  const outcomes = new Set(run.operations.flatMap(({ outcome }) => [outcome, 'pending']));
  for (const { blame } of run.marks.flatMap((mark) => mark.operations ?? [])) outcomes.add(blame);
  /** @type {Record<string, string>} */
  const meanings = {
    pending: 'waiting', refused: 'definite failure', failed: 'unserved',
    conflicting: 'cannot all be right',
  };
  return Object.entries(OUTCOME_SIGNS).map(([outcome, sign]) => (
    writtenSign(sign, outcome, meanings[outcome] ?? outcome, outcomes.has(outcome))));
}

/** @param {Playback} playback */
function logSigns({ run: { isRaft, messages }, terms: [first = 1], histories }) {
  const hasSnapshots = [...histories.values()]
    .some(({ states }) => states.some(({ snapshot }) => snapshot > 0));
  const hasVariants = messages.some(({ fields }) => fields.entries?.some((run) => run.variant));
  return [
    writtenSign(`${first}`, 'entry color-0 committed', `of term ${first}, committed`, isRaft),
    writtenSign(`${first}`, 'entry color-0', 'not yet', isRaft),
    writtenSign(`${first}`, 'entry color-0 conflict', 'logs differ', isRaft),
    writtenSign(`${first}′`, 'entry color-0', 'another command', hasVariants),
    writtenSign('≤9', 'compacted', 'snapshot', hasSnapshots),
    writtenSign('?', '', 'unknown', isRaft),
    writtenSign('next, match', 'progress', 'at the latest leader', isRaft),
  ];
}

/** @param {Playback} playback */
function timelineSigns({ run, marks }) {
  const meanings = {
    anomaly: 'finding', crash: 'crash', step: 'step', caption: 'caption', fault: 'fault',
    change: 'change of members',
  };
  const isShaded = run.scenarios.length > 0 || run.phases.some(({ text }) => text);
  return [
    ...Object.entries(meanings).map(([kind, meaning]) => writtenSign(
      MARK_SIGNS[/** @type {keyof typeof MARK_SIGNS} */ (kind)], kind, meaning,
      marks.some((mark) => mark.kind === kind))),
    drawnSign(BAR, 'faulty', run.scenarios.length ? 'scenario' : 'fault lasts', isShaded),
    drawnSign(BAR, 'leadership', 'leader', run.isRaft),
  ];
}

/** @param {Playback} playback */
export function drawKey(playback) {
  const groups = {
    Nodes: nodeSigns, Messages: messageSigns, Clients: operationSigns, Logs: logSigns,
    Timeline: timelineSigns,
  };
  for (const [name, signsOf] of Object.entries(groups)) {
    signsOf(playback).filter(({ occurs }) => occurs).forEach((sign, i) => {
      const item = addHTML(part('key'), 'span', { 'data-group': name });
      if (i === 0) addHTML(item, 'strong', {}, `${name}:`);
      if (sign.path) {
        const picture = addSVG(item, 'svg', { viewBox: '-11 -11 22 22' });
        addSVG(picture, 'path', { d: sign.path, class: sign.classes });
      } else {
        addHTML(item, 'b', { class: sign.classes }, sign.text);
      }
      item.append(sign.meaning);
    });
  }
}
