// The status banner: whether the fleet is at its target and, if not, why and what to do.

// Reasons that do not clear without an operator's action.
const NEEDS_ACTION = new Set(["halted", "namespace_gone", "backing_off", "quota", "not_permitted", "unreachable", "max_executors"]);
// A fleet that is off target for this long may need attention, even if its reasons are normally transient.
const OFF_TARGET_WARNING_DELAY = 120000;

// Formats the cluster's message about a reason, as `evenkeel explain` prints it.
const formatMessage = ({ executors, failed, says }) =>
  `${executors > 0 ? `${executors.toLocaleString("en")}${failed ? " failed to start" : ""}: ` : ""}${says}`;
const MAX_MESSAGES = 5;

// Merges the pending reasons of all groups. Those that need action come first, then those that block the most executors.
function reasonsOf(fleet) {
  const all = new Map();
  for (const [group, view] of Object.entries(fleet.groups)) {
    for (const [reason, { executors, until, says }] of Object.entries(view.unmet)) {
      const [what, todo] = explanationOf(view, reason);
      const entry = all.get(what) ?? { reason, what, todo, executors: 0, groups: [], until: null, messages: [] };
      entry.messages.push(...says);
      entry.executors += executors;
      entry.groups.push(group);
      if (until !== null) entry.until = Math.min(until, entry.until ?? Infinity);
      all.set(what, entry);
    }
  }
  const weight = ({ reason, executors }) => (NEEDS_ACTION.has(reason) ? 1e12 : 0) + executors;
  return [...all.values()].sort((a, b) => weight(b) - weight(a));
}

const needsAction = ({ reason }) => NEEDS_ACTION.has(reason);
const sumOf = (fleet, field) => Object.values(fleet.groups).reduce((sum, group) => sum + group[field], 0);

const isFailure = ({ notice, cause }) => notice === "lost" && CAUSES[causeOf(cause).name]?.[2] === true;

// A group counts as failing if it has used half of its share of the default failure budget (FAIL-1), and the fleet's latest
// failure is within this window.
const RECENT_FAILURE_WINDOW = 300000;
function isFailing(group) {
  if (group.failures < Math.max(3, group.desired)) return false;
  const newest = notices.findLast(({ notice }) => isFailure(notice))?.notice.at ?? -Infinity;
  return clockNow() - newest < RECENT_FAILURE_WINDOW;
}

// Returns the status that gives a group its color.
function groupStatus(group) {
  const reasons = Object.keys(group.unmet);
  if (reasons.some((reason) => NEEDS_ACTION.has(reason))) return "broken";
  const isBlocked = Object.values(group.unmet).some(({ says }) => says.length > 0);
  if (isBlocked || isFailing(group) || reasons.includes("suspended") || reasons.includes("no_lease")) return "differs";
  return reasons.length > 0 || group.current !== group.desired ? "converging" : "well";
}

// The reasons that keep new executors from starting, each with a clause that says so. The first that applies is shown.
const OBSTACLES = [
  ["no_lease", "this driver is standing by"],
  ["namespace_gone", "the namespace is missing"],
  ["halted", "the fleet is halted"],
  ["suspended", "the fleet is suspended"],
  ["backing_off", "failures make the group back off, except for an occasional attempt"],
  ["quota", "the quota is exhausted"],
  ["not_permitted", "the cluster refuses the creates"],
  ["unreachable", "the cluster is unreachable"],
  ["max_executors", "the fleet is at its limit"],
];

// Returns a sentence about what keeps a group from starting executors, or null if nothing does. Without a name, it covers all groups.
function obstacleOf(name) {
  const groups = Object.entries(latest.fleet.groups).filter(([other]) => name === undefined || other === name);
  for (const [reason, clause] of OBSTACLES) {
    const affected = groups.filter(([, group]) => reason in group.unmet).map(([group]) => group);
    const where = affected.length === groups.length ? "" : ` in ${affected.slice(0, 4).join(", ")}${affected.length > 4 ? " and other groups" : ""}`;
    if (affected.length > 0) return `No new executor starts${where} while ${clause}.`;
  }
  return null;
}

