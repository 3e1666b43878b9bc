// Entry point of the report: the page header, the filters, and keyboard and pointer handling.

let isRedrawScheduled = false;
let summaryTimer = 0;

// Schedules a redraw. All changes before the next frame share it.
function scheduleRedraw() {
  if (isRedrawScheduled) return;
  isRedrawScheduled = true;
  requestAnimationFrame(() => {
    isRedrawScheduled = false;
    drawChart();
    showMoment();
    showNearbyMarks();
    const slider = byId("at");
    slider.value = ui.at;
    slider.setAttribute("aria-valuetext", formatTime(ui.at));
    byId("at-text").textContent = formatTime(ui.at);
    clearTimeout(summaryTimer);
    summaryTimer = setTimeout(() => {
      const text = `${formatTime(ui.from)} to ${formatTime(ui.to)}. ${rows.lanes.toLocaleString("en")} of ${pluralize(lanes.length, "executor")} shown.`;
      if (byId("chart-summary").textContent !== text) byId("chart-summary").textContent = text;
    }, 250);
  });
}

function setView(from, to) {
  const duration = Math.max(data.ends, 1);
  const width = Math.min(Math.max(to - from, 10), duration);
  const start = Math.min(Math.max(from, 0), duration - width);
  ui.from = start;
  ui.to = start + width;
  scheduleRedraw();
}

function zoom(factor, around = ui.at >= ui.from && ui.at <= ui.to ? ui.at : (ui.from + ui.to) / 2) {
  setView(around - (around - ui.from) * factor, around + (ui.to - around) * factor);
}
const pan = (part) => setView(ui.from + (ui.to - ui.from) * part, ui.to + (ui.to - ui.from) * part);

function setTime(time) {
  ui.at = Math.min(Math.max(Math.round(time), 0), data.ends);
  if (ui.at < ui.from || ui.at > ui.to) {
    const half = (ui.to - ui.from) / 2;
    setView(ui.at - half, ui.at + half);
  }
  scheduleRedraw();
}

function stepTime(by) {
  const here = lastAt(moments, ui.at, (time) => time);
  const next = by < 0 && moments[here] < ui.at ? here + by + 1 : here + by;
  setTime(moments[Math.min(Math.max(next, 0), moments.length - 1)]);
}

function reveal(lane) {
  // The set of visible lanes may just have changed.
  if (ui.alive) layOut();
  const row = rowOfLane(lane);
  if (!row) return;
  const visibleHeight = size.height - rows.pinnedHeight;
  if (row.top < chart.scrollTop || row.top + row.height > chart.scrollTop + visibleHeight) chart.scrollTop = row.top - visibleHeight / 2;
}

function selectMarks(all, index = all[0]) {
  const entry = mark(index);
  ui.mark = index;
  ui.lane = entry.lane;
  setTime(entry.at);
  if (entry.lane !== null) reveal(entry.lane);
  showMarks(all);
}

function selectLane(lane, change = null) {
  ui.lane = lane;
  ui.mark = null;
  const at = change ?? lastAt(lanes[lane].changes, ui.at, first);
  if (change !== null) setTime(lanes[lane].changes[change][0]);
  reveal(lane);
  showLane(lane, at >= 0 ? at : null);
  scheduleRedraw();
}

// Selects the next (`by` = 1) or previous (`by` = -1) visible mark.
function nextMark(by) {
  let index = ui.mark !== null && marks[ui.mark][0] === ui.at ? ui.mark + by : lastAt(marks, ui.at, first) + (by > 0 ? 1 : 0);
  while (index >= 0 && index < marks.length && !isShown(index)) index += by;
  if (index >= 0 && index < marks.length) selectMarks([index]);
}

function nextLane(by) {
  const shownLanes = rows.scrolling.filter((row) => row.kind === "lane");
  if (shownLanes.length === 0) return;
  const here = shownLanes.findIndex((row) => row.index === ui.lane);
  const next = here < 0 ? 0 : Math.min(Math.max(here + by, 0), shownLanes.length - 1);
  selectLane(shownLanes[next].index);
}

function applyFilters() {
  layOut();
  scheduleRedraw();
}

function checkbox(text, checked, change, ...before) {
  const input = createElement("input", { type: "checkbox", checked, autocomplete: "off" });
  input.addEventListener("change", () => change(input.checked));
  return createElement("label", {}, input, ...before, text);
}

