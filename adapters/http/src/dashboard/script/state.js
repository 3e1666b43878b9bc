// The latest known state of the fleet, and time conversions: the API reports times on the controller's clock.

const latest = {
  fleet: null,
  // The time of the latest response, on the controller's clock and on the browser's.
  now: 0,
  receivedAt: 0,
  // The wall-clock time at which the controller's clock was zero.
  origin: null,
  // When the controller stopped responding; null while it responds.
  disconnectedSince: null,
};

const clockNow = () => latest.now + (performance.now() - latest.receivedAt);
const toWallTime = (time, origin = latest.origin) => new Date(origin + time);

// Maximum drift of the clock origin. A larger jump means that the controller restarted or the machine was suspended.
const MAX_CLOCK_DRIFT = 5000;

// Records the time of a response. Returns true if its clock differs from that of the previous response.
function syncClock(now) {
  const origin = Date.now() - now;
  const isNewIncarnation = latest.origin === null || Math.abs(origin - latest.origin) > MAX_CLOCK_DRIFT || now < latest.now;
  if (isNewIncarnation) latest.origin = origin;
  latest.now = now;
  latest.receivedAt = performance.now();
  return isNewIncarnation;
}

// Renders a time of day, with the date unless it is today. The tooltip shows the controller's clock, which flight records use.
function renderWallTime(time, origin) {
  const date = toWallTime(time, origin);
  const day = date.toDateString() === new Date().toDateString() ? "" : `${date.toLocaleDateString("en", { month: "short", day: "numeric" })} `;
  return createElement("time", { datetime: date.toISOString(), title: `${formatClock(time)} on the controller's clock` }, day + timeOfDay(date));
}

// Replaces an element's content only if its text changes, so that text selection and screen readers are not disturbed.
function update(element, ...children) {
  const next = document.createDocumentFragment();
  next.append(...children);
  if (next.textContent !== element.textContent) replaceContent(element, ...next.childNodes);
}

// Formats the time remaining until `time`; empty if less than a second remains.
function formatTimeUntil(time) {
  const remaining = time === null || time === undefined ? 0 : time - clockNow();
  return remaining >= 1000 ? formatDuration(Math.floor(remaining / 1000) * 1000) : "";
}

// Returns the name and description of a cause, given as text such as `app_failed(exit_code: 1)` or in its JSON form.
function causeOf(cause) {
  if (typeof cause !== "string") {
    const [[name, fields]] = Object.entries(cause);
    const detail = Object.values(fields)[0];
    return { name, says: detail === null ? name : `${name}, ${name === "app_failed" ? `exit code ${detail}` : detail}` };
  }
  return { name: /^\w+/.exec(cause)?.[0] ?? cause, says: cause };
}
