// The timeline: a canvas that covers only the visible area and is redrawn on every change.

const chart = document.getElementById("chart");
const tall = document.getElementById("tall");
const canvas = document.getElementById("canvas");
const context = canvas.getContext("2d");
const FONT = "12px system-ui, sans-serif";
const SMALL = "11px system-ui, sans-serif";

let size = { width: 0, height: 0 };
let gutter = 130;
// The clickable regions, in drawing order.
let hits = [];

// Padding that keeps marks at the edges fully visible.
const PAD = 9;
const plotWidth = () => size.width - gutter - 2 * PAD;
const xOf = (time) => gutter + PAD + ((time - ui.from) / (ui.to - ui.from)) * plotWidth();
const timeOf = (x) => ui.from + ((x - gutter - PAD) / plotWidth()) * (ui.to - ui.from);
// Like `xOf`, but clamped to just outside the visible area.
const clampedX = (time) => Math.min(Math.max(xOf(time), gutter - 20), size.width + 20);

function resizeCanvas() {
  const scale = window.devicePixelRatio || 1;
  size = { width: chart.clientWidth, height: chart.clientHeight };
  gutter = size.width < 600 ? 78 : 134;
  canvas.width = Math.round(size.width * scale);
  canvas.height = Math.round(size.height * scale);
  canvas.style.width = `${size.width}px`;
  canvas.style.height = `${size.height}px`;
  context.setTransform(scale, 0, 0, scale, 0, 0);
}

function drawChart() {
  if (ui.alive) layOut();
  tall.style.height = `${Math.max(rows.height + rows.pinnedHeight, size.height)}px`;
  hits = [];
  context.fillStyle = colors.panel;
  context.fillRect(0, 0, size.width, size.height);
  drawFaultFreePeriod();
  drawGrid();
  drawScrollingRows();
  context.fillStyle = colors.panel;
  context.fillRect(0, 0, size.width, rows.pinnedHeight);
  drawFaultFreePeriod(rows.pinnedHeight);
  // Regions that are covered by the pinned rows are not clickable.
  hits = hits.filter((hit) => hit.y > rows.pinnedHeight);
  for (const row of rows.pinned) {
    if (row.kind === "processes") drawProcesses(row);
    else drawStrip(row);
  }
  drawAxis();
  drawGutter();
  drawMarkers();
  chart.dataset.lanes = rows.lanes;
}

function drawFaultFreePeriod(height = size.height) {
  if (data.calm === null) return;
  const x = Math.max(clampedX(data.calm), gutter);
  context.fillStyle = colors.calm;
  context.fillRect(x, 0, clampedX(data.ends) - x, height);
}

const TICKS = [
  1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10000, 15000, 30000, 60000, 120000, 300000, 600000, 900000,
  1800000, 3600000, 7200000, 10800000, 21600000, 43200000, 86400000, 172800000, 604800000,
];
function ticks() {
  const fits = Math.max(plotWidth() / (size.width < 600 ? 90 : 120), 1);
  const interval = TICKS.find((tick) => (ui.to - ui.from) / tick <= fits) ?? TICKS[TICKS.length - 1] * 4;
  return { interval, all: tickTimes(ui.from, ui.to, interval, data.origin) };
}

function drawGrid() {
  context.fillStyle = colors.faint;
  for (const time of ticks().all) context.fillRect(Math.round(xOf(time)), 0, 1, size.height);
}

function drawAxis() {
  const { interval, all } = ticks();
  context.fillStyle = colors.soft;
  context.font = SMALL;
  context.textAlign = "left";
  context.textBaseline = "middle";
  for (const time of all) {
    const x = Math.round(xOf(time));
    context.fillRect(x, AXIS - 8, 1, 8);
    const text = data.origin === null ? formatClock(time).slice(0, interval >= 1000 ? -4 : undefined) : formatTick(dateAt(time), interval);
    context.fillText(text, x + 4, AXIS - 12);
  }
  context.fillStyle = colors.line;
  context.fillRect(0, AXIS - 1, size.width, 1);
  context.fillRect(0, rows.pinnedHeight - 1, size.width, 1);
}

