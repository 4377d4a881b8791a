// Measures a page: what is on its first screen, what overlaps, and which signs its key lacks.

import assert from 'node:assert/strict';

/** @import {Page} from 'playwright-core' */

export const LAPTOP = { width: 1366, height: 768 };
export const PHONE = { width: 390, height: 844 };

/**
 * Gives a page another size, and waits until the charts and the player have been drawn for it.
 * @param {Page} page
 * @param {{width: number, height: number}} size
 */
export async function resize(page, size) {
  await page.setViewportSize(size);
  await page.waitForFunction(() => [...document.querySelectorAll('.chart > svg')]
    .every((chart) => chart.viewBox.baseVal.width === chart.parentElement.clientWidth));
  await page.evaluate(() => new Promise((resolve) => {
    requestAnimationFrame(() => requestAnimationFrame(resolve));
  }));
}

/**
 * Runs in the page. Returns the texts that cover each other or reach beyond the screen or their
 * drawing, and the elements that scroll sideways.
 * @returns {string[]}
 */
function findLayoutFaults() {
  const faults = [];
  const boxes = [];
  const texts = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { parentElement: element, data } = texts.currentNode;
    if (!data.trim() || !element.checkVisibility()) continue;
    const range = document.createRange();
    range.selectNode(texts.currentNode);
    for (const line of range.getClientRects()) {
      // A line's box is higher than its letters.
      const slack = line.height * 0.2;
      const box = { range, text: data.trim().slice(0, 30), left: line.left, right: line.right };
      Object.assign(box, { top: line.top + slack, bottom: line.bottom - slack });
      for (let around = element; around; around = around.parentElement) {
        if (getComputedStyle(around).overflow === 'visible') continue;
        const { left, right, top, bottom } = around.getBoundingClientRect();
        if (around.tagName === 'svg' && (box.left < left - 1 || box.right > right + 1)) {
          faults.push(`"${box.text}" is cut off`);
        }
        Object.assign(box, {
          left: Math.max(box.left, left), right: Math.min(box.right, right),
          top: Math.max(box.top, top), bottom: Math.min(box.bottom, bottom),
        });
      }
      if (box.left < box.right && box.top < box.bottom) boxes.push(box);
    }
  }
  boxes.forEach((a, i) => {
    for (const b of boxes.slice(0, i)) {
      const across = Math.min(a.right, b.right) - Math.max(a.left, b.left);
      const down = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
      // A text that ends in an ellipsis has two boxes.
      const covers = across > 1 && down > 1 && a.range !== b.range;
      if (covers) faults.push(`"${a.text}" covers "${b.text}"`);
    }
  });
  for (const element of document.querySelectorAll('html, main *')) {
    const scrolls = element.matches('html') || getComputedStyle(element).overflowX === 'auto';
    if (scrolls && element.scrollWidth > element.clientWidth + 1) {
      faults.push(`${element.id || element.className || element.tagName} scrolls sideways`);
    }
  }
  return faults;
}

/**
 * Runs in the page. Returns the labels that cover a node, its timer or the ring of a finding.
 * @returns {string[]}
 */
function findLabelsOnNodes() {
  const circles = [...document.querySelectorAll('#player-cluster .node circle')];
  const labels = document.querySelectorAll('#player-cluster :is(.values, .operation, .label)');
  return [...labels].flatMap((label) => {
    const { left, right, top, bottom } = label.getBoundingClientRect();
    return circles.filter((circle) => {
      const { e: x, f: y } = circle.getScreenCTM();
      const distance = Math.hypot(
        Math.max(left - x, x - right, 0), Math.max(top - y, y - bottom, 0));
      return distance < circle.r.baseVal.value - 1;
    }).map((circle) => `"${label.textContent}" covers ${circle.parentElement.dataset.node}`);
  });
}

/** @param {Page} page */
export async function assertTidy(page) {
  assert.deepEqual(await page.evaluate(findLayoutFaults), []);
  assert.deepEqual(await page.evaluate(findLabelsOnNodes), []);
}

/**
 * Checks that the elements are wholly on the first screen, and not scrolled out of their boxes.
 * @param {Page} page
 * @param {string[]} selectors
 */
export async function assertOnFirstScreen(page, selectors) {
  await page.evaluate(() => scrollTo({ top: 0, behavior: 'instant' }));
  for (const selector of selectors) {
    const share = await page.$eval(selector, (element) => new Promise((resolve) => {
      new IntersectionObserver(([seen]) => resolve(seen.intersectionRatio)).observe(element);
    }));
    assert.ok(share > 0.99, `${share} of ${selector} is on the first screen`);
  }
}

/**
 * Checks that the key has each sign that the player shows at this moment.
 * @param {Page} page
 */
export async function assertSignsExplained(page) {
  const lacking = await page.$eval('#player-frame', (frame) => {
    const all = (selector) => [...frame.querySelectorAll(selector)];
    const key = frame.querySelector('#player-key');
    const explained = all('#player-key :is(b, path)')
      .map((sign) => sign.getAttribute('d') ?? sign.textContent);
    const shown = [
      ...all('#player-cluster .flight path').map((shape) => shape.getAttribute('d')),
      ...all('#player-cluster .operation:not(.more)').map((line) => line.textContent[0]),
      ...all('#player-clients p').map((line) => line.textContent.split(' ')[1]),
      ...all('#player-timeline .sign text').map((sign) => sign.textContent),
    ];
    const classes = [
      'service', 'involved', 'timer', 'values', 'barrier', 'side', 'committed', 'conflict',
      'faulty', 'leadership',
    ];
    return [
      ...shown.filter((sign) => !explained.includes(sign)),
      ...classes.filter((name) => all(`.${name}`).length && !key.querySelector(`.${name}`)),
    ];
  });
  assert.deepEqual(lacking, []);
}

/**
 * Checks a report as it stands, on a phone and then on a laptop.
 * @param {Page} page
 */
export async function assertFitsBothScreens(page) {
  for (const size of [PHONE, LAPTOP]) {
    await resize(page, size);
    await assertTidy(page);
    await assertSignsExplained(page);
  }
  await assertOnFirstScreen(page, ['.verdict', '#player-frame', '#player-play']);
  const { height } = await page.locator('#player-cluster').boundingBox();
  assert.ok(height >= 280, `the drawing is ${height} pixels high`);
}

/**
 * Checks a report of a Raft as it stands, at the size that openPlayer gives it.
 * @param {Page} page
 */
export async function assertFitsProjector(page) {
  await assertTidy(page);
  await assertOnFirstScreen(page, ['#player-frame', '#player-logs table', '#player-key']);
}