const toggle = (set, index, on) => {
  if (on) set.delete(index);
  else set.add(index);
  applyFilters();
};

function showFilters() {
  const legendOf = (id) => byId(id).querySelector("legend");
  byId("groups").replaceChildren(legendOf("groups"),
    ...groups.map((group, index) => checkbox(group.name, !ui.hiddenGroups.has(index), (on) => toggle(ui.hiddenGroups, index, on))));
  const sets = CATEGORIES.map((set, index) => [set, index]).filter(([set]) => data.source === "story" || set.name !== "faults");
  byId("kinds").replaceChildren(legendOf("kinds"),
    ...sets.map(([set, index]) => checkbox(set.name, !ui.hiddenCategories.has(index), (on) => toggle(ui.hiddenCategories, index, on), markSwatch(KIND[set.kinds[0]], false))));
}

function showLegend() {
  const state = (name) => names.states.indexOf(name);
  const bars = names.states.filter((name) => name !== "gone" && name !== "running").map((name) => [name, state(name)]);
  const running = ["running", state("running")];
  bars.splice(3, 0, ...(data.engine ? [running, ["registered", running[1] | 16]] : [running]));
  bars.push(["marked for removal", state("running") | 16 | (1 << 8)]);
  const leads = swatch(22, 12, (context) => {
    context.strokeStyle = colors.soft;
    context.strokeRect(0.5, 1.5, 21, 9);
    context.fillStyle = colors.engine;
    context.fillRect(7, 1, 15, 10);
  });
  byId("legend").replaceChildren(
    ...bars.map(([name, bits]) => createElement("li", {}, barSwatch(bits), name)),
    createElement("li", {}, leads, "controller process, filled while leader"),
    ...lineLegend(),
    ...names.kinds.map((_, kind) => createElement("li", {}, markSwatch(kind, false), kindLabel(kind))),
    createElement("li", {}, markSwatch(KIND.end, true), "failure"));
}

// The time that the page opens at and that its banner links to: that of a violation or a divergence, or else of the latest halt.
const notableTime = data.verdict.at ?? (data.source === "flight" ? data.halt?.since : null) ?? null;

// Shows the fleet's verdict at the end of a flight record. A simulation run, or a replay that diverged, shows its own result instead.
function showResult() {
  const { verdict: { standing, says }, status, halt } = data;
  if (data.source !== "flight" || standing !== "well" || status === null) {
    const [sign, headline] = { well: ["✓", "OK."], broken: ["✕", "Invariant violated."], differs: ["≠", "Diverged."] }[standing];
    showBanner({ status: standing, sign, headline, text: says });
    return;
  }
  const notes = [
    ...(halt !== null && halt.until !== null ? [`The fleet was halted from ${formatTime(halt.since)} until ${formatTime(halt.until)}.`] : []),
    `This is the status at the end of the record or, if the fleet had stopped by then, before its shutdown. ${toSentence(says)}`,
  ];
  showBanner(bannerOf(status));
  update(byId("reasons"), ...conditionItems(status, (time) => `at ${formatTime(time)}`), ...notes.map((note) => createElement("li", { class: "soft" }, note)));
  showLastFailure(status.last_failure, (id) => {
    const lane = lanes.findIndex((lane) => lane.id === id);
    return lane < 0 ? id : laneButton(lane, "failure");
  });
}

function showHeader() {
  byId("title").textContent = data.name;
  const parts = [
    data.source === "story" ? "a simulation run" : "a flight record",
    `fleet ${data.fleet}`,
    ...(data.origin === null ? [] : [`started ${formatDate(dateAt(0))}`]),
    `${formatDuration(data.ends)} long`,
    pluralize(lanes.length + (omittedLanes?.count ?? 0), "executor"),
    pluralize(groups.length, "group"),
    pluralize(processes.length, "process", "processes"),
    ...(data.source === "story" ? [pluralize(faultMarks.length, "injected event")] : []),
  ];
  byId("facts").textContent = `${parts.join(" · ")}. Lanes show what the leading controller knows.`;
  showResult();
  if (notableTime !== null) {
    byId("verdict-go").hidden = false;
    byId("verdict-go").textContent = `Go to ${formatTime(notableTime)}`;
    byId("verdict-go").addEventListener("click", () => {
      const half = Math.min(data.ends, 120000) / 2;
      setView(notableTime - half, notableTime + half);
      setTime(notableTime);
    });
  }
  if (data.left_out.length > 0) {
    byId("left-out").hidden = false;
    byId("left-out-sum").textContent = `The oldest data is omitted to limit the size of this page: ${data.left_out.map((left) => `${left.count.toLocaleString("en")} ${left.what}`).join(", ")}`;
    byId("left-out-list").replaceChildren(...data.left_out.map((left) =>
      createElement("li", {}, `${left.count.toLocaleString("en")} ${left.what}${left.before <= data.ends ? `, from before ${formatTime(left.before + 1)}` : ""}`)));
  }
}