// Summarizes the fleet's status as a headline and a sentence. `showReasons` lists the reasons with their remedies, `showFailures`
// lists the recent failures, and `action` selects the banner's button.
function summarizeStatus(fleet, reasons) {
  const has = (reason) => reasons.some((entry) => entry.reason === reason);
  const groups = Object.values(fleet.groups);
  const target = sumOf(fleet, "desired");
  const counting = sumOf(fleet, "current");
  const off = Object.keys(fleet.groups).map(offTargetSince).filter((since) => since !== null);
  const offTargetFor = off.length > 0 ? clockNow() - Math.min(...off) : 0;
  const since = offTargetFor >= 1000 ? ` for ${formatDuration(offTargetFor)}` : "";
  const count = `${counting.toLocaleString("en")} of ${pluralize(target, "executor")}`;
  if (groups.length === 0) return { status: "converging", sign: "…", headline: "No groups yet.", text: "No desired state has been set." };
  if (has("halted")) return { status: "broken", sign: "✕", headline: has("suspended") ? "Halted and suspended." : "Halted.", text: `${count}; no new executors are being created.`, showReasons: true, showFailures: true, action: "resume" };
  if (has("suspended")) return { status: "differs", sign: "‖", headline: "Suspended.", text: "All executors are released until the fleet is unsuspended.", action: "unsuspend" };
  if (has("no_lease")) return { status: "differs", sign: "‖", headline: "Standing by.", text: "", showReasons: true };
  const showFailures = has("backing_off") || groups.some(isFailing);
  const isBlocked = reasons.some(needsAction);
  if (showFailures && !isBlocked) return { status: "differs", sign: "!", headline: "Failing.", text: `${pluralize(sumOf(fleet, "failures"), "recent failure")}; ${count}.`, showFailures };
  const pools = Object.values(fleet.pool?.groups ?? {}).filter((pool) => pool.queued > 0);
  if (fleet.at_target && pools.length > 0) {
    const requested = pluralize(pools.reduce((sum, pool) => sum + pool.queued, 0), "executor");
    const longest = formatDuration(Math.max(...pools.map((pool) => pool.longest_wait_ms)));
    return { status: "differs", sign: "…", headline: "Users are waiting.", text: `The fleet is at target; users have waited up to ${longest} for ${requested}.` };
  }
  if (fleet.at_target && fleet.problems?.length > 0) return { status: "differs", sign: "!", headline: "At target, with a problem.", text: `${count}.` };
  if (fleet.at_target) return { status: "well", sign: "✓", headline: "At target.", text: target === 0 ? "No executors are desired." : `${pluralize(counting, "executor")} in ${pluralize(groups.length, "group")}.` };
  if (isBlocked) return { status: "broken", sign: "✕", headline: `Not at target${since}.`, text: `${count}.`, showReasons: true, showFailures };
  const queued = groups.reduce((sum, group) => sum + (group.queued ?? 0), 0);
  if (queued > 0 && sumOf(fleet, "ready") + queued >= target) return { status: "converging", sign: "…", headline: "Queued.", text: `${pluralize(queued, "executor")} of ${target.toLocaleString("en")} waiting for admission by the queue.`, showReasons: true };
  if (offTargetFor > OFF_TARGET_WARNING_DELAY) return { status: "differs", sign: "!", headline: `Not at target${since}.`, text: `${count}.`, showReasons: true };
  // The cluster reports why executors are blocked. Such problems rarely clear without help.
  if (reasons.some(({ messages }) => messages.length > 0)) return { status: "differs", sign: "!", headline: "Blocked.", text: `${count}.`, showReasons: true };
  const serving = `${sumOf(fleet, "ready").toLocaleString("en")} of ${pluralize(target, "executor")} ready`;
  return { status: "converging", sign: "…", headline: "Converging.", text: `${counting < target ? count : serving}; no action needed.` };
}

// Returns the explanation and the remedy for a key of a group's `unmet`. They come from the precise reason if there is only one.
function explanationOf(group, key) {
  const precise = (group.reasons ?? []).filter(({ unmet }) => unmet === key);
  return precise.length === 1 ? [precise[0].message, precise[0].remedy] : UNMET[key] ?? [key, "see docs/operating.md"];
}

const problemItem = ({ message, remedy }) =>
  createElement("li", {}, createElement("strong", {}, message), ". ", createElement("span", { class: "todo" }, `What to do: ${remedy}.`));

