// Tests that the table, the charts and the player agree on each kind of event. eventsStory in
// events_test.go of the package page describes the run. Run these tests with make player-test.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launchBrowser, openPlayer, PAGES, PROGRAM } from './browser.js';

/** @import {Page} from 'playwright-core' */

const RAFT = fileURLToPath(new URL('../../docs/course/solutions/raft.py', PAGES));

const browser = await launchBrowser();
after(() => browser.close());

/** @type {(page: Page, selector: string) => Promise<string[]>} */
const texts = (page, selector) => page.locator(selector).allTextContents();

/** @type {(page: Page, kind: string) => Promise<string[]>} */
const rowOf = (page, kind) => texts(page, `#faults tr:has(td:text-is("${kind}")) td`);

/** @type {(page: Page, id: string) => Promise<string>} */
const stateOf = (page, id) => page.textContent(`#player-cluster [data-node=${id}] text >> nth=1`);

test('each of many faults has its label, its ends and its line in the plan', async (t) => {
  const page = await openPlayer(browser, t, 'events.html#t=0.25');
  const labels = await texts(page, '[data-chart=latency] text.fault');
  assert.deepEqual(labels.map((label) => label.split(' ')[0]).sort(), [...'!123456789', 'c1']);
  assert.equal(await page.locator('[data-chart=latency] .faultend').count(), 2 * labels.length);
  assert.equal((await rowOf(page, 'slow')).at(-1), 'line 10');
  assert.equal(await page.locator('#player-cluster .link.degraded').count(), 4);
});

test('a change of members is a row and a mark, and changes the nodes', async (t) => {
  const page = await openPlayer(browser, t, 'events.html');
  await page.click('#faults a:text-is("c1")');
  await page.locator('#player-situation', { hasText: 'Change of members: remove n4' }).waitFor();
  await page.keyboard.press('Shift+ArrowRight');
  assert.match(await page.innerText('#player-situation'), /4 of 5 nodes vote/);
  assert.deepEqual([await stateOf(page, 'n2'), await stateOf(page, 'n4')], ['witness', 'removed']);
  assert.equal(await page.locator('[data-values=n2], [data-values=n4]').count(), 0);
});

test('the player opens at a crash, which leaves no verdict and no leader', async (t) => {
  const page = await openPlayer(browser, t, 'events.html');
  assert.equal(await page.textContent('.verdict h1'), 'No verdict');
  assert.equal(await page.innerText('#player-clock'), '0.9000 s');
  assert.equal(await stateOf(page, 'n1'), 'crashed');
  assert.match(await page.innerText('#player-situation'), /^No leader.*Crash of n1/);
  assert.equal(await page.locator('.finding a[href^="#mark-"]').count(), 1);
  assert.match(await page.innerText('[data-for=nodes]'), /crashed/);
});

test('the whole page names the leaders of nodes that do not answer status', async (t) => {
  const page = await openPlayer(browser, t, 'events.html');
  assert.deepEqual(await texts(page, '#player-leaders text'), ['n0, term 1', 'n1, term 2']);
  assert.deepEqual(await texts(page, '#nodes .onleader'), ['term 1', 'term 2']);
  assert.deepEqual([(await rowOf(page, 'kill'))[5], (await rowOf(page, 'crash'))[5]], ['n0', 'n1']);
  assert.doesNotMatch(await page.innerText('#nodes'), /leader is unknown/);
});

test('nothing leads to a finding whose moment the player lacks', async (t) => {
  const page = await openPlayer(browser, t, 'long.html');
  assert.equal(await page.locator('.finding').count(), 2);
  assert.equal(await page.locator('.finding a[href^="#mark-"]').count(), 1);
  assert.equal(await page.locator('#player-marks option:enabled').count(), 1);
});

test('a caption of a search shows the restart or the reply that it names', async (t) => {
  /** @type {[string, string, string][]} a bug, a caption, and what the player shows at it */
  const cases = [
    ['vote-not-saved', 'crashes and restarts', '#player-cluster .node.killed'],
    ['stale-read', 'confirms the write', '#player-messages button:has-text("write_ok")'],
  ];
  for (const [bug, caption, shown] of cases) {
    const store = fileURLToPath(new URL(bug, PAGES));
    const args = ['search', '--bin', RAFT, '--data-flag=--data-dir', '--seed', '1',
      '--store', store, '--', '--bug', bug];
    await new Promise((resolve) => { execFile(PROGRAM, args, resolve); });
    const page = await openPlayer(browser, t, `${bug}/latest/report.html`);
    await page.locator('#story a', { hasText: caption }).first().click();
    await page.locator('#player-mark', { hasText: caption }).waitFor();
    assert.equal(await page.locator(shown).count(), 1, bug);
  }
});
