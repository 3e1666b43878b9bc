// Helpers for all scripts: creating elements, and formatting times and numbers.

const byId = (id) => document.getElementById(id);

// Creates an element with attributes and children. Strings become text nodes and are never parsed as HTML.
function createElement(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name === "click") element.addEventListener("click", value);
    else if (name === "class") element.className = value;
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.filter((child) => child !== null && child !== undefined).map((child) => (child instanceof Node ? child : String(child))));
  return element;
}

// Replaces an element's children, and restores the focus to the child with the same `data-key`.
function replaceContent(element, ...children) {
  const focusedKey = element.contains(document.activeElement) ? document.activeElement.dataset.key : undefined;
  element.replaceChildren(...children);
  if (focusedKey !== undefined) element.querySelector(`[data-key="${CSS.escape(focusedKey)}"]`)?.focus();
}

// Replaces an element's content only if its text changes, so that text selection and screen readers are not disturbed.
function update(element, ...children) {
  const next = document.createDocumentFragment();
  next.append(...children);
  if (next.textContent !== element.textContent) replaceContent(element, ...next.childNodes);
}

// Renders an executor's last output, or other evidence, with its lines. Long text is scrolled to its end, where the error is.
function renderEvidence(text, label = "Evidence") {
  const element = createElement("pre", { class: "evidence", tabindex: "0", role: "group", "aria-label": label, "data-key": "evidence" }, text.trimEnd());
  requestAnimationFrame(() => (element.scrollTop = element.scrollHeight));
  return element;
}

// Renders the sentence about a task that a deadline cut short, if there is one.
const renderCut = (cut) => (cut ? [createElement("p", { class: "cut" }, toSentence(cut))] : []);

// Shows a tooltip next to the pointer, or hides it if `text` is null.
function showTip(event, text) {
  const tip = byId("tip");
  tip.hidden = text === null;
  if (text === null) return;
  tip.textContent = text;
  const box = tip.getBoundingClientRect();
  const below = event.clientY + 18 + box.height < innerHeight;
  tip.style.left = `${Math.max(Math.min(event.clientX + 14, innerWidth - box.width - 8), 8)}px`;
  tip.style.top = `${below ? event.clientY + 18 : event.clientY - box.height - 12}px`;
}

function hideTip() {
  byId("tip").hidden = true;
}

// Binary search: returns the index of the last item in the sorted `list` whose key is at most `limit`, or -1.
function lastAt(list, limit, keyOf) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (keyOf(list[middle]) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

// Formats a time, such as "2 d 03:04:05.678".
function formatClock(time) {
  const days = Math.floor(time / 86400000);
  const seconds = Math.floor(time / 1000);
  const text = `${pad2(Math.floor(seconds / 3600) % 24)}:${pad2(Math.floor(seconds / 60) % 60)}:${pad2(seconds % 60)}`;
  return `${days > 0 ? `${days} d ` : ""}${text}.${String(Math.floor(time % 1000)).padStart(3, "0")}`;
}

// Formats a duration, such as "3 d 2 h", "4 min 5 s" or "300 ms".
function formatDuration(time) {
  const units = [[86400000, "d"], [3600000, "h"], [60000, "min"], [1000, "s"]];
  const largest = units.findIndex(([size]) => time >= size);
  if (largest < 0) return `${Math.round(time)} ms`;
  const [size, name] = units[largest];
  const rest = units[largest + 1];
  const parts = [`${Math.floor(time / size)} ${name}`];
  const more = rest ? Math.floor((time % size) / rest[0]) : 0;
  if (more > 0) parts.push(`${more} ${rest[1]}`);
  return parts.join(" ");
}

const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const toSentence = (text) => (text === "" ? "" : `${capitalize(text)}.`);
const pluralize = (count, singular, plural = `${singular}s`) => `${count.toLocaleString("en")} ${count === 1 ? singular : plural}`;

// Formats what follows a group's current count. A surplus is not a part of the target, so "5 of 4" would be wrong.
const formatTarget = (current, target) => (current > target ? `(target ${target.toLocaleString("en")})` : `of ${target.toLocaleString("en")}`);

const pad2 = (number) => String(number).padStart(2, "0");
const timeOfDay = (date) => `${pad2(date.getHours())}:${pad2(date.getMinutes())}:${pad2(date.getSeconds())}`;
const preciseTimeOfDay = (date) => `${timeOfDay(date)}.${String(date.getMilliseconds()).padStart(3, "0")}`;

// Returns the times of an axis's ticks. They are round times of day if `origin`, the Unix time of time 0, is known.
function tickTimes(from, to, interval, origin) {
  const shift = origin === null ? 0 : origin - new Date(origin).getTimezoneOffset() * 60000;
  const all = [];
  for (let time = Math.ceil((from + shift) / interval) * interval - shift; time <= to; time += interval) all.push(time);
  return all;
}

// Formats a tick's date as precisely as the interval between ticks requires.
function formatTick(date, interval) {
  if (interval >= 86400000) return date.toLocaleDateString("en", { month: "short", day: "numeric" });
  if (interval >= 60000) return timeOfDay(date).slice(0, 5);
  return interval >= 1000 ? timeOfDay(date) : preciseTimeOfDay(date);
}

// Returns whether any of the texts contains `search`, in any letter case.
const matchesSearch = (search, ...texts) => texts.some((text) => text?.toLowerCase().includes(search.toLowerCase()));
