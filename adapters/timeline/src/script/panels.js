// The panels next to and below the timeline: the state at the selected time, and the details of the selection.

function timeTag(time) {
  const date = dateAt(time);
  const title = date === null ? undefined : `${formatDate(date)}, ${formatClock(time)} on the controller's clock`;
  return createElement("time", { datetime: date?.toISOString(), title }, formatTime(time));
}


const ruleTag = (rule, isEnd = false) => (rule ? createElement("span", { class: "rule", title: meaningOf(rule, isEnd) }, rule) : null);
const laneButton = (lane, key) => createElement("button", { type: "button", class: "plain", "data-key": `${key}${lane}`, click: () => selectLane(lane) }, lanes[lane].id);

let shown = 200;

function showMoment() {
  byId("moment-title").textContent = `At ${data.origin === null ? formatClock(ui.at) : `${formatTime(ui.at)} on ${dateAt(ui.at).toLocaleDateString("en-GB", { dateStyle: "medium" })}`}`;
  const leaders = leaderAt(ui.at).map((process) => process.number);
  const alive = aliveAt(ui.at);
  const parts = [];
  if (alive.length === 0) parts.push("No controller is running");
  else if (leaders.length === 0) parts.push(`${pluralize(alive.length, "controller")} running, but no leader`);
  else parts.push(`Process ${leaders.join(" and ")} is the leader${alive.length > 1 ? ` (${alive.length} running)` : ""}`);
  if (data.calm !== null) parts.push(ui.at >= data.calm ? "fault injection has ended" : "fault injection is active");
  const findings = data.findings[lastAt(data.findings, ui.at, first)]?.[1] ?? [];
  parts.push(findings.length > 0 ? `findings: ${findings.join("; ")}` : "no findings");
  if (omittedLanes && ui.at < omittedLanes.before) parts.push("some executors from this time are omitted");
  byId("moment-summary").textContent = `${parts.join("; ")}.`;
  showGroups();
  showRequests();
  showExecutors();
}

function setTableHeader(table, titles) {
  const row = createElement("tr", {}, ...titles.map(([title, number]) => createElement("th", { scope: "col", class: number ? "number" : undefined }, title)));
  byId(table).tHead.replaceChildren(row);
}

const emptyRow = (columns, text) => createElement("tr", {}, createElement("td", { colspan: columns, class: "empty" }, text));

function showGroups() {
  const classes = names.states.filter((_, index) => index !== GONE);
  const counts = groups.map(() => new Array(names.states.length).fill(0));
  for (const lane of lanes) {
    const change = changeAt(lane, ui.at);
    if (change) counts[lane.group][change[1] & 15] += 1;
  }
  const used = classes.filter((_, index) => counts.some((group) => group[index] > 0));
  setTableHeader("group-table", [["group"], ["desired", true], ["current", true], ["ready", true], ...used.map((name) => [name, true]), ["pending reasons"]]);
  const all = [];
  groups.forEach((group, index) => {
    if (ui.hiddenGroups.has(index)) return;
    const point = pointAt(group, ui.at) ?? [0, "", "", "", ""];
    all.push(
      createElement("tr", {},
        createElement("th", { scope: "row" }, group.name),
        ...[point[1], point[2], point[3]].map((count) => createElement("td", { class: "number" }, count)),
        ...used.map((name) => createElement("td", { class: "number" }, counts[index][names.states.indexOf(name)])),
        createElement("td", {}, point[4] || "")),
    );
  });
  byId("group-table").tBodies[0].replaceChildren(...(all.length > 0 ? all : [emptyRow(5, "no group is shown")]));
}

function showRequests() {
  setTableHeader("request-table", [["process", true], ["request"], ["rule"], ["age", true]]);
  const open = openAt(ui.at);
  const all = open.slice(0, 60).map(([process, sent, , what, rule]) =>
    createElement("tr", {},
      createElement("td", { class: "number" }, process),
      createElement("td", {}, what),
      createElement("td", {}, ruleTag(rule)),
      createElement("td", { class: "number" }, formatDuration(ui.at - sent))));
  if (open.length > all.length) all.push(emptyRow(4, `and ${open.length - all.length} more`));
  byId("request-table").tBodies[0].replaceChildren(...(all.length > 0 ? all : [emptyRow(4, "none")]));
}

