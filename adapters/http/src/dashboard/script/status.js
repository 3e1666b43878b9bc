// The status banner: the fleet's verdict, and the buttons that apply to it.

// Returns a list item for each pool whose users are waiting.
function poolQueueItems({ pool }) {
  return Object.entries(pool?.groups ?? {}).filter(([, { queued }]) => queued > 0).map(([name, { queued, longest_wait_ms: wait }]) =>
    createElement("li", {}, `Users have waited up to ${formatDuration(wait)} for ${pluralize(queued, "executor")} of ${name}.`));
}

function showHeader() {
  const { fleet, finalVerdict } = latest;
  const hasStopped = finalVerdict !== null;
  const verdict = finalVerdict ?? fleet.verdict;
  const banner = bannerOf(verdict);
  document.title = `${banner.sign} ${fleet.fleet} · Evenkeel`;
  byId("title").textContent = fleet.fleet;
  byId("facts").textContent = hasStopped ? "controller stopped" : `controller up for ${formatDuration(clockNow())}`;
  showBanner(banner);
  update(byId("reasons"), ...conditionItems(verdict, formatTimeUntil), ...(hasStopped ? [] : poolQueueItems(fleet)));
  // A failure without a time is from an earlier controller, whose executors this one has no details of.
  showLastFailure(verdict.last_failure, (id) => (verdict.last_failure.at === null ? id : executorButton(id)));
  const isEnding = hasStopped || verdict.shutdown !== null;
  byId("resume").hidden = isEnding || !(verdict.halted || verdict.conditions.some(({ reason }) => reason === "backing_off"));
  byId("unsuspend").hidden = isEnding || !verdict.suspended;
  byId("suspend").hidden = isEnding || verdict.suspended;
  for (const id of ["fleet", "past", "flight"]) byId(id).hidden = hasStopped;
  announce(verdict, banner);
}

let announced = "";
let pendingText = "";
let announceTimer = 0;

// Announces a verdict to screen readers once it has lasted two seconds. Transient states are never announced.
function announce({ state, conditions }, { headline }) {
  const text = `${headline} ${toSentence(conditions[0]?.message ?? "")}`;
  if (text === pendingText) return;
  pendingText = text;
  clearTimeout(announceTimer);
  if (TRANSIENT_STATES.includes(state) || text === announced) return;
  announceTimer = setTimeout(() => {
    announced = text;
    byId("announce").textContent = text;
  }, 2000);
}