function reasonItem({ what, todo, executors, groups, until, messages }) {
  const remaining = formatTimeUntil(until);
  const where = Object.keys(latest.fleet.groups).length > 1 ? ` in ${groups.slice(0, 4).join(", ")}${groups.length > 4 ? ` and ${groups.length - 4} more` : ""}` : "";
  return createElement("li", {},
    executors > 0 ? `${executors.toLocaleString("en")}${where}: ` : where === "" ? "" : `${where.slice(4)}: `,
    createElement("strong", {}, what), remaining === "" ? "" : ` (next check in ${remaining})`, ". ",
    createElement("span", { class: "todo" }, `What to do: ${todo}.`),
    messages.length > 0 ? createElement("ul", { class: "messages" }, ...messages.slice(0, MAX_MESSAGES).map((entry) => createElement("li", {}, `${formatMessage(entry)}.`))) : null);
}

// Describes a finding, which is either an object such as `{"stuck": "1-2"}` or a plain string.
function findingOf(finding) {
  const [name, of] = typeof finding === "string" ? [finding, null] : Object.entries(finding)[0];
  const subject = of === null ? "" : typeof of === "string" ? ` ${of}` : ` ${of.verb}`;
  const [what, todo] = FINDINGS[name] ?? [name, "see docs/operating.md"];
  return { title: `${name}${subject}`, what, todo };
}

const findingItem = (finding) => {
  const { title, what, todo } = findingOf(finding);
  return createElement("li", {}, createElement("strong", {}, title), `: ${what}. `, createElement("span", { class: "todo" }, `What to do: ${todo}.`));
};

// Summarizes the causes of the most recent failures.
function failuresItem() {
  const lost = notices.map(({ notice }) => notice).filter(isFailure).slice(-20);
  if (lost.length === 0) return null;
  const counts = new Map();
  for (const { cause } of lost) counts.set(causeOf(cause).says, (counts.get(causeOf(cause).says) ?? 0) + 1);
  const topCauses = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 3).map(([says, count]) => `${count} × ${says}`);
  const { executor } = lost[lost.length - 1];
  return createElement("li", {}, `The last ${pluralize(lost.length, "failure")}: ${topCauses.join("; ")}. Most recent: `,
    createElement("button", { type: "button", class: "plain", "data-key": "newest", click: () => openExecutor(executor) }, executor), ".");
}

const MAX_FINDINGS = 5;

function showHeader() {
  const { fleet } = latest;
  const reasons = reasonsOf(fleet);
  const { status, sign, headline, text, showReasons = false, showFailures = false, action } = summarizeStatus(fleet, reasons);
  document.title = `${sign} ${fleet.fleet} · Evenkeel`;
  byId("title").textContent = fleet.fleet;
  byId("facts").textContent = `controller up for ${formatDuration(clockNow())}`;
  byId("verdict").dataset.status = status;
  byId("verdict-sign").textContent = sign;
  byId("verdict-headline").textContent = headline;
  byId("verdict-text").textContent = text;
  const button = byId("verdict-go");
  button.hidden = action === undefined;
  if (action !== undefined) {
    button.dataset.go = action;
    button.textContent = action === "resume" ? "Resume" : "Unsuspend";
  }
  byId("suspend").hidden = reasons.some(({ reason }) => reason === "suspended");
  const more = fleet.findings.length - MAX_FINDINGS;
  // If any reason needs action, omit the transient ones.
  const listed = reasons.some(needsAction) ? reasons.filter(needsAction) : reasons;
  update(byId("reasons"),
    ...(showReasons ? listed.map(reasonItem) : []),
    ...(showFailures ? [failuresItem()].filter((item) => item) : []),
    ...(fleet.problems ?? []).map(problemItem),
    ...fleet.findings.slice(0, MAX_FINDINGS).map(findingItem),
    ...(more > 0 ? [createElement("li", {}, `and ${pluralize(more, "finding")} more`)] : []));
  const why = showReasons ? reasons.slice(0, 2).map(({ what }) => what) : [];
  announce(status, `${headline} ${why.join("; ")}`);
}

let announced = "";
let pendingStatus = "";
let announceTimer = 0;

// Announces a status to screen readers once it has lasted two seconds. The transitional status is never announced.
function announce(status, text) {
  if (status === pendingStatus) return;
  pendingStatus = status;
  clearTimeout(announceTimer);
  if (status === "converging" || status === announced) return;
  announceTimer = setTimeout(() => {
    announced = status;
    byId("announce").textContent = text;
  }, 2000);
}
