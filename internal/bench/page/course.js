// What the workload is about, over the time of the test. What comes after the load stands at its end.

const hiddenLines = new Set();

function drawCourse() {
  if (!data.course) return;
  const lines = list(data.course.lines).filter((l) => list(l.points).length);
  if (!lines.length) { place('course').replaceChildren(html('p', {}, null, 'There is nothing to show.')); return; }
  const c = timeChart('course', 230), shown = lines.filter((l) => !hiddenLines.has(l.name));
  let low = 0, high = 1;
  for (const l of shown) for (const p of l.points) { low = Math.min(low, p[1]); high = Math.max(high, p[2]); }
  const y = linear(low, high + (high - low) * 0.06, c.bottom, c.top);
  verticalAxis(c, y, ticks(low, high, 5), data.course.axis, count);
  const colour = (l) => data.nodes.includes(l.name) ? colourOf(data.nodes.indexOf(l.name)) : l.apart ? colourOf(lines.indexOf(l)) : 'var(--ink)';
  for (const l of shown) drawLine(c, l, y, colour(l));
  const holder = legendOf('course');
  if (holder.childElementCount) return;
  for (const l of lines) {
    legendItem(holder, swatch(colour(l)), l.name, (off) => { if (off) hiddenLines.add(l.name); else hiddenLines.delete(l.name); drawCourse(); });
  }
}

function drawLine(c, l, y, colour) {
  const at = (p) => c.x(Math.min(p[0], data.end)).toFixed(1);
  const joined = l.points.map((p, i) => i ? `H${at(p)}V${y(p[2]).toFixed(1)}` : `M${at(p)} ${y(p[2]).toFixed(1)}`);
  const apart = l.points.map((p) => `M${at(p)} ${y(p[1]).toFixed(1)}V${y(p[2]).toFixed(1)}`);
  const single = l.points.every((p) => p[1] === p[2]);
  const d = (l.apart ? apart : joined).join('');
  svg('path', { d, style: `fill:none;stroke:${colour};stroke-width:${l.apart ? (single ? 7 : 3) : 1.7};stroke-linecap:round;stroke-linejoin:round;opacity:.85` }, c.root);
  hover(svg('path', { d, class: 'hit' }, c.root), [l.name, `at last ${count(l.points[l.points.length - 1][2])}`]);
}
