// Draws the table of the nodes' logs, terms, votes and commit indexes, and the leader's view of
// each follower.

import { entryLabel } from './describe.js';
import { addHTML, part } from './dom.js';

/** @import {Playback} from './playback.js' */
/** @import {Entry} from './raft.js' */

// The widths of a column of the log, and of all other columns together, in ems of the table.
const COLUMN_WIDTH = 2.1;
const OTHER_WIDTH = 17;
// How far back from the end of the shortest log the table looks for a disagreement.
const MAX_LOOKBACK = 200;
// How many columns a snapshot must cover to have room for its name.
const NAMED_SNAPSHOT_COLUMNS = 4;
// How many colors player.css has for terms.
const TERM_COLORS = 6;

/**
 * Returns the class for the color of an entry's term, or "". The colors skip the terms without
 * entries, so that failed elections do not give the same color to neighbors in a log.
 * @param {Playback} playback
 * @param {Entry | undefined} entry
 */
function colorOf({ terms }, entry) {
  const rank = entry ? terms.indexOf(entry.term) : -1;
  return rank < 0 ? '' : `color-${rank % TERM_COLORS}`;
}

/**
 * Reports whether two nodes hold different entries at an index.
 * @param {Playback} playback
 * @param {number} index
 */
function differsAt({ histories, time }, index) {
  const entries = [...histories.values()].flatMap((node) => node.entryAt(index, time) ?? []);
  return new Set(entries.map(entryLabel)).size > 1;
}

/**
 * Chooses the indexes to show: the end of the longest log and, if there is no room for everything
 * in between, the place where the logs part or where the selected request applies.
 * @param {Playback} playback
 * @param {number} columns
 * @returns {(number | undefined)[]} undefined stands for omitted indexes
 */
function chooseIndexes(playback, columns) {
  const lengths = [...playback.histories.values()].map((node) => node.stateAt(playback.time).last);
  const [shortest, end] = [Math.min(...lengths), Math.max(...lengths, columns)];
  let focus = shortest;
  for (let n = 0; n < MAX_LOOKBACK && differsAt(playback, focus); n++) focus--;
  focus = Math.max(Math.min(playback.selected?.fields.prevLogIndex ?? focus, end), 1);
  /** @type {(first: number, length: number) => number[]} */
  const range = (first, length) => Array.from({ length }, (_, i) => first + i);
  if (end - focus < columns) return range(end - columns + 1, columns);
  const head = Math.floor(columns / 2);
  const tail = columns - head - 1;
  return [...range(focus, head), undefined, ...range(end - tail + 1, tail)];
}

/**
 * Adds the nextIndex and the matchIndex that a leader has for a node.
 * @param {Element} row
 * @param {Playback} playback
 * @param {Playback['leaders'][number] | undefined} leader
 * @param {string} id
 */
function addProgress(row, { progress, time }, leader, id) {
  const isFollower = leader !== undefined && leader.id !== id;
  const known = isFollower ? progress.progressAt(leader, id, time) : undefined;
  for (const name of /** @type {const} */ (['next', 'match'])) {
    addHTML(row, 'td', { class: name }, isFollower ? String(known?.[name] ?? '?') : '');
  }
}

/**
 * Adds a node's snapshot as one block, in place of the entries that it covers.
 * @param {Element} row
 * @param {(number | undefined)[]} indexes those of the columns
 * @param {number} snapshot its last index
 * @returns {number} how many columns the block takes
 */
function addSnapshot(row, indexes, snapshot) {
  const colspan = indexes.findLastIndex((index) => index !== undefined && index <= snapshot) + 1;
  if (colspan === 0) return 0;
  const cell = addHTML(row, 'td', { class: 'covered', colspan });
  const attributes = {
    class: 'compacted', 'data-index': snapshot, title: `A snapshot up to index ${snapshot}`,
  };
  const name = colspan >= NAMED_SNAPSHOT_COLUMNS ? 'snapshot ' : '';
  addHTML(cell, 'span', attributes, `${name}≤${snapshot}`);
  return colspan;
}

/** @param {Playback} playback */
export function drawLogs(playback) {
  const { histories, time } = playback;
  const holder = part('logs');
  const width = holder.clientWidth / parseFloat(getComputedStyle(holder).fontSize);
  const columns = Math.max(Math.floor((width - OTHER_WIDTH) / COLUMN_WIDTH), 4);
  const indexes = chooseIndexes(playback, columns);
  const conflicts = indexes.map((index) => index !== undefined && differsAt(playback, index));
  const leader = playback.leaders.sort((a, b) => a.term - b.term).at(-1);
  const table = document.createElement('table');
  table.dataset.leader = leader?.id ?? '';
  const head = addHTML(table, 'tr');
  for (const name of ['', 'term', 'vote', 'commit']) addHTML(head, 'th', {}, name);
  indexes.forEach((index, i) => {
    // Long indexes would overlap, so most of them show only their last digits.
    const short = index !== undefined && index > 999 && indexes[i - 1] !== undefined;
    const text = short ? String(index).slice(-2) : String(index ?? '⋯');
    addHTML(head, 'th', { class: 'index' }, text);
  });
  for (const name of ['next', 'match']) {
    const title = `${name}Index at ${leader?.id ?? 'the leader'}`;
    addHTML(head, 'th', { class: name, title }, name);
  }
  for (const node of histories.values()) {
    const { term, vote, last, commit, snapshot } = node.stateAt(time);
    const row = addHTML(table, 'tr', {
      'data-node': node.id, 'data-role': playback.roleOf(node.id), class: playback.stopOf(node.id),
    });
    addHTML(row, 'th', { scope: 'row' }, node.id);
    for (const [name, value] of Object.entries({ term: term ?? '?', vote: vote || '–', commit })) {
      addHTML(row, 'td', { class: name }, String(value));
    }
    const covered = addSnapshot(row, indexes, snapshot);
    indexes.forEach((index, i) => {
      if (i < covered) return;
      const cell = addHTML(row, 'td', { class: 'slot' });
      if (index === undefined || index > last) return;
      const entry = node.entryAt(index, time);
      const classes = [
        'entry', colorOf(playback, entry), index <= commit ? 'committed' : '',
        conflicts[i] ? 'conflict' : '',
      ];
      const label = entry ? entryLabel(entry) : '?';
      addHTML(cell, 'span', { class: classes.join(' '), 'data-index': index }, label);
    });
    addProgress(row, playback, leader, node.id);
  }
  holder.replaceChildren(table);
}