// Draws the vertical markers on top of everything else: the selected time, the end of faults, and an invariant violation.
function drawMarkers() {
  const line = (time, color, dash, text, y) => {
    const x = xOf(time);
    if (x < gutter - 1 || x > size.width) return;
    context.save();
    context.strokeStyle = color;
    context.lineWidth = 1.5;
    context.setLineDash(dash);
    path(context, [[x, y], [x, size.height]], false);
    context.stroke();
    context.font = SMALL;
    const width = context.measureText(text).width + 8;
    // A long label goes to the left of the line, over the gap that it describes.
    const left = width > 140 ? Math.max(x - width, gutter) : Math.min(x, size.width - width);
    context.fillStyle = color;
    context.fillRect(left, y, width, 14);
    context.fillStyle = colors.panel;
    context.textBaseline = "middle";
    context.fillText(text, left + 4, y + 7.5);
    context.restore();
  };
  const verdict = data.verdict;
  if (data.calm !== null) line(data.calm, colors.engine, [2, 3], "faults end", AXIS);
  if (verdict.at !== null) line(verdict.at, colors.bad, [6, 3], verdict.invariant ? `${verdict.invariant} violated` : "diverged", AXIS);
  if (omittedLanes && omittedLanes.before < data.ends) line(omittedLanes.before, colors.soft, [1, 4], "executors that ended earlier are omitted", rows.pinnedHeight);
  line(ui.at, colors.accent, [], formatTime(ui.at), 0);
}

function drawGutter() {
  context.fillStyle = colors.panel;
  context.fillRect(0, 0, gutter - 2, size.height);
  context.fillStyle = colors.line;
  context.fillRect(gutter - 2, 0, 1, size.height);
  const start = scrollingRowAt(chart.scrollTop);
  for (let n = start; n < rows.scrolling.length; n += 1) {
    const row = rows.scrolling[n];
    const y = row.top + rows.pinnedHeight - chart.scrollTop;
    if (y > size.height) break;
    if (row.kind === "lane") labelLane(row, y);
    else labelGroup(row, y);
  }
  context.fillStyle = colors.panel;
  context.fillRect(0, 0, gutter - 2, rows.pinnedHeight - 1);
  for (const row of rows.pinned) label(row.label, row.top + row.height / 2, colors.soft, FONT);
}

function label(text, y, color, font) {
  context.save();
  context.beginPath();
  context.rect(0, 0, gutter - 6, size.height);
  context.clip();
  context.fillStyle = color;
  context.font = font;
  context.textAlign = "left";
  context.textBaseline = "middle";
  context.fillText(text, 6, y);
  context.restore();
}

function labelLane(row, y) {
  const lane = lanes[row.index];
  const isSelected = row.index === ui.lane;
  if (isSelected) {
    context.fillStyle = colors.chosen;
    context.fillRect(0, y, gutter - 2, row.height);
  }
  const name = groups.length > 1 ? `${lane.id} ${groups[lane.group].name}` : lane.id;
  if (!ui.short) label(name, y + row.height / 2, isSelected ? colors.ink : colors.soft, FONT);
  else if (isSelected || row.index % 2 === 0) label(name, y + row.height / 2, isSelected ? colors.ink : colors.soft, "9px system-ui, sans-serif");
}

function labelGroup(row, y) {
  const group = groups[row.index];
  label(group.name, y + 13, colors.ink, `bold ${FONT}`);
  const point = pointAt(group, ui.at);
  if (!point) return;
  label(`${gutter < 100 ? "" : "current "}${point[2]} ${formatTarget(point[2], point[1])}`, y + 29, colors.soft, SMALL);
  label(`ready ${point[3]}`, y + 43, colors.soft, SMALL);
}