function showExecutors() {
  setTableHeader("executor-table", [["executor"], ["group"], ["state"], ["since"], ["registered"], ["counted"], ["removal rule"], ["write in flight"], ["termination"]]);
  const present = [];
  lanes.forEach((lane, index) => {
    const change = changeAt(lane, ui.at);
    if (change && (change[1] & 15) !== GONE && matches(lane)) present.push([lane, index, change]);
  });
  const yes = (flag) => (flag ? "yes" : "");
  const all = present.slice(0, shown).map(([lane, index, change]) => {
    const state = stateOf(change[1]);
    const end = lane.end && lane.end.at <= ui.at ? lane.end.cause : "";
    return createElement("tr", { class: index === ui.lane ? "chosen" : undefined },
      createElement("th", { scope: "row" }, laneButton(index, "table")),
      createElement("td", {}, groups[lane.group].name),
      createElement("td", {}, createElement("span", { class: "state" }, barSwatch(change[1]), state.name)),
      createElement("td", {}, timeTag(change[0])),
      createElement("td", {}, yes(state.registered)),
      createElement("td", {}, yes(state.counts)),
      createElement("td", {}, ruleTag(state.rule)),
      createElement("td", {}, yes(state.open)),
      createElement("td", {}, end));
  });
  replaceContent(byId("executor-table").tBodies[0], ...(all.length > 0 ? all : [emptyRow(9, "no executors")]));
  byId("executor-table").caption.textContent = `Executors: ${present.length} present`;
  byId("more").hidden = present.length <= shown;
  byId("more").textContent = `Show more (${present.length - shown} are not listed)`;
}

// Lists the marks around the selected time, as an accessible alternative to the timeline.
const NEARBY_MARKS = 15;
function showNearbyMarks() {
  const list = [];
  const middle = lastAt(marks, ui.at, first);
  for (let n = middle, found = 0; n >= 0 && found < NEARBY_MARKS; n -= 1) {
    if (isShown(n)) {
      list.unshift(n);
      found += 1;
    }
  }
  const before = list.length;
  for (let n = middle + 1, found = 0; n < marks.length && found < NEARBY_MARKS; n += 1) {
    if (isShown(n)) {
      list.push(n);
      found += 1;
    }
  }
  const items = list.map((index) => nearItem(mark(index)));
  items.splice(before, 0, createElement("li", { class: "now" }, `${formatTime(ui.at)} (selected time)`));
  replaceContent(byId("near"), ...items);
}

function nearItem(entry) {
  const lane = entry.lane === null ? null : lanes[entry.lane];
  const says = createElement("span", {}, lane && !entry.says.includes(lane.id) ? `${lane.id}: ` : "", entry.says, " ", ruleTag(entry.rule, entry.kind === KIND.end));
  const kind = createElement("span", { class: "hidden" }, `${kindLabel(entry.kind)}: `);
  const button = createElement("button", { type: "button", "data-key": `near${entry.index}`, click: () => selectMarks([entry.index]) },
    markSwatch(entry.kind, isFailure(entry)), timeTag(entry.at), createElement("span", {}, kind, says));
  return createElement("li", { class: entry.index === ui.mark ? "chosen" : undefined }, button);
}

const pair = (term, ...value) => [createElement("dt", {}, term), createElement("dd", {}, ...value)];

// Shows the details of the selected mark. `all` contains every mark at the same position.
function showMarks(all) {
  const entry = mark(ui.mark);
  const children = [
    createElement("p", { class: "what" }, markSwatch(entry.kind, isFailure(entry)), createElement("span", {}, entry.says)),
    createElement("dl", {},
      ...pair("kind", kindLabel(entry.kind)),
      ...pair("time", timeTag(entry.at)),
      ...(entry.lasts > 0 ? pair("duration", formatDuration(entry.lasts)) : []),
      ...(entry.lane === null ? [] : pair("executor", laneButton(entry.lane, "detail"), ` of ${groups[lanes[entry.lane].group].name}`)),
      ...(entry.rule ? pair("rule", ruleTag(entry.rule, entry.kind === KIND.end), ` ${meaningOf(entry.rule, entry.kind === KIND.end) ?? ""}`) : [])),
  ];
  if (entry.kind === KIND.end && entry.lane !== null && lanes[entry.lane].end?.evidence) {
    children.push(...renderCut(lanes[entry.lane].end.cut), renderEvidence(lanes[entry.lane].end.evidence));
  }
  if (all.length > 1) {
    children.push(createElement("h3", {}, `${all.length} marks at this position`));
    children.push(createElement("ul", {}, ...all.slice(0, 60).map((index) =>
      createElement("li", { class: index === ui.mark ? "selected" : undefined },
        createElement("button", { type: "button", class: "plain", "data-key": `place${index}`, click: () => selectMarks(all, index) }, marks[index][5])))));
    if (all.length > 60) children.push(createElement("p", { class: "soft" }, `and ${all.length - 60} more; zoom in to separate them`));
  }
  if (entry.step !== null) children.push(...renderStep(entry.step, entry.says));
  if (entry.detail) children.push(createElement("h3", {}, "Definition in the test case"), createElement("pre", { tabindex: "0" }, entry.detail));
  if (entry.kind === KIND.fault) children.push(createElement("p", { class: "soft" }, "The simulator injected this event. The following steps show its effects."));
  replaceContent(byId("detail"), ...children);
}

