// Tests what a report opens on: on a laptop, a phone and a projector. In the package page,
// findings_test.go describes the invalid runs, and player_projector_test.go the crowded ones.
// lessons.test.js measures each lesson in the same way.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launchBrowser, openPlayer, PAGES, PROGRAM } from './browser.js';
import { contrast, leastDifference } from './colors.js';
import {
  assertFitsBothScreens, assertFitsProjector, assertOnFirstScreen, assertTidy, LAPTOP, PHONE,
  resize,
} from './layout.js';
import { pictureAt } from './picture.js';

const browser = await launchBrowser();
after(() => browser.close());

const INVALID = ['counter.html', 'broken-raft.html', 'replay.html'];
const OTHERS = ['store/latest/report.html', 'failover.html', 'broadcast.html', 'lesson.html'];

for (const address of [...INVALID, ...OTHERS]) {
  test(`${address} fits a laptop and a phone`, async (t) => {
    const page = await openPlayer(browser, t, address);
    await assertFitsBothScreens(page);
    if (INVALID.includes(address)) {
      await assertOnFirstScreen(page, ['.first .advice', '.first li:nth-child(10)']);
    }
    for (let i = 0; i < 10; i++) await page.keyboard.press('PageDown');
    await page.keyboard.press('ArrowLeft');
    await assertFitsBothScreens(page);
  });
}

for (const size of [LAPTOP, PHONE]) {
  test(`shows the wrong operation and its messages, at ${size.width} pixels`, async (t) => {
    const page = await openPlayer(browser, t, 'counter.html');
    await resize(page, size);
    const texts = (selector) => page.locator(selector).allTextContents();
    assert.deepEqual(await texts('#player-cluster .service'), ['seq-kv', 'lin-tso']);
    assert.equal(await page.locator('[data-node=n1] .involved').count(), 1);
    assert.deepEqual(await texts('#player-mark button'),
      ['! wrong: n1 read "7": ok', 'n1 write "1": ok']);
    if (size === LAPTOP) {
      assert.deepEqual(await texts('.operation'), ['✓ write "1"', '! wrong: read "7"']);
    }
    assert.deepEqual(await texts('#player-messages button'), [
      'read c9 → n1', 'read key "sum", n1 → seq-kv', 'read_ok seq-kv → n1 value: 7',
      'read_ok n1 → c9 value: 7',
    ]);
    assert.equal(await page.locator('#player-cluster [data-message]').count(), 4);
    assert.equal(await page.isVisible('#player-clients .wrong'), size === PHONE);
    await page.selectOption('#player-marks', { label: '0.1030 s cycle' });
    assert.deepEqual(await texts('#player-clients .conflicting'),
      ['n2: ‼ cas "2"', 'n1: ‼ write "1"']);
  });
}

test('a failed stage shows its hint beside a long finding', async (t) => {
  const page = await openPlayer(browser, t, 'failed-stage.html');
  await assertOnFirstScreen(page, ['.first .advice', '.first .meaning b', '#player-key']);
});

test('a replay marks the wrong operation among its captions', async (t) => {
  const page = await openPlayer(browser, t, 'replay.html');
  assert.deepEqual((await pictureAt(page, 0.206)).operations, ['! wrong: write "4"']);
});

test('lists heartbeats and acknowledgements only if nothing else happens', async (t) => {
  const page = await openPlayer(browser, t, 'broken-raft.html');
  const { messages } = await pictureAt(page, 0.8);
  assert.equal(messages.length, 12);
  assert.deepEqual(messages.filter((text) => text.includes('reply')), []);
  assert.match(await page.innerText('#player-messages'), /Not listed: .*\d+ AppendEntries reply/);
});

test('a definite failure is not drawn as unserved', async (t) => {
  const page = await openPlayer(browser, t, 'failover.html');
  assert.ok((await pictureAt(page, 0.105)).operations.includes('≠ cas "2"'));
  assert.match(await page.innerText('#player-key'), /≠\s+definite failure/);
});

/**
 * Opens a crowded page, and checks it at its finding.
 * @param {import('node:test').TestContext} t
 * @param {string} address
 * @param {number} nodes
 */
async function openOnProjector(t, address, nodes) {
  const page = await openPlayer(browser, t, address);
  assert.equal(await page.locator('#player-logs tr[data-node]').count(), nodes);
  await assertFitsProjector(page);
  const wrong = page.locator(nodes > 9 ? '#player-clients .wrong' : '#player-cluster .wrong');
  assert.match((await wrong.allTextContents()).join(), /! wrong: read key 2: no such key$/);
  return page;
}

