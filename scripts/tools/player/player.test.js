// Tests the player in headless Chromium. TestPlayerPages in the package page writes the pages;
// player_test.go there describes the runs. Run these tests with make player-test.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launchBrowser, openPlayer } from './browser.js';

/** @import {Page} from 'playwright-core' */

const browser = await launchBrowser();
after(() => browser.close());

/** @type {(page: Page, part: string) => Promise<string>} */
const textOf = (page, part) => page.innerText(`#player-${part}`);

/** @type {(page: Page, ...keys: string[]) => Promise<void>} */
async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

/**
 * Returns each node as "id role term vote commit: log". Committed entries end in *, and entries on
 * which the logs differ in !.
 * @param {Page} page
 */
function nodeStates(page) {
  return page.$$eval('#player-logs tr[data-node]', (rows) => rows.map((row) => {
    const [id, term, vote, commit] = [...row.children].map((cell) => cell.textContent);
    const log = [...row.querySelectorAll('.entry')].map(({ textContent, classList }) => textContent
      + (classList.contains('committed') ? '*' : '') + (classList.contains('conflict') ? '!' : ''));
    return `${id} ${row.dataset.role || '?'} ${term} ${vote} ${commit}: ${log.join(' ')}`.trim();
  }));
}

/** @param {Page} page */
function selectedFields(page) {
  return page.$$eval('#player-messages dl div', (rows) => (
    rows.map((row) => `${row.firstChild.textContent}=${row.lastChild.textContent}`).join(' ')));
}

/**
 * Follows a link to a time, and waits until the player shows it.
 * @param {Page} page
 * @param {string} time in seconds, with four decimals
 */
async function goTo(page, time) {
  await page.evaluate((hash) => { location.hash = hash; }, `#t=${time}`);
  await page.locator('#player-clock', { hasText: time }).waitFor();
}

/**
 * Checks the elements of the player that match a selector, at each of several times.
 * @param {Page} page
 * @param {string} selector
 * @param {(element: Element) => string} describe runs in the page
 * @param {Record<string, string[]>} expected by time
 */
async function expectOverTime(page, selector, describe, expected) {
  for (const [time, texts] of Object.entries(expected)) {
    await goTo(page, time);
    const elements = await page.locator(`#player ${selector}:not(#player-key *)`).all();
    const found = await Promise.all(elements.map((element) => element.evaluate(describe)));
    assert.deepEqual(found, texts, `at ${time} s`);
  }
}

test('opens at the first finding, with its proving messages', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html');
  assert.equal(await textOf(page, 'clock'), '0.5000 s');
  assert.match(await textOf(page, 'mark'), /one-leader-per-term \(§5.2\)[^]*n0 and n2 both lead/);
  assert.match(await textOf(page, 'situation'), /n0 leads term 2, n2 leads term 2.*n2 \| n0 n1/);
  assert.equal(await selectedFields(page),
    'term=2 leaderId=n2 prevLogIndex=1 prevLogTerm=1 leaderCommit=1 entries[]=2 (term 2′)');
  assert.equal(await page.locator('#player-cluster .barrier').count(), 4);
  await press(page, 'Tab', 'Enter'); // the first proving message
  assert.equal(await textOf(page, 'clock'), '0.4000 s');
  assert.match(await textOf(page, 'messages'), /AppendEntries n0 → n1[^]*"prev_log_index":1/);
  assert.match(await textOf(page, 'mark'), /one-leader-per-term/);
});

