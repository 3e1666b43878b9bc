// Entry point of the dashboard: polls the fleet about once a second and renders its status.

const POLL_INTERVAL = 1000;
// A hidden tab keeps polling, more slowly, because its title shows the status.
const HIDDEN_POLL_INTERVAL = 5000;
// The executor list is fetched when a group has changed, and otherwise when it is this old.
const MAX_EXECUTOR_LIST_AGE = 10000;

let timer = 0;
let isPolling = false;
let shouldPollAgain = false;
// The last fetch of the executor list: the state of the groups at that time, when it finished, and how long it took.
let groupsAtLastFetch = "";
let lastFetchAt = -Infinity;
let lastFetchDuration = 0;

function pollSoon() {
  if (isPolling) shouldPollAgain = true;
  else {
    clearTimeout(timer);
    timer = setTimeout(poll, 50);
  }
}

// The latest request for the fleet's status. Requests take turns, so that an older response never follows a newer one.
let fleetRequest = Promise.resolve();

// Fetches and renders the fleet's status.
function refreshFleet({ isNewController = false } = {}) {
  fleetRequest = fleetRequest.catch(() => {}).then(async () => {
    const fleet = await fetchBody("/v1/fleet");
    if (isNewController) latest.origin = null;
    const hasNewClock = syncClock(fleet.now);
    latest.fleet = fleet;
    if (hasNewClock) {
      latest.finalVerdict = null;
      reloadHistory();
    }
    markConnected();
    addToLines(fleet);
    showHeader();
    showGroups();
    showPool();
    drawGroups();
  });
  return fleetRequest;
}

async function poll() {
  clearTimeout(timer);
  isPolling = true;
  shouldPollAgain = false;
  const began = performance.now();
  try {
    await refreshFleet();
    if (!document.hidden) {
      await pollExecutors();
      refreshExecutor();
      followLog();
      if (noticeStream === null) streamNotices();
    }
  } catch (error) {
    if (error instanceof ApiError) showApiError(error);
    else if (error instanceof NetworkError) markDisconnected();
    else throw error;
  } finally {
    isPolling = false;
    const interval = document.hidden ? HIDDEN_POLL_INTERVAL : POLL_INTERVAL;
    timer = setTimeout(poll, shouldPollAgain ? 200 : Math.max(interval - (performance.now() - began), 200));
  }
}

// Reloads the charts from the flight record. Runs on the first response, and after the controller has restarted.
async function reloadHistory() {
  lines.clear();
  lastFetchAt = -Infinity;
  showNotices();
  try {
    addHistory(await fetchBody("/v1/past", longTimeout()));
    drawGroups();
  } catch (error) {
    // Without a flight record, the charts start at the current time.
    if (!(error instanceof ApiError || error instanceof NetworkError)) throw error;
  }
}

async function pollExecutors() {
  const groups = JSON.stringify(latest.fleet.groups);
  const since = performance.now() - lastFetchAt;
  // The list of a large fleet is slow to fetch, so wait at least four times as long as the last fetch took.
  if ((groups === groupsAtLastFetch && since < MAX_EXECUTOR_LIST_AGE) || since < lastFetchDuration * 4) return;
  const began = performance.now();
  const { executors } = await fetchBody("/v1/executors");
  groupsAtLastFetch = groups;
  lastFetchAt = performance.now();
  lastFetchDuration = lastFetchAt - began;
  updateExecutors(executors);
}

function showApiError(error) {
  if (latest.finalVerdict !== null) return;
  byId("lost").hidden = false;
  byId("lost").textContent = `The controller rejected the request: ${error.message}.`;
}

function markDisconnected() {
  const banner = byId("lost");
  if (latest.disconnectedSince !== null || latest.finalVerdict !== null) return;
  latest.disconnectedSince = new Date();
  document.documentElement.dataset.lost = "true";
  document.title = `? ${latest.fleet?.fleet ?? "no response"} · Evenkeel`;
  const staleNote = latest.fleet === null ? "" : " The data below is from that time.";
  banner.textContent = `No response from the fleet's controller since ${timeOfDay(latest.disconnectedSince)}.${staleNote} Retrying every second. If the controller has crashed or was killed, restart it with the same fleet file.`;
  banner.hidden = false;
}

function clearDisconnection() {
  byId("lost").hidden = true;
  delete document.documentElement.dataset.lost;
  latest.disconnectedSince = null;
}

function markConnected() {
  if (latest.disconnectedSince !== null) {
    showToast("Reconnected to the controller.");
    // The stream stayed open in case it still delivered the final verdict, but its connection may be dead.
    stopNoticeStream();
  }
  clearDisconnection();
}

// Shows the controller's final verdict, until another controller responds.
function markStopped(verdict) {
  latest.finalVerdict = verdict;
  clearDisconnection();
  closeExecutor();
  showHeader();
}

function repaint() {
  loadColors();
  sprites = new Map();
  byId("line-legend").replaceChildren(...lineLegend());
  paintSwatches();
  drawGrid();
  drawGroups();
  if (details) showExecutor();
}

// When the focused control is removed or hidden, moves the focus to the part of the page that contained it.
function keepFocusInPlace() {
  let path = [];
  const isShown = (element) => element.isConnected && element.closest("[hidden]") === null;
  document.addEventListener("focusin", (event) => {
    if (!event.target.closest("dialog, #toast")) path = event.composedPath().filter((node) => node instanceof Element);
  });
  new MutationObserver(() => {
    const isLost = document.activeElement === document.body || !isShown(document.activeElement);
    if (!isLost || path.length === 0 || isShown(path[0])) return;
    path.find((element) => element.hasAttribute("tabindex") && isShown(element))?.focus({ preventScroll: true });
  }).observe(document.body, { subtree: true, childList: true, attributeFilter: ["hidden"] });
}

keepFocusInPlace();
bindThemeButton(byId("theme"), repaint);
bindGridEvents();
byId("span").addEventListener("change", drawGroups);
byId("only-problems").addEventListener("change", showNotices);
byId("executor-close").addEventListener("click", closeExecutor);
byId("toast-close").addEventListener("click", hideToast);
byId("flight").addEventListener("click", downloadFlightRecord);
byId("suspend").addEventListener("click", suspend);
byId("unsuspend").addEventListener("click", unsuspend);
byId("resume").addEventListener("click", resume);
document.addEventListener("keydown", (event) => {
  if (event.key === "Escape" && !byId("executor").hidden && !document.querySelector("dialog")) closeExecutor();
});
document.addEventListener("visibilitychange", () => {
  // Browsers limit the connections per server, so a hidden tab closes its streams.
  if (document.hidden) stopNoticeStream();
  else pollSoon();
  followLog();
});
window.addEventListener("resize", drawGroups);
document.addEventListener("scroll", drawGroups, { passive: true });
poll();