function repaint() {
  loadColors();
  showFilters();
  showLegend();
  if (ui.mark !== null) showMarks([ui.mark]);
  scheduleRedraw();
}

function click(x, y) {
  const hit = hitAt(x, y);
  if (hit.marks) return selectMarks(hit.marks);
  if (x >= gutter) setTime(timeOf(x));
  ui.mark = null;
  if (hit.process !== undefined) showProcess(hit.process);
  else if (hit.lane !== undefined) {
    ui.lane = hit.lane;
    showLane(hit.lane, hit.change ?? null);
  }
  scheduleRedraw();
}

function tooltipAt(x, y) {
  const hit = hitAt(x, y);
  if (hit.marks) {
    const lines = hit.marks.slice(0, 8).map((index) => {
      const entry = mark(index);
      return `${formatTime(entry.at)} ${entry.says}${entry.rule ? ` (${entry.rule})` : ""}`;
    });
    if (hit.marks.length > lines.length) lines.push(`and ${hit.marks.length - lines.length} more`);
    const number = mark(hit.marks[0]).step;
    const stepData = number === null ? undefined : step(number);
    if (stepData) lines.push(`input: ${stepData.input.slice(0, 200)}`);
    return lines.join("\n");
  }
  if (x < gutter) return null;
  if (hit.process !== undefined) {
    const process = processes[hit.process];
    return `process ${process.number}: started ${formatTime(process.began)}${process.died === null ? "" : `, exited ${formatTime(process.died)}`}`;
  }
  if (hit.group !== undefined) {
    const point = pointAt(groups[hit.group], timeOf(x));
    return point ? `${groups[hit.group].name}: ${point[2]} ${formatTarget(point[2], point[1])}, ${point[3]} ready${point[4] ? `\nnot converged: ${point[4]}` : ""}` : null;
  }
  if (hit.lane !== undefined && hit.change !== null) {
    const lane = lanes[hit.lane];
    const [at, bits, number] = lane.changes[hit.change];
    const gone = (bits & 15) === GONE;
    const stepData = step(number);
    const end = lane.end && (gone || lane.end.at <= timeOf(x)) ? `\nended: ${lane.end.cause}` : "";
    return `${lane.id} (${groups[lane.group].name}): ${describeState(bits)} since ${formatTime(at)}${end}${stepData ? `\ninput: ${stepData.input.slice(0, 200)}` : ""}`;
  }
  return null;
}

function bindPointerEvents() {
  const pointers = new Map();
  let moved = false;
  let pinchDistance = 0;
  canvas.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    pointers.set(event.pointerId, event);
    canvas.setPointerCapture(event.pointerId);
    if (pointers.size === 1) moved = false;
    pinchDistance = 0;
  });
  canvas.addEventListener("pointermove", (event) => {
    const before = pointers.get(event.pointerId);
    if (!before) {
      const text = tooltipAt(event.offsetX, event.offsetY);
      canvas.classList.toggle("points", text !== null);
      return showTip(event, text);
    }
    pointers.set(event.pointerId, event);
    if (pointers.size === 2) {
      const [a, b] = [...pointers.values()];
      const now = Math.abs(a.offsetX - b.offsetX);
      if (pinchDistance > 10 && now > 10) zoom(pinchDistance / now, timeOf((a.offsetX + b.offsetX) / 2));
      pinchDistance = now;
      moved = true;
      return;
    }
    const dx = event.offsetX - before.offsetX;
    const dy = event.offsetY - before.offsetY;
    if (!moved && Math.hypot(dx, dy) < 4) {
      pointers.set(event.pointerId, before);
      return;
    }
    moved = true;
    canvas.classList.add("grabs");
    hideTip();
    pan(-dx / plotWidth());
    if (event.pointerType === "mouse") chart.scrollTop -= dy;
  });
  const up = (event) => {
    if (!pointers.delete(event.pointerId)) return;
    canvas.classList.remove("grabs");
    if (event.type === "pointerup" && !moved) click(event.offsetX, event.offsetY);
  };
  canvas.addEventListener("pointerup", up);
  canvas.addEventListener("pointercancel", up);
  canvas.addEventListener("pointerleave", hideTip);
  chart.addEventListener("wheel", (event) => {
    hideTip();
    if (event.ctrlKey || event.metaKey) {
      event.preventDefault();
      zoom(Math.exp(event.deltaY / 300), timeOf(event.clientX - chart.getBoundingClientRect().left));
    } else if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) {
      event.preventDefault();
      pan((event.shiftKey && event.deltaX === 0 ? event.deltaY : event.deltaX) / plotWidth());
    }
  }, { passive: false });
  chart.addEventListener("scroll", scheduleRedraw);
}

