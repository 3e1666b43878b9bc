// Streams the log of the selected executor. The log is always rendered as plain text.

// Limits for long logs: the lines to request, and the characters to keep.
const LOG_LINES = 500;
const LOG_LENGTH = 300000;
// ANSI color escape sequences, which are stripped.
const ANSI_COLORS = /\x1b\[[\d;]*m/g;

// Delay before reopening a stream that ended while the executor may still write.
const LOG_RETRY_DELAY = 5000;
const TERMINAL_STATES = ["gone", "failed", "succeeded"];

// The current log stream: its executor, the text so far, and when it ended.
let logStream = null;

// Starts or stops streaming to match the selected executor and the tab's visibility.
function followLog() {
  const id = selectedId !== null && details?.id === selectedId && !details.refused && !document.hidden ? selectedId : null;
  if (logStream !== null && logStream.id !== id) {
    logStream.stop.abort();
    logStream = null;
  }
  if (id !== null && (logStream === null || mayHaveMore(logStream))) readLog(id, details.class);
}

// A stream can end early, because the connection was lost or because the server returned only the existing lines.
function mayHaveMore({ text, executorClass, endedAt }) {
  if (endedAt === null) return false;
  // An empty log may have content once the executor's state has changed.
  if (text === "" && executorClass !== details.class) return true;
  return !TERMINAL_STATES.includes(details.class) && performance.now() - endedAt > LOG_RETRY_DELAY;
}

// Streams the log. The previous text stays visible until new text arrives.
async function readLog(id, executorClass) {
  const stream = { id, executorClass, text: logStream?.text ?? "", endedAt: null, stop: new AbortController() };
  const isFirst = logStream === null;
  logStream = stream;
  if (isFirst) showLog("");
  let text = "";
  let note = "";
  try {
    const response = await request(`/v1/executors/${id}/log?follow=true&tail=${LOG_LINES}`, { signal: stream.stop.signal });
    note = response.headers.get("Evenkeel-Note") ?? "";
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      if (logStream !== stream) return;
      stream.text = text = truncateLog(text + chunk.value.replace(ANSI_COLORS, ""));
      showLog(note);
    }
  } catch (error) {
    note = error instanceof ApiError ? error.message : "the connection was lost";
    // The executor's details may still contain its last log lines.
    if (logStream === stream && error instanceof ApiError) stream.text = details?.log ?? stream.text;
  }
  if (logStream !== stream) return;
  stream.endedAt = performance.now();
  showLog(note || (stream.text === "" ? "the log is empty" : ""));
}

// Drops the start of an overlong log, at a line boundary if there is one.
function truncateLog(text) {
  if (text.length <= LOG_LENGTH) return text;
  const from = text.length - LOG_LENGTH / 2;
  const line = text.indexOf("\n", from) + 1;
  return text.slice(line > 0 && line < text.length ? line : from);
}

function showLog(note) {
  const { id, text } = logStream;
  const lines = byId("log-lines");
  const atEnd = lines.scrollTop + lines.clientHeight >= lines.scrollHeight - 4;
  byId("log").hidden = text === "" && note === "";
  byId("log-note").textContent = note === "" ? "" : `${capitalize(note)}.`;
  lines.hidden = text === "";
  lines.setAttribute("aria-label", `Log of ${id}`);
  setLogText(lines, text);
  const selection = getSelection();
  if (atEnd && (selection.isCollapsed || !lines.contains(selection.anchorNode))) lines.scrollTop = lines.scrollHeight;
}

// Changes only the start and the end of the text if the rest stays, so that a selection in it stays too.
function setLogText(element, text) {
  const node = element.firstChild ?? element.appendChild(document.createTextNode(""));
  const dropped = text.startsWith(node.data) ? 0 : node.data.indexOf(text.slice(0, 200));
  if (dropped >= 0 && text.startsWith(node.data.slice(dropped))) {
    node.deleteData(0, dropped);
    node.appendData(text.slice(node.length));
  } else node.data = text;
}