test('shows roles, terms, votes and logs, forwards and back', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html');
  const states = {
    '0.0500': ['n0 ? ? – 0:', 'n1 ? ? – 0:', 'n2 ? ? – 0:'],
    '0.1150': ['n0 candidate 1 n0 0:', 'n1 follower 1 n0 0:', 'n2 ? ? – 0:'],
    '0.2500': ['n0 leader 1 n0 0: 1 1', 'n1 follower 1 n0 0: 1 1', 'n2 follower 1 – 0: 1'],
    // n1 has replaced its second entry.
    '0.4500': ['n0 leader 2 – 1: 1* 2', 'n1 follower 2 – 1: 1* 2', 'n2 follower 1 – 0: 1'],
    '0.5500': ['n0 leader 2 – 1: 1* 2!', 'n1 follower 2 – 1: 1* 2!', 'n2 leader 2 – 1: 1* 2′!'],
    // n1 has rejected a request, and has then restarted.
    '0.9000': ['n0 leader 2 – 1: 1* 2!', 'n1 ? 2 – 0: 1 2!', 'n2 leader 2 – 1: 1* 2′!'],
  };
  const times = Object.keys(states);
  for (const time of [...times, ...times.toReversed()]) {
    await goTo(page, time);
    assert.deepEqual(await nodeStates(page), states[time], `at ${time} s`);
  }
  await goTo(page, '0.7500');
  assert.match(await page.textContent('#player-cluster [data-node=n1]'), /killed/);
});

test('works by keyboard', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html#t=0.09');
  await press(page, 'ArrowRight');
  assert.equal(await selectedFields(page), 'term=1 candidateId=n0 lastLogIndex=0 lastLogTerm=0');
  await press(page, 'ArrowRight', 'ArrowRight');
  assert.equal(await selectedFields(page), 'term=1 voteGranted=true');
  await press(page, 'ArrowLeft', 'ArrowLeft', 'Escape');
  assert.equal(await textOf(page, 'clock'), '0.1000 s');
  assert.equal(await selectedFields(page), '');
  await press(page, 'm');
  assert.match(await textOf(page, 'messages'), /^RequestVote n0 → n1/);
  await press(page, 'Shift+ArrowRight');
  assert.match(await textOf(page, 'mark'), /election, step 1 of 1[^]*n0 wins/);
  assert.match(await textOf(page, 'situation'), /Scenario election controls the network/);
  await press(page, 'Shift+ArrowRight', 'Shift+ArrowRight', 'Shift+ArrowLeft');
  assert.match(await textOf(page, 'mark'), /Fault: partition \(n2 \| n0 n1\)/);
  await press(page, 'Home', 'PageDown', ...Array(6).fill('ArrowUp'));
  assert.equal(await page.inputValue('#player-speed'), '1');
  await press(page, 'Space');
  await page.locator('#player-clock', { hasText: '1.0000 s' }).waitFor();
  assert.equal(await textOf(page, 'play'), 'Play');
  await press(page, 'f');
  await page.waitForFunction(() => document.fullscreenElement?.id === 'player-frame');
});

test('works by pointer', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html#t=0.105');
  await page.click('#player-cluster .flight.vote .shape');
  assert.match(await textOf(page, 'messages'), /^RequestVote n0 → n1/);
  await page.click('#player-timeline', { position: { x: 1, y: 40 } });
  assert.equal(await textOf(page, 'clock'), '0.0000 s');
  await page.click('#player-timeline .sign.anomaly');
  assert.equal(await textOf(page, 'clock'), '0.5000 s');
  await page.click('#scenarios a');
  await page.locator('#player-mark', { hasText: 'n0 wins' }).waitFor();
});

test('a link to the player works each time', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html');
  for (let i = 0; i < 3; i++) {
    await press(page, 'Home');
    assert.equal(await textOf(page, 'clock'), '0.0000 s');
    await page.getByText('show in the player').click();
    await page.locator('#player-clock', { hasText: '0.5000 s' }).waitFor();
    await page.waitForFunction(() => (
      Math.abs(document.getElementById('player-frame').getBoundingClientRect().top) < 50));
  }
});

