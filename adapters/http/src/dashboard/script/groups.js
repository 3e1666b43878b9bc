// The list of groups: status, chart and scaling controls of each.

const rows = new Map();

function createRow(name) {
  const row = { name };
  const target = createElement("input", { type: "number", min: "0", step: "1", required: true, autocomplete: "off", "aria-label": `Target of ${name}` });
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
  if ((isLargeStep || basis !== before) && !(await confirmAction(`Scale ${name} to ${then}?`, current + warningAbout(name), "Scale"))) return;
  if (await sendAction(`/v1/groups/${encodeURIComponent(name)}`, "PUT", { target })) discardDraft(row);
}

function discardDraft(row) {
  row.isDraft = false;
  showGroup(row);
}

async function roll(name) {
  await tryRefreshFleet();
  const count = latest.fleet.groups[name]?.current ?? 0;
  const consequence = `They will be marked as outdated, which starts a rollout.${warningAbout(name)}`;
  if (count > 1 && !(await confirmAction(`Replace all ${pluralize(count, "executor")} of ${name}?`, consequence, "Roll"))) return;
  await sendAction(`/v1/groups/${encodeURIComponent(name)}/roll`, "POST");
}

// Returns the parts of a group's verdict, for the line below its chart.
function statusNotes({ state, headline, summary, conditions, last_failure: failure }) {
  const notes = conditions.flatMap((condition) => {
    const { executors, message, details } = condition;
    return [`${executors > 0 ? `${executors.toLocaleString("en")}: ` : ""}${message}${describeWait(condition, formatTimeUntil)}`, ...details];
  });
  return [headline, ...(state === "healthy" ? [] : [summary]), ...notes, ...(failure === null ? [] : [`last failure: ${failure.executor}, ${failure.cause}`])];
}

function showGroup(row) {
  const group = latest.fleet.groups[row.name];
  if (!group) return;
  const text = [createElement("strong", {}, group.current.toLocaleString("en")), ` ${formatTarget(group.current, group.desired)}`];
  if (group.ready !== group.current) text.push(createElement("span", { class: "soft" }, `${group.ready.toLocaleString("en")} ready`));
  update(row.count, ...text);
  row.element.dataset.status = appearanceOf(group.verdict).status;
  update(row.why, ...statusNotes(group.verdict).map((part) => createElement("span", {}, part)));
  if (!row.isDraft && row.target.value !== String(group.desired)) row.target.value = group.desired;
  if (!row.isDraft) row.basis = group.desired;
  showDraft(row);
  row.canvas.setAttribute("aria-label", `${row.name} over time; now ${group.verdict.summary}`);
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
  return point ? `${timeOfDay(toWallTime(at))}: ${point[2]} ${formatTarget(point[2], point[1])}, ${point[3]} ready` : null;
}
