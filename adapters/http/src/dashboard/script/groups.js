// The list of groups: status, chart and scaling controls of each.

const rows = new Map();

function createRow(name) {
  const row = { name };
  const target = createElement("input", { type: "number", min: "0", step: "1", required: true, "aria-label": `Target of ${name}` });
  row.count = createElement("p", { class: "count" });
  row.why = createElement("p", { class: "why" });
  row.canvas = createElement("canvas", { role: "img" });
  row.chart = createElement("a", { class: "chart", href: "/past", title: "Show this time in the history" }, row.canvas);
  row.target = target;
  row.scale = createElement("button", { type: "submit", "aria-label": `Scale ${name}` }, "Scale");
  const form = createElement("form", { class: "scale" }, target, row.scale,
    createElement("button", { type: "button", "aria-label": `Roll ${name}`, title: "Start a rolling replacement of all executors in this group", click: () => roll(name) }, "Roll"));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    scale(row, Number(target.value));
  });
  target.addEventListener("input", () => {
    row.isDraft = true;
    showDraft(row);
  });
  target.addEventListener("keydown", (event) => {
    if (event.key !== "Escape") return;
    row.isDraft = false;
    showGroup(row);
  });
  row.chart.addEventListener("pointermove", (event) => showTip(event, chartTooltip(row, event.offsetX)));
  row.chart.addEventListener("pointerleave", hideTip);
  row.chart.addEventListener("click", (event) => {
    // A click from the keyboard has no position, so it links to the current time.
    const at = event.detail === 0 || !row.timeAt ? clockNow() : row.timeAt(event.offsetX);
    row.chart.href = `/past#at=${Math.round(at)}`;
  });
  row.element = createElement("li", { class: "group" },
    createElement("div", { class: "group-name" }, createElement("h3", {}, name), row.count),
    row.chart, form, row.why);
  return row;
}

// Highlights the Scale button while a typed target has not been submitted. Polling does not overwrite such a draft.
function showDraft(row) {
  const differs = row.target.value !== String(latest.fleet.groups[row.name]?.desired);
  row.scale.classList.toggle("primary", row.isDraft === true && differs);
}

async function scale(row, target) {
  const before = latest.fleet.groups[row.name]?.desired;
  const [now, then] = [before ?? 0, target].map((count) => pluralize(count, "executor"));
  if (target >= 100 && target >= 5 * (before ?? 0) && !(await confirmAction(`Scale ${row.name} to ${then}?`, `The current target is ${now}. The new executors are created immediately.`, "Scale"))) return;
  const done = await sendAction(`Scaled ${row.name} from ${before?.toLocaleString("en")} to ${target.toLocaleString("en")}.`, `/v1/groups/${encodeURIComponent(row.name)}`, "PUT", { target });
  if (done) row.isDraft = false;
}

async function roll(name) {
  const count = latest.fleet.groups[name]?.current ?? 0;
  if (count > 1 && !(await confirmAction(`Replace all ${pluralize(count, "executor")} of ${name}?`, "Executors are replaced gradually. Each is released once its replacement is healthy.", "Roll"))) return;
  await sendAction(`Started a rollout of ${name}.`, `/v1/groups/${encodeURIComponent(name)}/roll`, "POST");
}

// Returns the reasons why a group has not converged, and other status notes.
function statusNotes(group) {
  const parts = Object.entries(group.unmet).flatMap(([reason, { executors, until, says }]) => {
    const remaining = formatTimeUntil(until);
    const messages = says.slice(0, MAX_MESSAGES).map(formatMessage);
    // If the cluster's messages cover all waiting executors, the generic reason adds nothing.
    const isExplained = ["starting", "waiting_for_schedule"].includes(reason) && says.reduce((sum, one) => sum + (one.failed ? 0 : one.executors), 0) >= executors;
    if (isExplained) return messages;
    return [`${executors > 0 ? `${executors.toLocaleString("en")}: ` : ""}${explanationOf(group, reason)[0]}${remaining === "" ? "" : ` (next check in ${remaining})`}`, ...messages];
  });
  if (group.rolling > 0) parts.push(`${group.rolling} being replaced`);
  if (group.outdated > 0) parts.push(`${group.outdated} outdated`);
  if (group.failures > 0) parts.push(`${pluralize(group.failures, "recent failure")}`);
  return parts;
}

function showGroup(row) {
  const group = latest.fleet.groups[row.name];
  if (!group) return;
  const text = [createElement("strong", {}, group.current.toLocaleString("en")), ` of ${group.desired.toLocaleString("en")}`];
  if (group.ready !== group.current) text.push(createElement("span", { class: "soft" }, `${group.ready.toLocaleString("en")} ready`));
  update(row.count, ...text);
  row.element.dataset.off = String(group.current !== group.desired);
  const why = statusNotes(group);
  update(row.why, ...(why.length > 0 ? why.map((part) => createElement("span", {}, part)) : ["converged"]));
  if (!row.isDraft && document.activeElement !== row.target) row.target.value = group.desired;
  showDraft(row);
  row.canvas.setAttribute("aria-label", `${row.name} over time; now ${group.current} of ${group.desired}`);
}

function showGroups() {
  const names = Object.keys(latest.fleet.groups);
  for (const [name, row] of rows) {
    if (names.includes(name)) continue;
    row.element.remove();
    rows.delete(name);
    lines.delete(name);
  }
  const list = byId("groups");
  names.forEach((name, index) => {
    if (!rows.has(name)) {
      const row = createRow(name);
      rows.set(name, row);
      list.insertBefore(row.element, list.children[index] ?? null);
    }
    showGroup(rows.get(name));
  });
  if (names.length === 0) list.replaceChildren(createElement("li", { class: "empty" }, "No groups."));
  else list.querySelector(":scope > .empty")?.remove();
}

function drawGroups() {
  if (latest.fleet === null) return;
  for (const row of rows.values()) {
    const box = row.element.getBoundingClientRect();
    if (box.bottom > 0 && box.top < innerHeight) row.timeAt = drawLines(row.canvas, row.name);
  }
}

function chartTooltip(row, x) {
  if (!row.timeAt) return null;
  const at = row.timeAt(x);
  const line = lineOf(row.name);
  const point = line.findLast(([since]) => since <= at);
  return point ? `${timeOfDay(toWallTime(at))}: ${point[2]} of ${point[1]}, ${point[3]} ready` : null;
}
