// The detail panel of one executor: its state, history and termination, and the actions on it.

// The latest API response about the selected executor.
let details = null;

function openExecutor(id) {
  selectedId = id;
  drawGrid();
  byId("executor").hidden = false;
  if (details?.id !== id) {
    details = null;
    byId("executor-title").textContent = `Executor ${id}`;
    showPlaceholder(createElement("p", { class: "empty" }, "Loading…"));
    followLog();
  }
  byId("executor").focus({ preventScroll: true });
  // On a narrow screen, the panel is below the executors instead of beside them.
  if (getComputedStyle(byId("side")).position === "sticky") byId("side").scrollTop = 0;
  else byId("executor").scrollIntoView();
  refreshExecutor();
}

const executorButton = (id) => createElement("button", { type: "button", class: "plain", "data-key": id, click: () => openExecutor(id) }, id);

// Replaces the panel's content with a single message.
function showPlaceholder(content) {
  replaceContent(byId("now"), content);
  byId("log").hidden = true;
  byId("history").replaceChildren();
}

function closeExecutor() {
  const hadFocus = byId("executor").contains(document.activeElement);
  selectedId = null;
  details = null;
  byId("executor").hidden = true;
  followLog();
  drawGrid();
  if (hadFocus) grid.focus();
}

// Each request makes the API replay the latest inputs and read the executor's log. The panel therefore refreshes on every poll
// only for ACTIVE_PERIOD after the executor changed, and every IDLE_REFRESH_INTERVAL otherwise.
const ACTIVE_PERIOD = 2500;
const IDLE_REFRESH_INTERVAL = 5000;
let lastFingerprint = "";
let changedAt = 0;
let detailsFetchedAt = 0;
let detailsFetchDuration = 0;
let fetchingId = null;
let shownContent = "";

function areDetailsStale(id) {
  const now = performance.now();
  const newest = notices.findLast(({ notice }) => notice.executor === id)?.notice.at;
  const fingerprint = JSON.stringify([id, executorsById.get(id), newest]);
  if (fingerprint !== lastFingerprint) changedAt = now;
  lastFingerprint = fingerprint;
  return now - detailsFetchedAt > Math.max(now - changedAt < ACTIVE_PERIOD ? 0 : IDLE_REFRESH_INTERVAL, detailsFetchDuration * 4);
}

async function refreshExecutor() {
  const id = selectedId;
  if (id === null || fetchingId === id || (details !== null && !areDetailsStale(id))) return;
  fetchingId = id;
  const began = performance.now();
  let fetched = null;
  try {
    fetched = await fetchBody(`/v1/executors/${id}`, longTimeout());
  } catch (error) {
    if (error instanceof ApiError || latest.finalVerdict !== null) fetched = detailsFromNotice(id) ?? { id, refused: error instanceof ApiError ? error.message : "the controller has stopped" };
  }
  detailsFetchedAt = performance.now();
  detailsFetchDuration = detailsFetchedAt - began;
  if (fetchingId === id) fetchingId = null;
  if (fetched === null || id !== selectedId) return;
  // The panel also shows fields from the list of executors, which is fetched separately.
  const { leaves_by, hired_by } = executorsById.get(id) ?? {};
  const content = JSON.stringify([{ ...fetched, now: 0 }, leaves_by, hired_by]);
  if (details !== null && content === shownContent) return;
  details = fetched;
  shownContent = content;
  showExecutor();
}

// Fallback for an executor that is no longer in the flight record: builds the details from its `lost` notice, if there is one.
function detailsFromNotice(id) {
  const lost = notices.findLast(({ notice }) => notice.notice === "lost" && notice.executor === id)?.notice;
  if (!lost) return null;
  const evidence = lost.evidence.message ?? lost.evidence.reason;
  return { id, class: "gone", life: [], end: { at: lost.at, cause: causeOf(lost.cause).says, failure: lost.failure, cut: lost.cut, evidence } };
}

const pair = (term, ...value) => [createElement("dt", {}, term), createElement("dd", {}, ...value)];
const ruleTag = (rule) => (rule ? createElement("span", { class: "rule", title: RULES[rule] }, rule) : null);

function showExecutor() {
  if (details.refused) {
    showPlaceholder(createElement("p", {}, `${capitalize(details.refused)}.`));
    return;
  }
  replaceContent(byId("now"), ...(details.end ? [renderTermination(details.end)] : []), renderFacts(details), renderActions(details));
  replaceContent(byId("history"), ...renderHistory(details));
  followLog();
}

