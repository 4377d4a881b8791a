// Tests the charts and findings below the player, on the reports of real runs. Run these tests with
// make player-test. The runs stay in build/player/reports.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { launchBrowser, openPlayer, PAGES, PROGRAM } from './browser.js';

/** @import {Page} from 'playwright-core' */

const OUTPUT = fileURLToPath(new URL('reports', PAGES));
const PLAN = path.join(OUTPUT, 'faults.txt');
const WRONG_NODE = fileURLToPath(new URL('wrong_node.py', import.meta.url));

const CHARTS = ['latency', 'throughput', 'nodes', 'phases', 'lamport', 'types', 'curves'];
const CHARTS_WITH_TIPS = ['throughput', 'nodes', 'lamport', 'curves'];

/** @type {[string, string, 'light' | 'dark'][]} a workload, its evidence and a color scheme */
const FAILURES = [
  ['lin-kv', 'iframe', 'light'],
  ['txn-list-append', '[data-case] > svg', 'light'],
  ['kafka', 'table.who', 'dark'],
  ['broadcast', 'table.who', 'dark'],
];

/**
 * Runs a short test under two partitions.
 * @param {string} name of its store
 * @param {string[]} flags
 * @returns {Promise<{code: number, output: string}>}
 */
function record(name, ...flags) {
  const args = ['test', '--seed', '1', '--time-limit', '3', '--rate', '30', '--latency', '5',
    '--nemesis-plan', PLAN, '--store', path.join(OUTPUT, name), ...flags];
  return new Promise((resolve) => {
    execFile(PROGRAM, args, (error, stdout, stderr) => {
      resolve({ code: error ? error.code : 0, output: stdout + stderr });
    });
  });
}

/** @param {Page} page */
async function assertDrawn(page) {
  assert.equal(await page.getAttribute('html', 'data-ready'), 'yes');
  const drawn = await page.$$eval('[data-chart]:has(> svg)', (all) => (
    all.map(({ dataset }) => dataset.chart)));
  assert.deepEqual(CHARTS.filter((chart) => !drawn.includes(chart)), [], 'charts are missing');
  assert.equal(await page.locator('[data-chart]:empty, [data-case]:empty').count(), 0);
}

/**
 * Points at every shape of every chart. A real pointer would take minutes for that.
 * @param {Page} page
 */
async function assertTips(page) {
  const withTips = await page.$$eval('.chart svg *', (shapes) => shapes.flatMap((shape) => {
    const tip = document.getElementById('tip');
    const { x, y, width, height } = shape.getBoundingClientRect();
    const middle = { clientX: x + width / 2, clientY: y + height / 2 };
    shape.dispatchEvent(new MouseEvent('mouseenter', middle));
    shape.dispatchEvent(new MouseEvent('mousemove', middle));
    const text = tip.hidden ? '' : tip.textContent;
    shape.dispatchEvent(new MouseEvent('mouseleave', middle));
    if (!tip.hidden) throw new Error(`a tip outlasts the pointer: ${text}`);
    return text ? [shape.closest('.chart').dataset.chart] : [];
  }));
  assert.deepEqual(CHARTS_WITH_TIPS.filter((chart) => !withTips.includes(chart)), []);
}

/** Runs in the page: uses each control of the charts, and each switch of the legends. */
function useControls() {
  for (const control of document.querySelectorAll('.controls button, .toggle')) {
    control.click();
    control.click();
  }
  for (const input of document.querySelectorAll('.controls input')) {
    input.value = 1;
    for (const type of ['input', 'change']) input.dispatchEvent(new Event(type));
  }
}

/**
 * Checks what every report has. openPlayer notices the errors of the scripts.
 * @param {Page} page
 */
async function checkCharts(page) {
  await assertDrawn(page);
  await assertTips(page);
  await page.evaluate(useControls);
  await assertDrawn(page);
}

rmSync(OUTPUT, { recursive: true, force: true });
mkdirSync(OUTPUT, { recursive: true });
writeFileSync(PLAN, '0.5s 1s partition n0\n1.5s 2s partition n1\n');

// The runs mostly wait, so they overlap. The browser starts later, so that it delays no node.
const [partitioned, ...failedRuns] = await Promise.all([
  record('partitioned', '--node-count', '3'),
  ...FAILURES.map(([workload]) => (
    record(workload, '-w', workload, '--bin', WRONG_NODE, '--node-count', '2', '--key-count', '1')
  )),
]);
const browser = await launchBrowser();
after(() => browser.close());

test('the report of our node under partitions', async (t) => {
  const { code, output } = partitioned;
  assert.ok(code === 0 || code === 2, output); // a busy machine may leave the verdict unknown
  const page = await openPlayer(browser, t, 'reports/partitioned/latest/report.html#fault-1');
  assert.equal(await page.textContent('.controls button.on'), 'fault 1');
  await checkCharts(page);
});

for (const [i, [workload, evidence, colorScheme]] of FAILURES.entries()) {
  test(`the report of a failed run of ${workload}`, async (t) => {
    const { code, output } = failedRuns[i];
    assert.equal(code, 1, output);
    const address = `reports/${workload}/latest/report.html`;
    const page = await openPlayer(browser, t, address, colorScheme);
    assert.equal(await page.textContent('.verdict h1'), 'Invalid');
    assert.ok(await page.locator(`.finding ${evidence}`).count() > 0, `there is no ${evidence}`);
    await checkCharts(page);
  });
}
