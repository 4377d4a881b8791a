// Reads what the player draws at one moment.

/** @import {Page} from 'playwright-core' */

/**
 * @typedef {object} DrawnNode
 * @property {string} id
 * @property {string} role
 * @property {number} term
 * @property {string} vote
 * @property {number} commit
 * @property {Record<number, number>} log the term at each index that is on display
 * @property {number} snapshot the last index of its snapshot, or 0 if none is on display
 * @property {number} last the last index of its log
 * @property {number} next nextIndex at the newest leader
 * @property {number} match matchIndex at the newest leader
 * @property {number | undefined} elapsed milliseconds since its timer was reset, if it has one
 * @property {number} timeout when that timer runs out; NaN if it is reset first
 * @property {string} values
 */

/**
 * @typedef {object} Picture
 * @property {string} caption
 * @property {number} time in seconds
 * @property {Record<string, DrawnNode>} nodes
 * @property {string[]} cuts the cut links, as "n0 n1" for the direction from n0 to n1
 * @property {string[]} messages those that are in flight or have just ended
 * @property {string[]} operations those of the clients
 */

/**
 * @param {Page} page
 * @returns {Promise<Picture>}
 */
export function readPicture(page) {
  return page.$eval('#player-frame', (frame) => {
    const all = (selector, root = frame) => [...root.querySelectorAll(selector)];
    const text = (selector, root = frame) => root.querySelector(selector)?.textContent ?? '';
    const nodes = all('#player-logs tr[data-node]').map((row) => {
      const id = row.dataset.node;
      const drawn = frame.querySelector(`#player-cluster .node[data-node=${id}]`);
      const timer = drawn.querySelector('.timer')?.dataset;
      const log = all('.entry', row).map((e) => [Number(e.dataset.index), parseInt(e.textContent)]);
      const number = (name) => parseInt(text(`td.${name}`, row));
      const snapshot = Number(row.querySelector('.compacted')?.dataset.index ?? 0);
      return [id, {
        id, role: drawn.dataset.role, term: number('term'), vote: text('td.vote', row),
        commit: number('commit'), log: Object.fromEntries(log),
        snapshot, last: log.at(-1)?.[0] ?? snapshot,
        next: number('next'), match: number('match'), values: text(`[data-values=${id}]`),
        elapsed: timer && Number(timer.elapsed), timeout: Number(timer?.timeout),
      }];
    });
    return {
      caption: text('#player-mark .text'),
      time: parseFloat(text('#player-clock')),
      nodes: Object.fromEntries(nodes),
      cuts: all('#player-cluster .barrier').map(({ dataset }) => `${dataset.from} ${dataset.to}`),
      messages: all('#player-messages button').map((button) => button.textContent),
      operations: all('#player-cluster .operation').map((line) => line.textContent),
    };
  });
}

/**
 * Moves the player to a time, and returns the picture there.
 * @param {Page} page
 * @param {number} time in seconds
 */
export async function pictureAt(page, time) {
  await page.evaluate((hash) => { location.hash = hash; }, `#t=${time.toFixed(4)}`);
  await page.locator('#player-clock', { hasText: time.toFixed(4) }).waitFor();
  return readPicture(page);
}
