// Infers from the messages' fates on which links a scenario drops or holds messages.

import { countUntil } from './recording.js';

/** @import {Recording} from './recording.js' */

/**
 * A message on a link. It shows that the link is blocked up to the time until.
 * @typedef {{at: number, until: number}} Passage
 */

// A message counts as held if it takes this many times the median delay, plus this many
// milliseconds.
const HELD_FACTOR = 8;
const HELD_MARGIN = 50;

/**
 * Returns the messages of each link, by "sender,receiver" as indexes of nodes.
 * @param {Recording} run
 */
export function linkTraffic({ nodes, messages, scenarios }) {
  /** @type {Map<string, Passage[]>} */
  const traffic = new Map();
  if (!scenarios.length) return traffic;
  const between = messages.filter(({ from, to }) => nodes.includes(from) && nodes.includes(to));
  const delays = between.filter((m) => m.fate === 'received').map((m) => m.end - m.sent);
  const median = delays.sort((a, b) => a - b)[delays.length >> 1] ?? 0;
  for (const { from, to, sent, end, fate } of between) {
    const link = `${nodes.indexOf(from)},${nodes.indexOf(to)}`;
    const heldUntil = end - sent > HELD_FACTOR * median + HELD_MARGIN ? end : -Infinity;
    const passages = traffic.get(link) ?? [];
    passages.push({ at: sent, until: fate === 'dropped' ? Infinity : heldUntil });
    traffic.set(link, passages);
  }
  return traffic;
}

/**
 * Returns the links that a scenario blocks at a time. Its steps change what it blocks, so each link
 * is judged by its latest message since the last step, or else by its first before the next step.
 * @param {Recording} run
 * @param {Map<string, Passage[]>} traffic
 * @param {number} time
 */
export function blockedLinks({ scenarios, marks }, traffic, time) {
  const scenario = scenarios.find(({ from, to }) => from <= time && time <= to);
  if (!scenario) return [];
  const steps = marks.filter((mark) => mark.kind === 'step' && !mark.stop).map((mark) => mark.at);
  const start = Math.max(scenario.from, ...steps.filter((at) => at <= time));
  const end = Math.min(scenario.to, ...steps.filter((at) => at > time));
  return [...traffic].filter(([, passages]) => {
    const next = countUntil(passages, time);
    const passage = [passages[next - 1], passages[next]]
      .find((p) => p && p.at >= start && p.at < end);
    return passage && passage.until > time;
  }).map(([link]) => link);
}