test('Space plays after a click on a button, and stays in full screen', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html#t=0');
  await press(page, ...Array(4).fill('ArrowDown')); // the run must not end by itself
  const fullScreen = page.getByRole('button', { name: 'Full screen' });
  const isFull = () => Boolean(document.fullscreenElement);
  for (const use of [() => fullScreen.click(), () => fullScreen.press('Enter')]) {
    await use();
    await page.waitForFunction(isFull);
    await press(page, 'Space');
    assert.equal(await textOf(page, 'play'), 'Pause');
    await page.getByRole('button', { name: 'Step' }).click();
    await press(page, 'Space');
    assert.equal(await textOf(page, 'play'), 'Pause');
    assert.ok(await page.evaluate(isFull));
    await press(page, 'Space', 'f');
    await page.waitForFunction(() => !document.fullscreenElement);
  }
});

test('a stopped node does not lead, and a wiped one has no log', async (t) => {
  const page = await openPlayer(browser, t, 'overlap.html');
  const expected = {
    '0.2500': ['n0 leads term 1 · No fault', 'n0 leader 1 – 1: 1* 1', 'n1 follower 1 – 1: 1* 1'],
    '0.3500': ['No leader · Fault: pause (n0)', 'n0 ? 1 – 1: 1* 1', 'n1 follower 1 – 1: 1* 1'],
    '0.4500': ['n0 leads term 1 · No fault', 'n0 leader 1 – 1: 1* 1', 'n1 follower 1 – 1: 1* 1'],
    '0.6500': ['No leader · Faults: power-cut (n0), wipe (n1)', 'n0 ? 1 – 1: 1* 1', 'n1 ? ? – 0:'],
    // Both have restarted, and have not got init yet.
    '0.8500': ['No leader · Fault: loss (all links, 30%)', 'n0 ? 1 – 1: 1* 1', 'n1 ? ? – 0:'],
    // No message has shown what n1 now has at index 1.
    '0.9900': ['n1 leads term 2 · Fault: loss (all links, 30%)',
      'n0 ? 1 – 1: 1* 1!', 'n1 leader 2 – 0: ? 2!'],
  };
  for (const [time, want] of Object.entries(expected)) {
    await goTo(page, time);
    const [n0, n1] = await nodeStates(page);
    assert.deepEqual([await textOf(page, 'situation'), n0, n1], want, `at ${time} s`);
  }
  assert.equal(await page.locator('#player-track rect.leadership').count(), 3);
});

test('says why a message was not delivered, and shows its text', async (t) => {
  const page = await openPlayer(browser, t, 'overlap.html#t=0.551');
  assert.match(await textOf(page, 'messages'), /n2 → n0 \(not delivered\) text: "<b>&"/);
  await press(page, 'm');
  assert.match(await textOf(page, 'messages'), /not delivered: its receiver was down[^]*"<b>&"/);
  assert.equal(await page.locator('#player-messages b').count(), 0);
  await page.click('#faults a[href="#fault-2"]');
  await page.locator('.controls button.on', { hasText: 'fault 2' }).waitFor();
  await page.locator('#lamport .hit').first().dispatchEvent('mousemove');
  assert.match(await page.textContent('#tip'), /not delivered: its receiver was down.*"<b>&"/);
});

test('each link of the table of faults opens its own fault', async (t) => {
  const page = await openPlayer(browser, t, 'many-faults.html');
  const rows = await page.locator('#faults tbody tr').all();
  assert.equal(rows.length, 45);
  for (const row of [rows[0], rows[1], rows[2], rows[10], rows[11], rows[43], rows[44]]) {
    const [number, , from] = await row.locator('td').allTextContents();
    const link = row.locator('a');
    const isInDiagram = (await link.getAttribute('href')).startsWith('#fault');
    const shown = isInDiagram
      ? page.locator('.controls button.on', { hasText: new RegExp(`^fault ${number}$`) })
      : page.locator('#player-mark', { hasText: `at ${from}0 s` });
    for (let i = 0; i < 2; i++) {
      await link.dispatchEvent('click');
      await shown.waitFor();
      await page.locator('.controls button').first().dispatchEvent('click');
      await page.locator('#player-frame').press('End');
    }
  }
});

