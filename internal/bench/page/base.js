'use strict';
// What all charts use: making elements, scales, axes, faults, the tooltip.
// Texts are only ever set as text, never as markup.

// A script that fails says so where a test of the page finds it.
addEventListener('error', (e) => { document.documentElement.dataset.error = e.message; });

const NS = 'http://www.w3.org/2000/svg';
const data = JSON.parse(document.getElementById('data').textContent);
const tip = document.getElementById('tip');
const OUTCOMES = ['ok', 'definite failure', 'unserved', 'unknown'];
const OUTCOME_COLOURS = ['var(--ok)', 'var(--refused)', 'var(--failed)', 'var(--outcome-unknown)'];

const list = (x) => x || [];
const colourOf = (i) => `var(--f${i % 8})`;

function fill(element, attributes, parent, text) {
  for (const [name, value] of Object.entries(attributes || {})) element.setAttribute(name, value);
  if (text !== undefined) element.textContent = text;
  if (parent) parent.appendChild(element);
  return element;
}
const svg = (tag, attributes, parent, text) => fill(document.createElementNS(NS, tag), attributes, parent, text);
const html = (tag, attributes, parent, text) => fill(document.createElement(tag), attributes, parent, text);
const place = (name) => document.querySelector(`[data-chart=${name}]`);
const legendOf = (name) => document.querySelector(`[data-for=${name}]`);

const linear = (d0, d1, r0, r1) => (v) => r0 + (d1 === d0 ? 0 : (v - d0) / (d1 - d0) * (r1 - r0));
const logarithmic = (d0, d1, r0, r1) => {
  const s = linear(Math.log10(d0), Math.log10(d1), r0, r1);
  return (v) => s(Math.log10(Math.max(v, d0)));
};

// ticks are round numbers from a to b, about n of them.
function ticks(a, b, n) {
  const raw = (b - a) / Math.max(n, 1) || 1;
  const power = 10 ** Math.floor(Math.log10(raw));
  const step = [1, 2, 5, 10].map((m) => m * power).find((s) => s >= raw * 0.999);
  const out = [];
  for (let i = Math.ceil(a / step - 1e-9); i * step <= b + step * 1e-9; i++) out.push(Number((i * step).toPrecision(12)));
  return out;
}

function logTicks(a, b) {
  const out = [];
  const factors = Math.log10(b / a) > 3.2 ? [1] : [1, 2, 5];
  for (let p = Math.floor(Math.log10(a)); 10 ** p <= b; p++) {
    for (const f of factors) {
      const v = Number((f * 10 ** p).toPrecision(3));
      if (v >= a * 0.999 && v <= b * 1.001) out.push(v);
    }
  }
  return out;
}

const inSeconds = (ms, digits = 3) => `${(ms / 1000).toFixed(digits)} s`;
function duration(ms) {
  if (ms >= 1000) return `${(ms / 1000).toFixed(2)} s`;
  if (ms >= 100) return `${ms.toFixed(0)} ms`;
  return ms >= 1 ? `${ms.toFixed(1)} ms` : `${ms.toFixed(3)} ms`;
}
const percent = (part, whole) => whole ? `${(100 * part / whole).toFixed(part === whole ? 0 : 1)} %` : '–';
const count = (n) => n.toLocaleString('en-GB');

// showTip shows lines beside the pointer; a line is a text or {mono: text}.
function showTip(event, lines) {
  tip.replaceChildren();
  for (const line of lines) {
    if (line.mono !== undefined) html('p', { class: 'mono' }, tip, line.mono);
    else html('p', {}, tip, line);
  }
  tip.hidden = false;
  const left = event.clientX + 14, top = event.clientY + 14;
  tip.style.left = `${Math.max(4, left + tip.offsetWidth > innerWidth ? event.clientX - tip.offsetWidth - 14 : left)}px`;
  tip.style.top = `${Math.max(4, top + tip.offsetHeight > innerHeight ? event.clientY - tip.offsetHeight - 14 : top)}px`;
}
const hideTip = () => { tip.hidden = true; };
function hover(element, lines) {
  element.addEventListener('mousemove', (e) => showTip(e, typeof lines === 'function' ? lines() : lines));
  element.addEventListener('mouseleave', hideTip);
}

/**
 * Goes to an address on this page. The scripts listen for hashchange, which the browser does not
 * fire if the page has that address already.
 * @param {string} hash
 */
function follow(hash) {
  hideTip();
  if (hash === location.hash) dispatchEvent(new HashChangeEvent('hashchange'));
  else location.hash = hash;
}

// canvas empties a chart's place and puts an svg of its width there.
function canvas(holder, height) {
  holder.replaceChildren();
  const width = Math.max(holder.clientWidth, 320);
  const root = svg('svg', { viewBox: `0 0 ${width} ${height}`, role: 'img' }, holder);
  return { root, width, height };
}

// A chart below this width has a layout for phones.
const NARROW = 700;

// Faults that overlap have their names in different lanes above a chart. The changes of members and
// a crash count as faults here.
const LANE_HEIGHT = 17;
// The share of a chart's width that the shortest label of a fault needs.
const LABEL_SHARE = 0.028;
// Beyond this many lanes, only faults that really overlap get another one.
const ROOMY_LANES = 8;

/**
 * Distributes the faults over as many lanes as their lines and labels need.
 * @template {{from: number, to: number}} Fault
 * @param {Fault[]} faults in the order of their starts
 * @returns {Fault[][]}
 */
