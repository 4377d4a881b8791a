// Pictures of anomalies: a lane for each operation, in the order of events and not to scale, since a
// millisecond must be seen beside a second. Arrows lead to what must have come later.

const WORDS = 0.42; // the share of the width that words have
const LANE = 78, BAR = 17, LINE = 17;
const ARROW_COLOURS = { ww: 'var(--f2)', wr: 'var(--f1)', rw: 'var(--invalid)', realtime: 'var(--soft)', process: 'var(--f3)' };

function drawCases() {
  list(data.cases).forEach((one, i) => drawCase(document.querySelector(`[data-case="${i}"]`), one));
}

// wrap breaks a text into lines, between its parts where it can.
function wrap(text, letters) {
  const lines = [''];
  for (const part of text.split(/(?<=, )/).flatMap((p) => p.length > letters ? p.split(/(?<=[ ,])/) : p)) {
    if (lines[lines.length - 1] && (lines[lines.length - 1] + part).length > letters) lines.push('');
    lines[lines.length - 1] += part;
  }
  return lines.map((l) => l.length > letters ? `${l.slice(0, letters - 1)}…` : l);
}

// placeOf says between which events a time lies: 1.5 is half way from the second to the third.
function placeOf(t, events) {
  const next = events.findIndex((e) => e >= t);
  if (next <= 0) return next < 0 ? events.length - 1 : 0;
  return next - (events[next] - t) / (events[next] - events[next - 1]);
}

function drawCase(holder, one) {
  const ops = list(one.ops), width = Math.max(holder.clientWidth, 320), left = width * (width < NARROW ? 0.5 : WORDS);
  const words = ops.map((o) => wrap(o.text, Math.floor((left - 16) / 7)));
  const events = [...new Set(ops.flatMap((o) => [o.from, o.to]))].sort((a, b) => a - b);
  const first = events[0], last = events[events.length - 1];
  const tops = [list(data.faults).some((f) => f.to >= first && f.from <= last) ? TOP + 10 : 14];
  for (const w of words) tops.push(tops[tops.length - 1] + Math.max(LANE, 40 + LINE * w.length));
  const c = canvas(holder, tops[ops.length]);
  const x = (t) => linear(0, events.length - 1, left + 20, c.width - 30)(placeOf(t, events));
  shadeFaults(c.root, x, TOP - 6, c.height - 8, first, last);
  const bars = ops.map((o, i) => ({ from: x(o.from), to: Math.max(x(o.to), x(o.from) + 4), y: tops[i] + 12 }));
  for (const t of events) svg('line', { class: 'grid', x1: x(t), x2: x(t), y1: tops[0] - 12, y2: c.height - 8 }, c.root);
  ops.forEach((o, i) => {
    words[i].forEach((line, n) => svg('text', { x: 16, y: tops[i] + 13 + n * LINE, class: 'strong' }, c.root, line));
    svg('text', { x: 16, y: tops[i] + 13 + words[i].length * LINE }, c.root, `${inSeconds(o.from, 4)} to ${inSeconds(o.to, 4)}`);
    const { from, to, y } = bars[i], colour = colourOf(Math.max(data.nodes.indexOf(o.node), 0));
    hover(svg('rect', { x: from, y, width: to - from, height: BAR, rx: 3, style: `fill:${colour}` }, c.root),
      [o.text, `at ${o.node}, ${inSeconds(o.from, 4)} to ${inSeconds(o.to, 4)}`]);
    if (to - from > 30) svg('text', { x: from + 7, y: y + 12.5, class: 'onleader' }, c.root, o.node);
  });
  for (const arrow of list(one.arrows)) drawOrder(c, arrow, bars[arrow.from], bars[arrow.to]);
}

// drawOrder leads from one bar to another. Those that lead down and those that lead up keep apart.
function drawOrder(c, arrow, a, b) {
  const down = b.y > a.y, share = down ? 0.3 : 0.7;
  const x0 = a.from + (a.to - a.from) * share, x1 = b.from + (b.to - b.from) * share;
  const y0 = a.y + (down ? BAR : 0), y1 = b.y + (down ? -2 : BAR + 2);
  const colour = ARROW_COLOURS[arrow.label.split(' ')[0]] || 'var(--ink)';
  const angle = Math.atan2(y1 - y0, x1 - x0) * 180 / Math.PI;
  svg('line', { x1: x0, y1: y0, x2: x1, y2: y1, style: `stroke:${colour};stroke-width:2` }, c.root);
  svg('path', { d: 'M0 0L-10 -4.5L-10 4.5Z', transform: `translate(${x1} ${y1}) rotate(${angle})`, style: `fill:${colour}` }, c.root);
  // The word stands beside a steep arrow and above a flat one, nearer to its beginning: another may cross it in the middle.
  const flat = Math.abs(x1 - x0) > 3 * Math.abs(y1 - y0), part = flat || c.width < NARROW ? 0.3 : 0.5;
  const x = Math.min(x0 + (x1 - x0) * part + (flat ? 0 : 9), c.width - 7 * arrow.label.length - 4);
  svg('text', { x, y: y0 + (y1 - y0) * part + (flat ? (down ? -9 : 17) : 4), class: 'message', style: `fill:${colour};font-size:12px` }, c.root, arrow.label);
}
