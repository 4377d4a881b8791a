// Tests the way from a finding to its evidence and to the nodes' stderr, on a real run.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launchBrowser, openPlayer, PAGES, PROGRAM } from './browser.js';
import { assertFitsBothScreens, assertOnFirstScreen } from './layout.js';

const store = fileURLToPath(new URL('stderr', PAGES));
const node = fileURLToPath(new URL('wrong_node.py', import.meta.url));
const run = spawnSync(PROGRAM, ['test', '--bin', node, '--node-count', '3', '--time-limit', '2',
  '--rate', '50', '--seed', '1', '--store', store], { env: { ...process.env, TZ: 'Asia/Tokyo' } });
const browser = await launchBrowser();
after(() => browser.close());

test('the logs and the time of day follow the player', async (t) => {
  assert.equal(run.status, 1, String(run.stdout));
  const page = await openPlayer(browser, t, 'stderr/latest/report.html');
  await assertFitsBothScreens(page);
  const read = (name) => readFileSync(`${store}/latest/${name}`, 'utf8');
  const rows = page.locator('[data-stderr=n1] li:has(time)');
  const lines = (await rows.allTextContents()).map((row) => /^(\S+) s (.*)/.exec(row));
  assert.equal(lines.map((line) => `${line[2]}\n`).join(''), read('node-logs/n1.log'));

  await page.goto(new URL('stderr/latest/report.html#t=1', PAGES).href);
  await page.locator('#player-clock', { hasText: /^1\.0+ s/ }).waitFor();
  const begun = Date.parse(JSON.parse(read('results.json')).begun);
  const inTokyo = new Date(begun + 1000 + 9 * 3600_000).toISOString().slice(11, -1);
  assert.equal(await page.textContent('#player-day time'), `${inTokyo} JST`);
  const [past, isInView] = await page.$eval('[data-stderr=n1] .next', (next) => {
    const { children, scrollTop, clientHeight } = next.parentElement;
    const top = next.offsetTop - scrollTop;
    return [[...children].indexOf(next), top > 0 && top < clientHeight];
  });
  assert.ok(isInView && lines[past - 1][1] <= 1 && (lines[past]?.[1] ?? 1) >= 1);
});

test('ten lines of evidence fit beside the verdict', async (t) => {
  const page = await openPlayer(browser, t, 'broken-raft.html');
  await assertOnFirstScreen(page, ['.first li:nth-child(10)', '#player-frame']);
});

test('Details shows all the evidence of the first finding', async (t) => {
  const page = await openPlayer(browser, t, 'crowded-replay.html');
  await page.click('.first a');
  const details = page.locator('.finding').first().locator('.words li');
  const beside = await page.locator('.first li').allTextContents();
  assert.deepEqual(await details.allTextContents(), beside);
  const { y, height } = await details.last().boundingBox();
  assert.ok(y > 0 && y + height <= 720);
});
