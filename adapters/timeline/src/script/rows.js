// View state: the selected time, the visible time range, the filters, and the resulting rows.

const ui = {
  at: 0,
  from: 0,
  to: Math.max(data.ends, 1),
  hiddenGroups: new Set(),
  hiddenCategories: new Set(),
  search: "",
  alive: lanes.length > 60,
  short: lanes.length > 100,
  lane: null,
  mark: null,
};

const AXIS = 26;
const PROCESS = 15;
const STRIP = 22;
const GROUP = 58;
const MAX_PROCESS_ROWS = 4;
const rowHeight = () => (ui.short ? 9 : 20);

// Processes that do not overlap share a row.
const processRows = (() => {
  const rows = [];
  processes.forEach((process, index) => {
    const ends = process.died ?? Infinity;
    let row = rows.find((row) => row.until <= process.began);
    if (!row && rows.length < MAX_PROCESS_ROWS) rows.push((row = { until: 0, all: [] }));
    row ??= rows[rows.length - 1];
    row.until = Math.max(row.until, ends);
    row.all.push(index);
  });
  return rows.map((row) => row.all);
})();

const matches = (lane) => {
  if (ui.hiddenGroups.has(lane.group)) return false;
  if (ui.search === "") return true;
  return matchesSearch(ui.search, lane.id, lane.end?.cause);
};
const isInView = (lane) => beginOf(lane) <= ui.to && endOf(lane) >= ui.from;

let rows = { pinned: [], pinnedHeight: 0, scrolling: [], height: 0, lanes: 0 };

function layOut() {
  const pinned = [];
  let top = AXIS;
  const pin = (row) => {
    pinned.push({ ...row, top });
    top += row.height;
  };
  processRows.forEach((all, n) => pin({ kind: "processes", height: PROCESS, all, label: n === 0 ? "controllers" : "" }));
  if (data.source === "story") pin({ kind: "strip", height: STRIP, label: "faults", all: faultMarks });
  pin({ kind: "strip", height: STRIP, label: "fleet", all: fleetMarks });
  const pinnedHeight = top + 2;

  const scrolling = [];
  top = 0;
  const addRow = (row) => {
    scrolling.push({ ...row, top });
    top += row.height;
  };
  groups.forEach((group, index) => {
    if (!ui.hiddenGroups.has(index) && group.points.length > 0) addRow({ kind: "group", height: GROUP, index });
  });
  const before = scrolling.length;
  lanes.forEach((lane, index) => {
    if (matches(lane) && (!ui.alive || isInView(lane))) addRow({ kind: "lane", height: rowHeight(), index });
  });
  rows = { pinned, pinnedHeight, scrolling, height: top + 4, lanes: scrolling.length - before };
}

// Returns the index of the first scrolling row that extends below `y`.
function scrollingRowAt(y) {
  const index = lastAt(rows.scrolling, y, (row) => row.top);
  return Math.max(index, 0);
}

const rowOfLane = (lane) => rows.scrolling.find((row) => row.kind === "lane" && row.index === lane);
const isShown = (index) => {
  const [, kind, lane] = marks[index];
  return !ui.hiddenCategories.has(categoryOf[kind]) && (lane === null || matches(lanes[lane]));
};