function assignLanes(faults) {
  const lanes = [], ends = [];
  const labelSpan = data.end * LABEL_SHARE;
  for (const fault of faults) {
    const labelStart = Math.min(fault.from, data.end - labelSpan);
    let i = ends.findIndex((end) => end <= (fault.from > data.end ? fault.from : labelStart));
    if (i < 0 && lanes.length >= ROOMY_LANES) i = lanes.findIndex((l) => l.at(-1).to <= fault.from);
    if (i < 0) i = lanes.length;
    (lanes[i] ??= []).push(fault);
    ends[i] = Math.max(fault.to, fault.from + labelSpan);
  }
  return lanes;
}
const faultLanes = assignLanes(list(data.faults));

// All charts over time have the same margins, so that they line up.
const LEFT = 72, RIGHT = 20, BOTTOM = 40;
const TOP = 30 + LANE_HEIGHT * Math.max(faultLanes.length - 1, 0);

// timeChart is a canvas with a time axis, and with the faults shaded.
function timeChart(name, plotHeight) {
  const c = canvas(place(name), TOP + plotHeight + BOTTOM);
  c.x = linear(0, data.end, LEFT, c.width - RIGHT);
  c.top = TOP;
  c.bottom = TOP + plotHeight;
  shadeFaults(c.root, c.x, c.top, c.bottom, 0, data.end);
  timeAxis(c.root, c.x, c.bottom, 0, data.end, c.width, 'time since the first operation, s');
  return c;
}

function timeAxis(root, x, y, from, to, width, title) {
  svg('line', { class: 'axis', x1: x(from), x2: x(to), y1: y, y2: y }, root);
  const values = ticks(from / 1000, to / 1000, width / 90);
  const digits = Math.max(0, ...values.map((v) => (String(v).split('.')[1] || '').length));
  for (const v of values) {
    const at = x(v * 1000);
    svg('line', { class: 'axis', x1: at, x2: at, y1: y, y2: y + 5 }, root);
    svg('text', { x: at, y: y + 18, 'text-anchor': 'middle' }, root, v.toFixed(digits));
  }
  svg('text', { x: width - RIGHT, y: y + 34, 'text-anchor': 'end' }, root, title);
}

// shadeFaults shades [from, to] wherever a fault was, and names the faults above.
function shadeFaults(root, x, top, bottom, from, to, labels = (f) => [`${f.label} ${f.kind}`, f.label]) {
  const isSeen = (f) => f.to >= from && f.from <= to;
  let shaded = -Infinity; // up to here; a second layer would hide the chart
  for (const f of list(data.faults).filter(isSeen)) {
    const a = Math.max(x(Math.max(f.from, from)), shaded), b = x(Math.min(f.to, to));
    if (b < a) continue;
    shaded = Math.max(b, a + 1);
    svg('rect', { class: 'fault', x: a, y: top, width: shaded - a, height: bottom - top }, root);
  }
  faultLanes.forEach((lane, i) => {
    drawLane(root, x, top - i * LANE_HEIGHT, from, to, lane.filter(isSeen), labels);
  });
}

// drawLane draws a line for each fault, with a tick at each end, and as much of a label above as
// there is room for before the next one.
function drawLane(root, x, top, from, to, seen, labels) {
  let free = x(from); // up to here the room for labels is taken
  seen.forEach((f, i) => {
    const a = x(Math.max(f.from, from)), b = Math.max(x(Math.min(f.to, to)), a + 1);
    const edge = svg('line', { class: 'faultedge', x1: a, x2: b, y1: top, y2: top }, root);
    for (const end of [f.from, f.to].filter((time) => from <= time && time <= to)) {
      svg('line', { class: 'faultend', x1: x(end), x2: x(end), y1: top - 3, y2: top + 4 }, root);
    }
    const limit = i + 1 < seen.length ? x(seen[i + 1].from) - 6 : x(to);
    for (const label of labels(f)) {
      const width = label.length * 6.1, at = Math.min(a, limit - width);
      if (at < free || (at < a && limit !== x(to))) continue;
      svg('text', { class: 'fault', x: at, y: top - 4 }, root, label);
      free = at + width + 6;
      break;
    }
    const head = svg('rect', { x: a - 1, y: top + 2 - LANE_HEIGHT, width: b - a + 2, height: LANE_HEIGHT, fill: 'transparent', style: f.link ? 'cursor:pointer' : '' }, root);
    for (const e of [edge, head]) {
      hover(e, [f.number ? `fault ${f.number}: ${f.kind}` : `${f.label} ${f.kind}`, `${inSeconds(f.from)} to ${inSeconds(f.to)}, ${duration(f.to - f.from)}`, f.who, f.link ? 'click: its messages' : 'the page lacks its messages']);
      if (f.link) e.addEventListener('click', () => follow(f.link));
    }
  });
}

function verticalAxis(c, y, values, title, text = String) {
  for (const v of values) {
    svg('line', { class: 'grid', x1: LEFT, x2: c.width - RIGHT, y1: y(v), y2: y(v) }, c.root);
    svg('text', { x: LEFT - 9, y: y(v) + 4, 'text-anchor': 'end' }, c.root, text(v));
  }
  const middle = (c.top + c.bottom) / 2;
  svg('text', { x: 17, y: middle, 'text-anchor': 'middle', transform: `rotate(-90 17 ${middle})` }, c.root, title);
}

// legendItem adds a sample and a name; toggle is called when it is clicked.
function legendItem(holder, draw, name, toggle) {
  const item = html('span', toggle ? { class: 'toggle' } : {}, holder);
  draw(svg('svg', { viewBox: '0 0 14 14' }, item));
  html('span', {}, item, name);
  if (toggle) {
    item.addEventListener('click', () => {
      item.classList.toggle('off');
      toggle(item.classList.contains('off'));
    });
  }
}
const swatch = (colour) => (s) => svg('rect', { x: 1, y: 2, width: 12, height: 10, rx: 2, style: `fill:${colour}` }, s);