function renderTermination({ at, cause, failure, cut, evidence }) {
  const { name, says } = causeOf(cause);
  const [meaning, todo] = CAUSES[name] ?? ["", ""];
  return createElement("div", { class: "termination", "data-failure": String(failure) },
    createElement("p", {}, createElement("strong", {}, says), failure ? ", a failure" : "", " at ", renderWallTime(at)),
    createElement("p", {}, `${toSentence(meaning)} `, todo ? createElement("span", { class: "todo" }, `What to do: ${todo}.`) : null),
    ...renderCut(cut),
    evidence ? renderEvidence(evidence) : null);
}

function renderFacts({ id, group, node, registered, waits, class: name }) {
  const removalRule = executorsById.get(id)?.leaves_by ?? null;
  const user = executorsById.get(id)?.hired_by;
  const state = name === "gone" ? name
    : createElement("span", { class: "state" }, stateSwatch(stateOf({ class: name, registered, leaves_by: removalRule })), name, registered ? ", registered" : "");
  return createElement("dl", {},
    ...pair("state", state),
    ...(removalRule ? pair("removal rule", ruleTag(removalRule), ` ${RULES[removalRule] ?? ""}`) : []),
    ...(group ? pair("group", group) : []),
    ...(user ? pair("hired by", user) : []),
    ...(node ? pair("node", node) : []),
    ...(waits ? pair("waiting for", waits) : []));
}

function renderActions({ id, end, class: name }) {
  const buttons = name === "gone" || end ? [] : [
    createElement("button", { type: "button", "data-key": "release", title: "Remove this executor, after a drain if it has an engine", click: release }, "Release"),
    createElement("button", { type: "button", "data-key": "kill", title: "Remove this executor without a drain", click: kill }, "Kill"),
  ];
  return createElement("p", { class: "choice" }, ...buttons, createElement("a", { class: "button", "data-key": "past", href: `/past#executor=${id}` }, "Show in history"));
}

// Renders the executor's history: a bar with the time spent in each state, and the list of events.
function renderHistory({ life: events, now }) {
  if (events.length === 0) return [createElement("p", { class: "empty" }, "This executor's history is no longer in the in-memory flight record.")];
  const gone = events.find(({ says }) => says === "gone");
  const transitions = events.filter(({ says }) => CLASSES.includes(says));
  const items = events.map(({ at, says, rule }) => createElement("li", {}, renderWallTime(at), createElement("span", {}, says, " ", ruleTag(rule))));
  return [
    createElement("h3", {}, gone && transitions.length > 0 ? `History: ${formatDuration(gone.at - transitions[0].at)}` : "History"),
    transitions.length > 0 ? renderStateBar(transitions, gone?.at ?? now) : null,
    createElement("ol", { class: "history" }, ...items),
  ].filter((part) => part);
}

function renderStateBar(transitions, ends) {
  const from = transitions[0].at;
  const until = (n) => transitions[n + 1]?.at ?? ends;
  const label = transitions.map(({ at, says }, n) => `${says} for ${formatDuration(until(n) - at)}`).join(", ");
  const line = createElement("canvas", { class: "state-bar", role: "img", "aria-label": label, title: label });
  // The canvas has a width only after it has been added to the page.
  requestAnimationFrame(() => {
    const scale = window.devicePixelRatio || 1;
    const width = line.clientWidth;
    line.width = Math.round(width * scale);
    line.height = Math.round(14 * scale);
    const context = line.getContext("2d");
    context.scale(scale, scale);
    const xOf = (time) => ((time - from) / Math.max(ends - from, 1)) * width;
    transitions.forEach(({ at, says }, n) => drawBar(context, xOf(at), xOf(until(n)), 0, 14, { name: says, isReady: true, rule: null }));
  });
  return line;
}

// Removes the selected executor after a confirmation. `verb` is Release or Kill.
async function removeExecutor(verb, consequence) {
  const { id, group } = details;
  await tryRefreshFleet();
  if (!(await confirmAction(`${verb} ${id}?`, `${consequence} Its group's target does not change.${warningAbout(group)}`, verb))) return;
  await sendAction(`/v1/executors/${id}/${verb.toLowerCase()}`, "POST");
}

const release = () => removeExecutor("Release", "The executor will be removed.");
const kill = () => removeExecutor("Kill", "The executor will be removed, even if it has work in progress.");
