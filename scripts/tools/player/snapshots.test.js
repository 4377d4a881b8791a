// Tests how the player draws snapshots. player_snapshots_test.go in the package page describes
// the run. Run these tests with make player-test.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launchBrowser, openPlayer } from './browser.js';
import { pictureAt } from './picture.js';

/** @import {DrawnNode} from './picture.js' */

const browser = await launchBrowser();
after(() => browser.close());

/** @type {(node: DrawnNode) => string} */
const describeNode = ({ snapshot, log, commit, values }) => (
  `≤${snapshot} [${Object.keys(log)}] commit ${commit} ${values}`);

/** @type {[string, number, string, string][]} the rule, a time, a node and its state */
const STATES = [
  ['a leader has the snapshot that it sends', 0.105, 'n0', '≤3 [4] commit 3 {"x": 2}'],
  ['a snapshot in flight changes nothing', 0.105, 'n2', '≤0 [1,2,3,4] commit 0 {}'],
  ['a snapshot replaces a conflicting log', 0.15, 'n2', '≤3 [] commit 3 {"x": 2}'],
  ['a matching log keeps its later entries', 0.25, 'n1', '≤3 [4] commit 3 {"x": 2}'],
  ['an older snapshot is not installed', 0.35, 'n2', '≤3 [] commit 3 {"x": 2}'],
  ['a snapshot of an earlier term is not installed', 0.45, 'n3', '≤0 [1,2,3,4] commit 0 {}'],
  ['a refused snapshot is not installed', 0.55, 'n4', '≤0 [] commit 0 {}'],
  ['replies to chunks prove nothing', 0.68, 'n4', '≤0 [] commit 0 {}'],
  ['the next acknowledgement does', 0.74, 'n4', '≤3 [4] commit 3 {"x": 2}'],
  ['a snapshot outlasts a restart', 0.79, 'n2', '≤3 [] commit 3 {"x": 2}'],
  ['a shorter log shows that it is lost', 0.84, 'n2', '≤0 [] commit 0 {}'],
  ['unseen entries make the values unknown', 0.89, 'n4', '≤6 [] commit 6 {"x": ?, …}'],
  ['a status reply shows a compaction', 0.95, 'n1', '≤4 [] commit 4 {"x": 1}'],
];

test('snapshots', async (t) => {
  const page = await openPlayer(browser, t, 'snapshots.html');
  for (const [rule, time, id, expected] of STATES) {
    await t.test(rule, async () => {
      assert.equal(describeNode((await pictureAt(page, time)).nodes[id]), expected);
    });
  }
  await t.test('only a whole snapshot advances nextIndex and matchIndex', async () => {
    const { n2, n4 } = (await pictureAt(page, 0.68)).nodes;
    assert.deepEqual([n2.next, n2.match, n4.match], [4, 3, 0]);
  });
  await t.test('InstallSnapshot has a label, and the key has both signs', async () => {
    for (const [time, label] of Object.entries({ 0.105: 'snapshot ≤3', 0.605: 'chunk ≤3' })) {
      await pictureAt(page, Number(time));
      assert.deepEqual(await page.locator('.flight.snapshot .label').allTextContents(), [label]);
    }
    assert.equal(await page.locator('#player-key :is(.snapshot, .compacted)').count(), 2);
  });
});
