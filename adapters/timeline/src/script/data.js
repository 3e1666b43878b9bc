// The report's data, and queries for the state at a given time.

const data = JSON.parse(document.getElementById("data").textContent);
const { names, groups, lanes, processes, requests, marks } = data;
const GONE = names.states.indexOf("gone");
const KIND = Object.fromEntries(names.kinds.map((name, kind) => [name, kind]));

// Categories by which marks are filtered and colored.
const CATEGORIES = [
  { name: "faults", color: "--fault", kinds: ["fault"] },
  { name: "actions", color: "--action", kinds: ["create", "delete", "finish", "resize", "claim"] },
  { name: "notices and terminations", color: "--notice", kinds: ["notice", "end"] },
  { name: "engine", color: "--engine", kinds: ["wish", "report"] },
  { name: "lease and errors", color: "--diagnostic", kinds: ["lease", "answer", "trouble"] },
];
const categoryOf = names.kinds.map((kind) => CATEGORIES.findIndex((set) => set.kinds.includes(kind)));

// Display names for the kinds of marks whose name in the data is not self-explanatory.
const KIND_LABELS = { wish: "desired state", report: "engine report", answer: "response", trouble: "warning", end: "termination" };
const kindLabel = (kind) => KIND_LABELS[names.kinds[kind]] ?? names.kinds[kind];

const mark = (index) => {
  const [at, kind, lane, step, rule, says, lasts, detail] = marks[index];
  return { index, at, kind, lane, step, rule, says, lasts, detail };
};

const first = (entry) => entry[0];
const changeAt = (lane, time) => lane.changes[lastAt(lane.changes, time, first)];
const pointAt = (group, time) => group.points[lastAt(group.points, time, first)];

function stateOf(bits) {
  const rule = bits >> 8;
  return {
    bits,
    name: names.states[bits & 15],
    class: bits & 15,
    registered: (bits & 16) !== 0,
    // Without an engine, a running executor counts as ready.
    isReady: (bits & 16) !== 0 || !data.engine,
    counts: (bits & 32) !== 0,
    open: (bits & 64) !== 0,
    reported: (bits & 128) !== 0,
    rule: rule > 0 ? names.rules[rule - 1] : null,
  };
}

function describeState(bits) {
  const state = stateOf(bits);
  const parts = [state.name];
  if (state.class === GONE) return state.name;
  if (state.registered) parts.push("registered");
  if (state.rule) parts.push(`marked for removal by ${state.rule}`);
  if (state.open) parts.push("write in flight");
  return parts.join(", ");
}

// The times at which a lane begins and at which its pod is gone.
const beginOf = (lane) => (lane.changes.length > 0 ? lane.changes[0][0] : data.ends);
function endOf(lane) {
  const last = lane.changes[lane.changes.length - 1];
  return last && (last[1] & 15) === GONE ? last[0] : data.ends;
}

const marksOfLane = lanes.map(() => []);
const faultMarks = [];
const fleetMarks = [];
marks.forEach((entry, index) => {
  if (entry[1] === KIND.fault) faultMarks.push(index);
  else if (entry[2] === null) fleetMarks.push(index);
  else marksOfLane[entry[2]].push(index);
});

// The sorted, distinct times at which something happened.
const moments = (() => {
  const all = [0, data.ends];
  for (const entry of marks) all.push(entry[0]);
  for (const lane of lanes) for (const change of lane.changes) all.push(change[0]);
  for (const group of groups) for (const point of group.points) all.push(point[0]);
  for (const process of processes) all.push(process.began, process.died ?? 0);
  const sorted = Float64Array.from(all).sort();
  return sorted.filter((time, n) => n === 0 || time !== sorted[n - 1]);
})();

const step = (number) => data.steps[number - data.first_step];
const inputOf = (number) => data.inputs[number - data.first_input];

const leaderAt = (time) =>
  processes.filter((process) => process.led.some(([from, to]) => from <= time && time < to));
const aliveAt = (time) =>
  processes.filter((process) => process.began <= time && (process.died === null || time < process.died));
const openAt = (time) =>
  requests.filter(([, sent, until]) => sent <= time && (until === null || time < until));

// Describes the executors that were omitted from the page; undefined if there are none.
const omittedLanes = data.left_out.find((left) => left.what === "executors");

// Describes a rule. On a termination, END-1 means that it is reported; on a delete or a drain, the rule gives the reason.
const meaningOf = (rule, isEnd) => (isEnd ? "each termination is reported once, with exactly one cause" : names.meanings[names.rules.indexOf(rule)]);

// Returns the date at a time on the page's clock. Simulation runs and older flight records have none.
const dateAt = (time) => (data.origin === null ? null : new Date(data.origin + time));
const formatDate = (date) => date.toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "long" });

// Formats a time as the local time of day if that is known, and on the page's clock otherwise.
function formatTime(time) {
  const date = dateAt(time);
  return date === null ? formatClock(time) : preciseTimeOfDay(date);
}
