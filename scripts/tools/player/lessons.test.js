// Runs each lesson of maelraft learn, and compares each caption with the picture at its pause. Run
// these tests with make player-test. A screenshot of each pause stays in build/player/lessons.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { launchBrowser, openPlayer, PROGRAM } from './browser.js';
import { CLAIMS } from './claims.js';
import { assertFitsBothScreens, assertFitsProjector } from './layout.js';
import { pictureAt, readPicture } from './picture.js';

/** @import {TestContext} from 'node:test' */

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const OUTPUT = path.join(ROOT, 'build', 'player', 'lessons');

/** @type {(...args: string[]) => Promise<string>} */
const learn = async (...args) => (await promisify(execFile)(PROGRAM, ['learn', ...args])).stdout;

/**
 * Runs a lesson, and returns the path of its page.
 * @param {string} name
 */
const record = async (name) =>
  (await learn(name, '--seed', '1', '--store', path.join(OUTPUT, name))).trim();

/**
 * Steps through the captions of a page, and returns the picture at each.
 * @param {import('playwright-core').Page} page
 * @param {string} name
 */
async function readPauses(page, name) {
  const count = Number((await page.innerText('#player-mark .heading b')).match(/^1 of (\d+)$/)[1]);
  const pictures = [];
  for (let n = 1; n <= count; n++) {
    await page.locator('#player-mark .heading b', { hasText: `${n} of ${count}` }).waitFor();
    await assertFitsBothScreens(page);
    pictures.push(await readPicture(page));
    await page.screenshot({ path: path.join(OUTPUT, `${name}-${n}.png`) });
    await page.keyboard.press('Shift+ArrowRight');
  }
  return pictures;
}

/**
 * Checks the captions of one run, and returns the contradictions.
 * @param {TestContext} t
 * @param {string} name
 * @param {string} file the page
 */
async function contradictions(t, name, file) {
  const results = JSON.parse(readFileSync(path.join(path.dirname(file), 'results.json'), 'utf8'));
  const page = await openPlayer(browser, t, pathToFileURL(file).href);
  await assertFitsProjector(page);
  const pictures = await readPauses(page, name);
  const steps = pictures.map(({ caption }) => (
    results.scenarios[0].steps.find((step) => caption.startsWith(step.text))));
  assert.deepEqual(steps.map((step) => step.key), Object.keys(CLAIMS[name] ?? {}),
    'each caption needs its claims in claims.js');
  const found = [];
  for (const [i, { key, text, roles }] of steps.entries()) {
    const picture = pictures[i];
    const nodesOf = (ids) => ids.map((id) => picture.nodes[id]);
    try {
      await CLAIMS[name][key]({
        ...picture,
        all: Object.values(picture.nodes),
        named: nodesOf(text.match(/\bn\d+\b/g) ?? []),
        numbers: (text.match(/\b\d+\b/g) ?? []).map(Number),
        cast: (role) => nodesOf(roles[role]),
        earlier: (step) => pictures[steps.findIndex((s) => s.key === step)],
        untilNext: ((pictures[i + 1] ?? picture).time - picture.time) * 1000,
        ahead: (ms) => pictureAt(page, picture.time + ms / 1000),
      });
    } catch (error) {
      found.push(`${file}, caption ${i + 1}: ${picture.caption}\n${error.stack}`);
    }
  }
  return found;
}

rmSync(OUTPUT, { recursive: true, force: true });
const names = [...(await learn()).matchAll(/^ {2}(\S+)/gm)].map((match) => match[1]);
// The lessons mostly wait, so all run at once, and before the browser competes with them.
const pages = await Promise.all(names.map(record));
const browser = await launchBrowser();
after(() => browser.close());

test('the claims cover all lessons', () => assert.deepEqual(Object.keys(CLAIMS), names));

for (const [i, name] of names.entries()) {
  test(`the captions of ${name} are true of their pictures`, async (t) => {
    const found = await contradictions(t, name, pages[i]);
    assert.equal(found.length, 0, found.join('\n'));
  });
}