// Renders one controller step: its input and the resulting plan.
function renderStep(number, says) {
  const stepData = step(number);
  if (!stepData) return [createElement("p", { class: "empty" }, "This step is omitted to limit the size of the page.")];
  const input = inputOf(number);
  const children = [createElement("h3", {}, `Input to process ${stepData.process}`), createElement("p", {}, stepData.input)];
  if (input !== undefined && input !== null) {
    children.push(createElement("details", {}, createElement("summary", {}, "Raw record"),
      createElement("pre", { tabindex: "0" }, JSON.stringify({ at: stepData.own, input }, null, 2))));
  } else {
    children.push(createElement("p", { class: "soft" }, `The raw record is omitted. Its timestamp is ${stepData.own} ms on the process's clock.`));
  }
  children.push(createElement("h3", {}, "Resulting plan"));
  const outputs = stepData.outputs.map(([text, rule]) => createElement("li", { class: says && text.endsWith(says) ? "selected" : undefined }, text, " ", ruleTag(rule, text.includes(": lost "))));
  if (stepData.more > 0) outputs.push(createElement("li", { class: "soft" }, `and ${stepData.more} more`));
  children.push(outputs.length > 0 ? createElement("ul", {}, ...outputs) : createElement("p", { class: "empty" }, "no actions"));
  return children;
}

// Shows the details of a lane and, unless `change` is null, of that state change.
function showLane(index, change) {
  const lane = lanes[index];
  const children = [
    createElement("p", { class: "what" }, createElement("span", {}, `executor ${lane.id}`)),
    createElement("dl", {},
      ...pair("group", groups[lane.group].name),
      ...(lane.end ? pair("termination", timeTag(lane.end.at), ` ${lane.end.cause}`, lane.end.failure ? " (a failure)" : "") : pair("termination", "none"))),
    ...renderCut(lane.end?.cut),
    ...(lane.end?.evidence ? [renderEvidence(lane.end.evidence)] : []),
  ];
  if (change !== null) {
    const [at, bits, number] = lane.changes[change];
    children.push(createElement("h3", {}, `${describeState(bits)} since ${formatTime(at)}`), ...renderStep(number));
  }
  const last = lane.changes.slice(-100);
  children.push(createElement("h3", {}, "State changes"));
  children.push(createElement("ul", {}, ...last.map(([at, bits], n) =>
    createElement("li", {}, createElement("button", { type: "button", class: "plain", "data-key": `change${at}-${n}`, click: () => selectLane(index, lane.changes.length - last.length + n) }, formatTime(at)), ` ${describeState(bits)}`))));
  replaceContent(byId("detail"), ...children);
}

function showProcess(index) {
  const process = processes[index];
  const led = process.led.map(([from, to]) => createElement("li", {}, `${formatTime(from)} to ${formatTime(to)}`));
  replaceContent(byId("detail"),
    createElement("p", { class: "what" }, createElement("span", {}, `process ${process.number} of the controller`)),
    createElement("dl", {}, ...pair("started", timeTag(process.began)), ...pair("exited", process.died === null ? "still running at the end" : timeTag(process.died))),
    createElement("h3", {}, "Leadership"),
    led.length > 0 ? createElement("ul", {}, ...led.slice(0, 100)) : createElement("p", { class: "empty" }, "never"));
}

function showEmptyDetails() {
  replaceContent(byId("detail"), createElement("p", { class: "empty" }, "Select a mark or a bar to see the controller's input, the resulting plan and the rules behind it."));
}