function drawProcesses(row) {
  const y = row.top + 2;
  const height = row.height - 4;
  for (const index of row.all) {
    const process = processes[index];
    const x0 = clampedX(process.began);
    const x1 = clampedX(process.died ?? data.ends);
    if (x1 < gutter || x0 > size.width) continue;
    context.strokeStyle = colors.soft;
    context.lineWidth = 1;
    context.strokeRect(x0 + 0.5, y + 0.5, Math.max(x1 - x0 - 1, 1), height - 1);
    context.fillStyle = colors.engine;
    for (const [from, to] of process.led) {
      const left = clampedX(from);
      context.fillRect(left, y, Math.max(clampedX(to) - left, 1), height);
    }
    if (process.died !== null && x1 <= size.width && x1 - x0 < 10) {
      context.fillStyle = colors.bad;
      context.fillRect(x1 - 0.75, y, 1.5, height);
    } else if (process.died !== null && x1 <= size.width) {
      context.strokeStyle = colors.bad;
      context.lineWidth = 2;
      path(context, [[x1 - 4, y], [x1 + 4, y + height]], false);
      context.stroke();
      path(context, [[x1 - 4, y + height], [x1 + 4, y]], false);
      context.stroke();
    }
    const left = Math.max(x0, gutter) + 4;
    const leads = process.led.some(([from, to]) => clampedX(from) <= left + 10 && clampedX(to) > left + 10);
    drawClippedText(`${process.number}${leads ? " leads" : ""}`, left, row.top + row.height / 2, x1 - left - 4, leads ? colors.panel : colors.ink, SMALL);
    hits.push({ x: (Math.max(x0, gutter) + x1) / 2, wide: (x1 - Math.max(x0, gutter)) / 2, y: row.top + row.height / 2, process: index });
  }
}

function drawClippedText(text, x, y, maxWidth, color, font) {
  if (maxWidth < 12) return;
  context.save();
  context.beginPath();
  context.rect(x, y - 9, maxWidth, 18);
  context.clip();
  context.fillStyle = color;
  context.font = font;
  context.textAlign = "left";
  context.textBaseline = "middle";
  context.fillText(text, x, y);
  context.restore();
}

// Merges overlapping marks of the same kind into clusters. The tooltip lists the marks of a cluster.
function clusters(all) {
  const found = [];
  const newest = new Map();
  for (let n = firstFrom(all, ui.from); n < all.length; n += 1) {
    const entry = marks[all[n]];
    if (entry[0] > ui.to) break;
    if (!isShown(all[n])) continue;
    const x = xOf(entry[0]);
    const last = newest.get(entry[1]);
    if (last && x - last.x < 5) last.all.push(all[n]);
    else {
      const cluster = { x, kind: entry[1], all: [all[n]] };
      newest.set(entry[1], cluster);
      found.push(cluster);
    }
  }
  return found;
}
const firstFrom = (all, time) => lastAt(all, time - 1e-6, (index) => marks[index][0]) + 1;

function drawStrip(row) {
  const y = row.top + row.height / 2;
  if (row.all === faultMarks && !ui.hiddenCategories.has(categoryOf[KIND.fault])) drawSpans(row);
  const found = clusters(row.all).sort((a, b) => a.x - b.x);
  found.forEach((cluster, n) => {
    const next = found[n + 1]?.x ?? size.width;
    const [, , , , , description] = marks[cluster.all[0]];
    const text = cluster.all.length > 1 ? `×${cluster.all.length}` : description.split(":")[0];
    drawClippedText(text, cluster.x + 9, y, next - cluster.x - 17, colors.soft, SMALL);
  });
  for (const cluster of found) drawCluster(cluster, y, 6);
}

// Draws the duration of each fault.
function drawSpans(row) {
  context.fillStyle = colors.fault;
  for (const index of row.all) {
    const [at, , , , , , duration] = marks[index];
    if (duration <= 0 || at > ui.to || at + duration < ui.from) continue;
    const x = clampedX(at);
    context.globalAlpha = 0.22;
    context.fillRect(x, row.top + 2, clampedX(at + duration) - x, row.height - 4);
    context.globalAlpha = 1;
    context.fillRect(x, row.top + row.height - 4, clampedX(at + duration) - x, 2);
  }
}

function drawCluster(cluster, y, r) {
  const isSelected = cluster.all.includes(ui.mark);
  const entry = mark(isSelected ? ui.mark : cluster.all[0]);
  drawMark(context, cluster.kind, cluster.x, y, r, isFailure(entry));
  if (isSelected) {
    context.strokeStyle = colors.accent;
    context.lineWidth = 2;
    context.beginPath();
    context.arc(cluster.x, y, r + 3, 0, 7);
    context.stroke();
  }
  hits.push({ x: cluster.x, wide: r + 2, y, all: cluster.all });
}