test('a lesson leads the page and pauses at each caption', async (t) => {
  const page = await openPlayer(browser, t, 'lesson.html');
  assert.equal(await page.$eval('#opening > :first-child h1', (h) => h.textContent), 'An election');
  assert.match(await textOf(page, 'mark'), /1 of 2[^]*core.campaign[^]*n0 campaigns/);
  await press(page, ...Array(3).fill('ArrowUp'), 'Space');
  await page.locator('#player-mark', { hasText: '2 of 2' }).waitFor();
  assert.equal(await textOf(page, 'clock'), '0.2000 s');
  assert.equal(await textOf(page, 'play'), 'Play');
});

test('text from nodes stays text', async (t) => {
  const page = await openPlayer(browser, t, 'hostile.html');
  const markup = '<img src=x onerror=alert(2)>';
  assert.ok((await textOf(page, 'mark')).includes(markup));
  assert.ok((await textOf(page, 'messages')).includes(markup));
  await press(page, 'Home');
  for (let i = 0; i < 10; i++) await press(page, 'ArrowRight', 'Escape');
  for (let i = 0; i < 6; i++) await press(page, 'Shift+ArrowRight');
  assert.equal(await page.locator('img, #player script').count(), 0);
});

test('25 nodes that are not Raft get messages, clients and faults', async (t) => {
  const page = await openPlayer(browser, t, 'broadcast.html');
  assert.match(await textOf(page, 'mark'), /lost[^]*n0 read/);
  assert.match(await textOf(page, 'clients'), /n0: ! wrong: read/);
  await press(page, 'PageDown');
  assert.match(await textOf(page, 'messages'), /gossip n\d+ → n\d+/);
  assert.ok(await page.isHidden('#player-logs'));
  assert.equal(await page.locator('#player-cluster .side', { hasText: 'A' }).count(), 10);
  const boxes = await page.$$eval('#player-cluster .body', (circles) => (
    circles.map((circle) => circle.getBoundingClientRect().toJSON())));
  assert.equal(boxes.length, 25);
  boxes.forEach((a, i) => {
    const b = boxes.at(i - 1);
    assert.ok(a.width >= 36 && Math.hypot(a.x - b.x, a.y - b.y) > a.width, `node ${i} is legible`);
  });
});

for (const scheme of ['light', 'dark']) {
  test(`fits a projector, ${scheme}`, async (t) => {
    const page = await openPlayer(browser, t, 'lesson.html', scheme);
    const { y, height } = await page.locator('#player-frame').boundingBox();
    assert.ok(y >= 0 && y + height <= 720, `from ${y} to ${y + height}`);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    const [ink, paper] = await page.$eval('#player-frame', (frame) => {
      const { color, backgroundColor } = getComputedStyle(frame);
      return [color, backgroundColor].map((rgb) => Number(rgb.match(/\d+/g)[1]));
    });
    assert.ok((scheme === 'dark' ? ink - paper : paper - ink) > 180, `${ink} on ${paper}`);
  });
}

test('a run that is too long says so, and still opens at its anomaly', async (t) => {
  const page = await openPlayer(browser, t, 'long.html');
  assert.match(await textOf(page, 'notice'), /too long for one page/);
  assert.match(await textOf(page, 'messages'), /^AppendEntries n0 → n1/);
  assert.match(await textOf(page, 'situation'), /n0 leads term 1/);
  const gaps = await page.$$eval('#player-logs .index', (cells) => cells.map((cell) => {
    const range = document.createRange();
    range.selectNodeContents(cell);
    return range.getBoundingClientRect();
  }).flatMap(({ left }, i, all) => (i ? left - all[i - 1].right : [])));
  assert.ok(Math.min(...gaps) >= 5, `long indexes are ${gaps} pixels apart`);
  await press(page, 'Home');
  assert.equal(await page.textContent('#player-cluster [data-values=n0]'), '{unknown}');
});

