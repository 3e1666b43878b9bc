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
    if (event.key === "Escape") discardDraft(row);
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

// Submits the typed target. If another client has changed the target since the typing began, the user has to confirm.
async function scale(row, target) {
  const { name } = row;
  const basis = row.isDraft ? row.basis : null;
  await tryRefreshFleet();
  const before = latest.fleet.groups[name]?.desired ?? 0;
  const [now, then] = [before, target].map((count) => pluralize(count, "executor"));
  if (basis === null || target === before) {
    discardDraft(row);
    showToast(`The target of ${name} is ${now}.`);
    return;
  }
  const isLargeStep = target >= 100 && target >= 5 * before;
  const current = basis === before ? `The current target is ${now}.` : `While you were typing, the target changed from ${basis.toLocaleString("en")} to ${now}.`;
  const effect = target > before ? obstacleOf(name) ?? "The new executors are created immediately." : "";
  if ((isLargeStep || basis !== before) && !(await confirmAction(`Scale ${name} to ${then}?`, `${current} ${effect}`, "Scale"))) return;
  const describe = () => [`Scaled ${name} from ${before.toLocaleString("en")} to ${target.toLocaleString("en")}.`, target > before && obstacleOf(name)];
  if (await sendAction(describe, `/v1/groups/${encodeURIComponent(name)}`, "PUT", { target })) discardDraft(row);
}

function discardDraft(row) {
  row.isDraft = false;
  showGroup(row);
}

async function roll(name) {
  await tryRefreshFleet();
  const count = latest.fleet.groups[name]?.current ?? 0;
  const effect = obstacleOf(name) ?? "Executors are replaced gradually, within the group's limits for a rollout.";
  if (count > 1 && !(await confirmAction(`Replace all ${pluralize(count, "executor")} of ${name}?`, effect, "Roll"))) return;
  await sendAction(() => [describeRollout(name), obstacleOf(name)], `/v1/groups/${encodeURIComponent(name)}/roll`, "POST");
}

function describeRollout(name) {
  const { outdated = 0, rolling = 0, keeps_outdated: keepsOutdated } = latest.fleet.groups[name] ?? {};
  if (outdated + rolling === 0) return `${name} has no executors to replace.`;
  if (rolling > 0 && obstacleOf(name) === null) return `Started a rollout of ${name}.`;
  return `${name} has ${pluralize(outdated, "outdated executor")}${keepsOutdated ? ", and keeps them because roll.on_change is false" : " to replace"}.`;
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
  row.element.dataset.status = groupStatus(group);
  const why = statusNotes(group);
  update(row.why, ...(why.length > 0 ? why.map((part) => createElement("span", {}, part)) : ["converged"]));
  if (!row.isDraft && row.target.value !== String(group.desired)) row.target.value = group.desired;
  if (!row.isDraft) row.basis = group.desired;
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
    if (box.bottom > 0 && box.top < innerHeight) row.timeAt = drawLines(row.canvas, row.name, row.element.dataset.status);
  }
}

function chartTooltip(row, x) {
  if (!row.timeAt) return null;
  const at = row.timeAt(x);
  const line = lineOf(row.name);
  const point = line.findLast(([since]) => since <= at);
  return point ? `${timeOfDay(toWallTime(at))}: ${point[2]} of ${point[1]}, ${point[3]} ready` : null;
}
