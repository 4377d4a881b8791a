// Starts headless Chromium and opens the pages that make player-test has written.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

/** @import {Browser, Page} from 'playwright-core' */
/** @import {TestContext} from 'node:test' */

export const PAGES = new URL('../../../build/player/', import.meta.url);
export const PROGRAM = process.env.MAELRAFT ?? fileURLToPath(new URL('../../bin/maelraft', PAGES));

/** Starts the browser that CHROMIUM names, or else the chromium on PATH. */
export function launchBrowser() {
  const name = process.env.CHROMIUM ?? 'chromium';
  const executablePath = (process.env.PATH ?? '').split(path.delimiter)
    .map((directory) => path.resolve(directory, name)).find(existsSync);
  assert.ok(executablePath, `there is no ${name} on PATH; install it, or set CHROMIUM`);
  // A click during a smooth scroll can leave the page anywhere.
  const args = ['--disable-gpu', '--disable-quic', '--disable-smooth-scrolling'];
  return chromium.launch({ executablePath, args });
}

/**
 * Opens a page at a projector's size, and gives the player the focus. The test fails if the page
 * has an error, opens a dialog or requests anything but itself.
 * @param {Browser} browser
 * @param {TestContext} t
 * @param {string} address relative to build/player
 * @param {'light' | 'dark'} [colorScheme]
 * @returns {Promise<Page>}
 */
export async function openPlayer(browser, t, address, colorScheme = 'light') {
  const viewport = { width: 1280, height: 720 };
  const page = await browser.newPage({ viewport, colorScheme, offline: true });
  const problems = [];
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (line) => line.type() === 'error' && problems.push(line.text()));
  page.on('dialog', (dialog) => problems.push('dialog') && dialog.dismiss());
  page.on('request', (request) => request.isNavigationRequest() || problems.push(request.url()));
  t.after(async () => {
    await page.close();
    assert.deepEqual(problems, []);
  });
  await page.goto(new URL(address, PAGES).href);
  await page.focus('#player-frame');
  return page;
}