function bindKeys() {
  const small = () => (ui.to - ui.from) / 100;
  const times = {
    ArrowLeft: (event) => (event.shiftKey ? setTime(ui.at - Math.max(small(), 1)) : stepTime(-1)),
    ArrowRight: (event) => (event.shiftKey ? setTime(ui.at + Math.max(small(), 1)) : stepTime(1)),
    Home: () => setTime(0),
    End: () => setTime(data.ends),
  };
  const more = {
    ArrowUp: () => nextLane(-1),
    ArrowDown: () => nextLane(1),
    PageUp: () => chart.scrollBy(0, -size.height / 2),
    PageDown: () => chart.scrollBy(0, size.height / 2),
    "+": () => zoom(0.5),
    "=": () => zoom(0.5),
    "-": () => zoom(2),
    0: () => setView(0, data.ends),
    n: () => nextMark(1),
    p: () => nextMark(-1),
    Enter: () => (ui.mark === null ? nextMark(-1) : showMarks([ui.mark])),
  };
  const slide = { ArrowUp: times.ArrowRight, ArrowDown: times.ArrowLeft, PageUp: () => stepTime(10), PageDown: () => stepTime(-10) };
  const listen = (element, keys) => element.addEventListener("keydown", (event) => {
    const handler = keys[event.key];
    if (!handler || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    handler(event);
  });
  listen(chart, { ...times, ...more });
  listen(byId("at"), { ...times, ...slide });
}

function init() {
  const slider = byId("at");
  slider.max = data.ends;
  slider.addEventListener("input", () => setTime(Number(slider.value)));
  const press = (id, handler) => byId(id).addEventListener("click", handler);
  press("before", () => stepTime(-1));
  press("after", () => stepTime(1));
  press("zoom-in", () => zoom(0.5));
  press("zoom-out", () => zoom(2));
  press("earlier", () => pan(-0.5));
  press("later", () => pan(0.5));
  press("whole", () => setView(0, data.ends));
  press("more", () => {
    shown += 500;
    scheduleRedraw();
  });
  const option = (id, name) => {
    byId(id).checked = ui[name];
    byId(id).addEventListener("change", () => {
      ui[name] = byId(id).checked;
      applyFilters();
    });
  };
  option("alive", "alive");
  option("short", "short");
  byId("search").addEventListener("input", () => {
    ui.search = byId("search").value.trim();
    applyFilters();
  });
  new ResizeObserver(() => {
    resizeCanvas();
    scheduleRedraw();
  }).observe(chart);
  showHeader();
  showEmptyDetails();
  resizeCanvas();
  layOut();
  bindThemeButton(byId("theme"), repaint);
  bindPointerEvents();
  bindKeys();
  setTime(notableTime ?? data.calm ?? data.ends);
  // The URL fragment #at=12345 selects a time, and #executor=1-17 selects an executor.
  const named = /^#(at|executor)=([\d-]+)$/.exec(location.hash);
  if (named?.[1] === "at") setTime(Number(named[2]));
  else if (named) {
    const lane = lanes.findIndex((lane) => lane.id === named[2]);
    if (lane >= 0) selectLane(lane, lanes[lane].changes.length - 1);
  }
}

init();
