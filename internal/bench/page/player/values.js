// Infers the values in a node's key-value store, by executing the commands of its entries up to
// its commit index. player_commands.go reads the commands. A snapshot's data may have any form, so
// the entries that it covers stand in for it.

import { MAX_EXECUTED } from './raft.js';

/** @import {NodeHistory} from './raft.js' */
/** @import {Command, Recording} from './recording.js' */

/**
 * The values as JSON texts by key, in the order of their last change. A store that is not complete
 * may have more keys.
 * @typedef {{values: Map<string, string>, complete: boolean}} Store
 */

const UNKNOWN_VALUE = '?';

/**
 * @param {Store} store
 * @param {Command} command
 */
function execute({ values, complete }, { key, from, to = UNKNOWN_VALUE, creates, repeated }) {
  if (key === undefined) return;
  const old = values.get(key) ?? (complete ? undefined : UNKNOWN_VALUE);
  const succeeds = from === undefined || from === old || (creates && old === undefined);
  if (!succeeds) return;
  values.delete(key);
  values.set(key, repeated && to !== old ? UNKNOWN_VALUE : to);
}

/**
 * @param {Recording} run
 * @param {NodeHistory} node
 * @param {number} time
 * @returns {Store}
 */
export function storeAt({ commands, hasStart }, node, time) {
  const { commit } = node.stateAt(time);
  const count = Math.min(commit, MAX_EXECUTED);
  /** @type {Store} */
  const store = { values: new Map(), complete: hasStart && count === commit };
  for (let n = count - 1; n >= 0; n--) {
    const entry = node.entryAt(commit - n, time);
    const command = entry && commands[`${commit - n},${entry.term},${entry.variant}`];
    if (command) {
      execute(store, command);
    } else if (entry?.term !== 0) { // some logs start with a placeholder of term 0
      store.complete = false;
      for (const key of store.values.keys()) store.values.set(key, UNKNOWN_VALUE);
    }
  }
  return store;
}