test('plays a real run of our node', async (t) => {
  const page = await openPlayer(browser, t, 'store/latest/report.html');
  assert.match((await nodeStates(page)).join(), /candidate/);
  await press(page, 'End');
  const states = (await nodeStates(page)).join();
  assert.match(states, /[1-9]\d*: .*\d\*/, 'entries are committed');
  assert.doesNotMatch(states, /′/, 'each index and term has one entry');
  assert.match(await page.textContent('#player-cluster [data-values=n0]'), /^\{\d+: \d+/);
});

test('draws the links that a scenario cuts, though no message uses them', async (t) => {
  const page = await openPlayer(browser, t, 'lesson.html');
  await expectOverTime(page, 'svg .barrier', ({ dataset }) => `${dataset.from}>${dataset.to}`, {
    '0.0900': [], '0.1000': ['n2>n0'], '0.1900': ['n2>n0'], '0.2000': [],
  });
});

test('a message waits on a cut link until it is delivered', async (t) => {
  const page = await openPlayer(browser, t, 'raft.html');
  const places = [];
  for (const time of ['0.5010', '0.5060', '0.5090', '0.5110']) {
    await goTo(page, time);
    places.push(await page.getAttribute('#player-cluster .entries .shape', 'transform'));
  }
  assert.deepEqual(places.map((place) => places.indexOf(place)), [0, 1, 1, 3]);
});

test('shows election timers, with a timeout only if they run out', async (t) => {
  const page = await openPlayer(browser, t, 'failover.html');
  const describe = ({ dataset, parentElement }) => (
    `${parentElement.dataset.node} ${dataset.elapsed}/${dataset.timeout}`);
  await expectOverTime(page, '.timer', describe, {
    '0.0500': ['n0 50/100'], // no message has reset the other timers yet
    '0.1200': ['n0 20/unknown', 'n1 9/unknown'], // since the campaign and the vote
    '0.5000': ['n1 300/400', 'n2 330/unknown'], // since the last requests; n0 leads
    '0.6800': ['n2 10/unknown'],
  });
  await goTo(page, '0.5000');
  assert.equal(await page.getAttribute('.timer.expires', 'stroke-dasharray'), '0.25 1');
});

test('shows the nextIndex and matchIndex of the latest leader', async (t) => {
  const page = await openPlayer(browser, t, 'failover.html');
  const describe = (row) => [...row.querySelectorAll('.next, .match')].map((c) => c.textContent)
    .join('/');
  await expectOverTime(page, 'tr[data-node]', describe, {
    '0.1200': ['/', '/', '/'],
    '0.1450': ['/', '1/0', '?/?'], // the reply of n1 is in flight
    '0.2400': ['/', '4/3', '2/1'],
    '0.6350': ['?/?', '/', '4/0'], // n1 leads
    '0.6650': ['?/?', '/', '2/0'], // n2 has rejected the first request
    '0.6900': ['?/?', '/', '4/3'],
  });
});

test('shows the values that the committed entries of each node store', async (t) => {
  const page = await openPlayer(browser, t, 'failover.html');
  await expectOverTime(page, '.values', (text) => text.textContent, {
    '0.1500': ['{}', '{}', '{}'],
    '0.1800': ['{"x": 2}', '{}', '{"x": 1}'],
    '0.6900': ['{"x": 2}', '{"x": 2}', '{"x": 2}'],
    '0.7500': ['{"x": 2}', '{"x": ?, …}', '{"x": ?, …}'], // after a command of an unknown kind
  });
});

test('a valid run opens before its first fault, and soon shows the failover', async (t) => {
  const page = await openPlayer(browser, t, 'failover.html');
  assert.equal(await textOf(page, 'situation'), 'n0 leads term 1 · No fault');
  assert.match(await textOf(page, 'mark'), /Next, at 0.2500 s: Fault: partition/);
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000);
  await press(page, 'Space');
  await page.clock.runFor(2000);
  assert.match(await textOf(page, 'situation'), /^n0 leads term 1 · Fault: partition/);
  await page.clock.runFor(8000);
  assert.match(await textOf(page, 'situation'), /n1 leads term 2/);
});
