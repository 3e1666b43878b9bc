// Renders the verdict of a fleet or a group. The controller decides what it says; this file only chooses colors and layout.

const MAX_CONDITIONS = 6;
const PAUSED_STATES = ["suspended", "standby", "stopped"];
// In these states, the groups' conditions change from second to second, so the banner leaves the harmless ones to the groups.
const TRANSIENT_STATES = ["progressing", "warming_up"];

// Returns a verdict's color, as a value for `data-status`, and its sign.
function appearanceOf({ state, action }) {
  if (action === "required") return { status: "broken", sign: "✕" };
  if (PAUSED_STATES.includes(state)) return { status: action === "advised" ? "differs" : "converging", sign: "‖" };
  if (action === "advised") return { status: "differs", sign: "!" };
  return state === "healthy" ? { status: "well", sign: "✓" } : { status: "converging", sign: "…" };
}

// Returns the first line of the banner for a verdict.
const bannerOf = (verdict) => ({ ...appearanceOf(verdict), headline: toSentence(verdict.headline), text: toSentence(verdict.summary) });

function showBanner({ status, sign, headline, text }) {
  byId("verdict").dataset.status = status;
  update(byId("verdict-sign"), sign);
  update(byId("verdict-headline"), headline);
  update(byId("verdict-text"), text);
}

// Describes how long a condition lasts, such as " (next attempt in 5 s)". `formatWhen` turns a time into "in 5 s" or "at 12:00".
function describeWait({ wait, until }, formatWhen) {
  if (wait === "unlimited") return " (no time limit)";
  if (until === null) return "";
  return ` (${wait === "retry" ? "next attempt" : "deadline"} ${formatWhen(until)})`;
}

function conditionItem(condition, formatWhen) {
  const { group, executors, message, remedy, details } = condition;
  const subject = [executors > 0 ? pluralize(executors, "executor") : null, group].filter((part) => part !== null).join(" of ");
  return createElement("li", { "data-reason": condition.reason },
    subject === "" ? "" : `${subject}: `,
    createElement("strong", {}, subject === "" ? capitalize(message) : message), describeWait(condition, formatWhen), ". ",
    remedy ? createElement("span", { class: "todo" }, `What to do: ${remedy}.`) : null,
    details.length > 0 ? createElement("ul", {}, ...details.map((detail) => createElement("li", {}, detail))) : null);
}

// Returns the banner's list items for a verdict's conditions.
function conditionItems({ state, conditions }, formatWhen) {
  const listed = conditions.filter(({ group, action }) => group === null || action !== "none" || !TRANSIENT_STATES.includes(state));
  const items = listed.slice(0, MAX_CONDITIONS).map((condition) => conditionItem(condition, formatWhen));
  const more = listed.length - items.length;
  return more > 0 ? [...items, createElement("li", {}, `and ${pluralize(more, "more condition")}`)] : items;
}

// Shows a verdict's last failure, which may be null. `renderExecutor` turns its executor's id into text or a button.
function showLastFailure(failure, renderExecutor) {
  if (failure === null) return update(byId("last-failure"));
  const { executor, group, cause, output } = failure;
  return update(byId("last-failure"),
    createElement("p", {}, "Last failure: ", renderExecutor(executor), ` of ${group}: ${cause}.`),
    ...(output ? [renderEvidence(output, "Output of the last failure")] : []));
}