function drawScrollingRows() {
  for (let n = scrollingRowAt(chart.scrollTop); n < rows.scrolling.length; n += 1) {
    const row = rows.scrolling[n];
    const y = row.top + rows.pinnedHeight - chart.scrollTop;
    if (y > size.height) break;
    if (row.kind === "lane") drawLane(row, y);
    else drawGroup(row, y);
  }
}

const WEIGHT = names.kinds.map((name) => ["answer", "create", "delete", "finish", "end"].indexOf(name));

function drawLane(row, y) {
  const lane = lanes[row.index];
  if (row.index === ui.lane) {
    context.fillStyle = colors.chosen;
    context.fillRect(gutter, y, size.width, row.height);
  }
  const top = y + (ui.short ? 1 : 4);
  const height = row.height - (ui.short ? 2 : 8);
  const start = Math.max(lastAt(lane.changes, ui.from, first), 0);
  for (let n = start; n < lane.changes.length; n += 1) {
    const [at, bits] = lane.changes[n];
    if (at > ui.to) break;
    const until = n + 1 < lane.changes.length ? lane.changes[n + 1][0] : data.ends;
    if (until >= ui.from) drawBar(context, clampedX(at), clampedX(until), top, height, stateOf(bits));
  }
  const middle = y + row.height / 2;
  if (lane.end && !ui.short && lane.end.at <= ui.to) {
    const x = Math.max(clampedX(Math.max(lane.end.at, endOf(lane))), gutter) + 10;
    if (endOf(lane) < data.ends) drawClippedText(lane.end.cause, x, middle, size.width - x, colors.soft, SMALL);
  }
  // Where marks overlap, draw the most informative one on top.
  const found = clusters(marksOfLane[row.index]).sort((a, b) => WEIGHT[a.kind] - WEIGHT[b.kind]);
  for (const cluster of found) drawCluster(cluster, middle, ui.short ? 3 : 5);
}

function drawGroup(row, y) {
  const { points } = groups[row.index];
  const max = (groups[row.index].max ??= points.reduce((max, point) => Math.max(max, point[1], point[2]), 1));
  const bottom = y + row.height - 7;
  const scale = (row.height - 16) / max;
  context.fillStyle = colors.line;
  context.fillRect(gutter, Math.round(y + row.height - 1), size.width, 1);
  context.save();
  context.beginPath();
  context.rect(gutter, y, size.width, row.height);
  context.clip();
  const start = Math.max(lastAt(points, ui.from, first), 0);
  const line = (index, color, width, dash) => {
    context.beginPath();
    let last = 0;
    for (let n = start; n < points.length && points[n][0] <= ui.to; n += 1) {
      const x = clampedX(points[n][0]);
      const value = bottom - points[n][index] * scale;
      if (n > start) context.lineTo(x, last);
      context.lineTo(x, value);
      last = value;
    }
    context.lineTo(clampedX(data.ends), last);
    context.strokeStyle = color;
    context.lineWidth = width;
    context.setLineDash(dash);
    context.stroke();
  };
  line(1, colors.accent, 1.5, [6, 3]);
  line(3, colors.running, 1.5, [1.5, 2.5]);
  line(2, colors.ink, 1.5, []);
  context.restore();
}

// Returns the item at a point. Marks take precedence over processes, and processes over bars.
function hitAt(x, y) {
  const all = [];
  for (const hit of hits) {
    if (hit.all && Math.abs(hit.x - x) <= Math.max(hit.wide, 6) && Math.abs(hit.y - y) <= 9) all.push(...hit.all);
  }
  if (all.length > 0) return { marks: all.sort((a, b) => a - b) };
  const process = hits.find((hit) => hit.process !== undefined && Math.abs(hit.x - x) <= hit.wide && Math.abs(hit.y - y) <= 7);
  if (process) return { process: process.process };
  if (y <= rows.pinnedHeight || rows.scrolling.length === 0) return {};
  const row = rows.scrolling[scrollingRowAt(y - rows.pinnedHeight + chart.scrollTop)];
  if (y - rows.pinnedHeight + chart.scrollTop > row.top + row.height) return {};
  if (row.kind === "group") return { group: row.index };
  const lane = lanes[row.index];
  const index = lastAt(lane.changes, timeOf(x), first);
  return { lane: row.index, change: index >= 0 && x >= gutter ? index : null };
}
