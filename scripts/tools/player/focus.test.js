import assert from 'node:assert/strict';
import { test } from 'node:test';

import { messagesOf } from '../../../internal/bench/page/player/focus.js';

test('the messages of an operation lack the packets of a wrapped server', () => {
  const messages = [
    ['c1', 'n0', 'read'], ['n0', 'n1', 'ip_packet'], ['n0', 'n1', 'ask'], ['n0', 'c1', 'read_ok'],
  ].map(([from, to, type], i) => ({ from, to, type, sent: i, end: i, fields: {} }));
  const run = { messages, nodes: ['n0', 'n1'], services: [] };
  const listed = messagesOf(run, { sent: 0, end: 3, node: 'n0', client: 'c1' });
  assert.deepEqual(listed.map(({ type }) => type), ['read', 'ask', 'read_ok']);
});
