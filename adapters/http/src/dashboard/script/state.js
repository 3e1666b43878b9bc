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
  // The verdict that the controller sent when it stopped; null while it runs, and if it was killed.
  finalVerdict: null,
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

// Formats the time remaining until `time`, such as "in 5 s".
const formatTimeUntil = (time) => (time > clockNow() ? `in ${formatDuration(Math.ceil((time - clockNow()) / 1000) * 1000)}` : "now");

const sumOf = (fleet, field) => Object.values(fleet.groups).reduce((sum, group) => sum + group[field], 0);

// Returns the name and description of a cause, given as text such as `app_failed(exit_code: 1)` or in its JSON form.
function causeOf(cause) {
  if (typeof cause !== "string") {
    const [[name, fields]] = Object.entries(cause);
    const detail = Object.values(fields)[0];
    return { name, says: detail === null ? name : `${name}, ${name === "app_failed" ? `exit code ${detail}` : detail}` };
  }
  return { name: /^\w+/.exec(cause)?.[0] ?? cause, says: cause };
}
