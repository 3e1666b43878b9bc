// The chart of each group over time: the history from the flight record, followed by the polled values.

// The points of each group, as [time, target, counting, serving].
const lines = new Map();
// Maximum number of points per group.
const MAX_POINTS = 20000;

const lineOf = (group) => {
  if (!lines.has(group)) lines.set(group, []);
  return lines.get(group);
};

function extend(line, point) {
  const last = line[line.length - 1];
  if (last && point.every((value, index) => index === 0 || value === last[index])) return;
  line.push(point);
  if (line.length > MAX_POINTS) line.splice(0, MAX_POINTS / 10);
}

function addToLines(fleet) {
  for (const [name, group] of Object.entries(fleet.groups)) {
    extend(lineOf(name), [fleet.now, group.desired, group.current, group.ready]);
  }
}

// Adds the history from the flight record, and keeps newer points that were polled while it was loading.
function addHistory(past) {
  for (const { name, points } of past.groups) {
    const polled = lineOf(name).filter(([at]) => at > past.ends);
    const line = [];
    for (const point of points) extend(line, point.slice(0, 4));
    for (const point of polled) extend(line, point);
    lines.set(name, line.slice(-MAX_POINTS));
  }
}

// The time range of the charts in milliseconds; Infinity shows everything.
const shownSpan = () => Number(byId("span").value) || Infinity;

const STEPS = [1000, 2000, 5000, 10000, 15000, 30000, 60000, 120000, 300000, 600000, 900000, 1800000, 3600000, 7200000, 21600000, 86400000, 604800000];

// Draws a group's chart in the style of the reports. Returns a function that maps an x coordinate to a time.
function drawLines(canvas, name, status) {
  const width = canvas.clientWidth;
  const height = canvas.clientHeight;
  const scale = window.devicePixelRatio || 1;
  if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
    canvas.width = Math.round(width * scale);
    canvas.height = Math.round(height * scale);
  }
  const context = canvas.getContext("2d");
  context.setTransform(scale, 0, 0, scale, 0, 0);
  context.clearRect(0, 0, width, height);
  const line = lineOf(name);
  const to = Math.max(clockNow(), 1);
  const from = Math.max(to - shownSpan(), Math.min(line[0]?.[0] ?? 0, to - 10000));
  const AXIS = 15;
  const xOf = (time) => ((time - from) / (to - from)) * (width - 2);
  const start = Math.max(line.findLastIndex(([at]) => at <= from), 0);
  const max = line.slice(start).reduce((max, point) => Math.max(max, point[1], point[2]), 1);
  const yOf = (value) => height - AXIS - 3 - (value / max) * (height - AXIS - 7);

  context.font = "11px system-ui, sans-serif";
  context.textBaseline = "alphabetic";
  const interval = STEPS.find((step) => (to - from) / step <= width / 90) ?? STEPS[STEPS.length - 1];
  for (const time of tickTimes(from, to, interval, latest.origin)) {
    const x = Math.round(xOf(time));
    context.fillStyle = colors.faint;
    context.fillRect(x, 0, 1, height - AXIS);
    const label = formatTick(toWallTime(time), interval);
    if (x + context.measureText(label).width + 3 > width) continue;
    context.fillStyle = colors.soft;
    context.fillText(label, x, height - 3);
  }
  context.fillStyle = colors.line;
  context.fillRect(0, height - AXIS, width, 1);

  const trace = (index) => {
    context.beginPath();
    let last = null;
    for (let n = start; n < line.length; n += 1) {
      const x = Math.max(xOf(line[n][0]), 0);
      if (last !== null) context.lineTo(x, last);
      last = yOf(line[n][index]);
      context.lineTo(x, last);
    }
    if (last !== null) context.lineTo(xOf(to), last);
  };
  const stroke = (index, color, dash) => {
    trace(index);
    context.strokeStyle = color;
    context.lineWidth = 1.5;
    context.setLineDash(dash);
    context.stroke();
    context.setLineDash([]);
  };
  if (line.length > 0) {
    // The executors of a group with a problem are not drawn as healthy.
    const color = ["broken", "differs"].includes(status) ? getComputedStyle(canvas).color : colors.running;
    trace(3);
    context.lineTo(xOf(to), yOf(0));
    context.lineTo(Math.max(xOf(line[start][0]), 0), yOf(0));
    context.globalAlpha = 0.14;
    context.fillStyle = color;
    context.fill();
    context.globalAlpha = 1;
    stroke(3, color, [1.5, 2.5]);
    stroke(2, colors.ink, []);
    stroke(1, colors.accent, [6, 3]);
  }
  return (x) => Math.min(Math.max(from + (x / (width - 2)) * (to - from), 0), to);
}
