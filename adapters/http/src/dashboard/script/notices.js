// The list of notices, fed by an event stream that resumes where it was interrupted.

const MAX_STORED_NOTICES = 500;
const MAX_SHOWN_NOTICES = 200;
const PROBLEM_NOTICES = new Set(["refuse", "lost", "raised", "backoff", "halted", "trouble", "missed"]);
const EXPECTED_CAUSES = new Set(["completed", "released", "killed", "shrunk", "rolled"]);

let notices = [];
// The notices of earlier controllers. Their times and executor ids mean something else to the current one.
let earlierNotices = [];
// The part of an event id that identifies the controller.
let noticeEpoch = null;
let lastEventId = "0";
let noticeStream = null;

// Describes a finding, which is either an object such as `{"stuck": "1-2"}` or a plain string.
function describeFinding(finding) {
  const [name, of] = typeof finding === "string" ? [finding, null] : Object.entries(finding)[0];
  const subject = of === null ? "" : typeof of === "string" ? ` ${of}` : ` ${of.verb}`;
  return `${name}${subject}${name in FINDINGS ? `, ${FINDINGS[name][0]}` : ""}`;
}

// Formats a notice as the command line does. Returns [prefix, executor, suffix], so that the executor can be rendered as a
// button.
function formatNotice(notice) {
  const { executor } = notice;
  switch (notice.notice) {
    case "started":
      return [notice.adopted ? "adopted " : "started ", executor, ` (${notice.group})${notice.node ? ` on ${notice.node}` : ""}`];
    case "drain":
      return ["draining ", executor, `: ${RULES[notice.rule] ?? notice.why}`];
    case "refuse":
      return ["refused ", executor, ""];
    case "lost": {
      const [before, ...after] = notice.message.split(executor);
      return [before, executor, after.join(executor)];
    }
    case "raised":
    case "cleared":
      return [`${notice.notice === "raised" ? "finding" : "resolved"}: ${describeFinding(notice.finding)}`, null, ""];
    case "backoff":
      return [`group ${notice.group} is ${notice.until === null ? "no longer " : ""}backing off`, null, ""];
    case "halted":
      return ["halted: the failure budget is exhausted", null, ""];
    case "stopped":
      return [`the controller has stopped: ${notice.verdict.summary}`, null, ""];
    case "missed":
      return ["some notices before this one were missed", null, ""];
    default:
      return [`${notice.notice}${notice.trouble ? `: ${notice.trouble}` : ""}`, null, ""];
  }
}

const isExpectedLoss = ({ notice, cause, failure, cut }) => notice === "lost" && EXPECTED_CAUSES.has(causeOf(cause).name) && !failure && !cut;
const isProblem = (notice) => PROBLEM_NOTICES.has(notice.notice) && !isExpectedLoss(notice);

function noticeItem(entry) {
  if (entry.item) return entry.item;
  const { notice } = entry;
  const [before, executor, after] = formatNotice(notice);
  entry.item = createElement("li", { "data-problem": String(isProblem(notice)) },
    notice.at === undefined ? null : renderWallTime(notice.at, entry.origin),
    createElement("span", {}, before, entry.isEarlier ? executor : executor && executorButton(executor), after));
  return entry.item;
}

// Renders the notices, newest first. Existing items are left in place, so that they keep the focus.
function showNotices() {
  const onlyProblems = byId("only-problems").checked;
  const list = byId("notices");
  const shown = [...earlierNotices, ...notices].filter((entry) => !onlyProblems || isProblem(entry.notice)).slice(-MAX_SHOWN_NOTICES).reverse().map(noticeItem);
  if (shown.length === 0) {
    list.replaceChildren(createElement("li", { class: "empty" }, onlyProblems ? "No problems so far." : "No notices yet."));
    return;
  }
  const keep = new Set(shown);
  for (const item of [...list.children]) if (!keep.has(item)) item.remove();
  shown.forEach((item, index) => {
    if (list.children[index] !== item) list.insertBefore(item, list.children[index] ?? null);
  });
}

let isRenderScheduled = false;
function onNotice(notice) {
  // Store the clock origin with the notice, because a restarted controller has a new one.
  notices.push({ notice, origin: latest.origin });
  if (notices.length > MAX_STORED_NOTICES) notices = notices.slice(-MAX_STORED_NOTICES);
  if (notice.notice === "stopped") markStopped(notice.verdict);
  if (notice.notice === "missed" || notice.executor !== undefined) pollSoon();
  if (isRenderScheduled) return;
  isRenderScheduled = true;
  // Render a burst of notices only once.
  setTimeout(() => {
    isRenderScheduled = false;
    showNotices();
  }, 100);
}

// Sets aside what the page knows about the previous controller, and reads the clock of the new one.
async function onRestart() {
  const retired = notices.map(({ notice, origin }) => ({ notice, origin, isEarlier: true }));
  earlierNotices = [...earlierNotices, ...retired].slice(-MAX_SHOWN_NOTICES);
  notices = [];
  closeExecutor();
  showNotices();
  await refreshFleet({ isNewController: true });
}

// Reads server-sent events with fetch, because an EventSource cannot send the token.
async function streamNotices() {
  const stop = new AbortController();
  noticeStream = stop;
  try {
    const response = await request("/v1/notices", { headers: { Accept: "text/event-stream", "Last-Event-ID": lastEventId }, signal: stop.signal });
    const epoch = response.headers.get("Last-Event-ID")?.split("-")[0];
    if (noticeEpoch !== null && epoch !== noticeEpoch) await onRestart();
    noticeEpoch = epoch;
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let buffered = "";
    for (;;) {
      const { value, done } = await reader.read();
      if (done) break;
      const events = (buffered + value).split("\n\n");
      buffered = events.pop();
      for (const event of events) {
        const fields = Object.fromEntries(event.split("\n").map((line) => /^(\w*): ?(.*)$/.exec(line)?.slice(1) ?? ["", ""]));
        if (fields.id !== undefined) lastEventId = fields.id;
        if (fields.data !== undefined) onNotice(JSON.parse(fields.data));
      }
    }
  } catch {
    // The next poll reopens the stream.
    stop.abort();
  } finally {
    if (noticeStream === stop) noticeStream = null;
  }
}

function stopNoticeStream() {
  noticeStream?.abort();
  noticeStream = null;
}