test('25 logs fit a projector', (t) => openOnProjector(t, 'crowded-25.html', 25));

test('nine logs and a long caption fit a projector', async (t) => {
  const page = await openOnProjector(t, 'crowded-replay.html', 9);
  await assertOnFirstScreen(page, ['#player-mark .text']);
  const label = await page.locator('#player-cluster .wrong').boundingBox();
  const node = await page.locator('#player-cluster [data-node=n2] .body').boundingBox();
  const middle = node.y + node.height / 2;
  assert.ok(label.y < middle && middle < label.y + label.height, 'it is beside its own node');
  await resize(page, { width: 1024, height: 720 }); // the caption now has to scroll
  await assertOnFirstScreen(page, ['#player-logs table']);
});

test('a failed run of six nodes can be projected', async (t) => {
  const page = await openOnProjector(t, 'crowded-6.html', 6);

  await t.test('each term has a color that every reader tells from the next', async () => {
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      const [log, ...others] = await page.$$eval('#player-logs tr[data-node]', (rows) => (
        rows.map((row) => [...row.querySelectorAll('.entry')].map((entry) => {
          const { color, backgroundColor: fill, borderStyle } = getComputedStyle(entry);
          return { term: Number(entry.textContent), color, fill, borderStyle };
        }))));
      assert.deepEqual(log.map(({ term }) => term), [1, 7, 8, 9, 10, 11, 12]);
      assert.deepEqual(log.map((entry) => entry.borderStyle),
        [...Array(6).fill('solid'), 'dashed']);
      for (const other of others) assert.deepEqual(other, log);
      log.forEach(({ term, color, fill }, i) => {
        assert.ok(contrast(color, fill) >= 4.5, `term ${term} is legible, ${colorScheme}`);
        const difference = i ? leastDifference(fill, log[i - 1].fill) : Infinity;
        assert.ok(difference >= 25, `term ${term} differs by ${difference}, ${colorScheme}`);
      });
    }
  });

  await t.test('an operation has the same words everywhere', async () => {
    assert.deepEqual((await page.locator('#player-mark button').allTextContents()).slice(0, 4), [
      '! wrong: n2 read key 2: no such key', 'n3 write key 2: 0', 'n3 read key 2: 0',
      'n3 cas key 2: 1 to 3 (refused)',
    ]);
    assert.deepEqual((await pictureAt(page, 0.65)).operations.slice(0, 3),
      ['… write key 2: 0', '… read key 2', '… cas key 2: 1 to 3']);
    assert.deepEqual((await pictureAt(page, 0.705)).operations.slice(0, 3),
      ['✓ write key 2: 0', '✓ read key 2: 0', '≠ cas key 2: 1 to 3']);
  });

  await t.test('only an opened message shows its internal fields', async () => {
    const [truncated, ...whole] = (await pictureAt(page, 0.905)).messages;
    assert.match(truncated, /^note n4 → n0 text: "a,\\"}x+\.\.\. \(\d+ bytes\)$/);
    assert.deepEqual(whole.toReversed(), [
      'cas key 2: 1 to 3, c1 → n0',
      'read_ok n0 → c2 value: 9007199254740993',
      'forward n4 → n0 request: read key 2',
      'read_index n4 → n0 term: 12',
      'propose n4 → n0 write key 2: 0',
      'read_index n4 → n0 (hop n4 → n1) term: 12',
      'proxy n4 → n0 cas key 2: 0 to 1',
    ]);
    await page.click('#player-messages button:has-text("propose")');
    assert.match(await page.innerText('#player-messages'), /write key 2: 0[^]*"Seq":5.*"SentAt"/);
  });

  await t.test('no label covers another or a node', async () => {
    for (const time of [0.355, 0.705]) { // many messages, and many operations
      await pictureAt(page, time);
      await assertFitsProjector(page);
    }
    await resize(page, PHONE);
    assert.equal(await page.locator('#player-cluster .values').count(), 6, 'none is omitted');
  });
});

test('the pages of browse fit a laptop and a phone', async (t) => {
  const store = fileURLToPath(new URL('store', PAGES));
  const server = spawn(PROGRAM, ['browse', '--port', '0', '--store', store]);
  t.after(() => server.kill());
  const [address] = /http:\S+\//.exec(String(await once(server.stdout, 'data')));
  const page = await browser.newPage();
  t.after(() => page.close());
  for (const path of ['', 'files/latest/']) {
    await page.goto(address + path);
    assert.match(await page.innerText('main'), /bin\/maelraft/);
    for (const size of [LAPTOP, PHONE]) {
      await resize(page, size);
      await assertTidy(page);
    }
  }
});
