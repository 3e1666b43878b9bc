// The executor grid: one cell per executor, on a canvas that covers only the visible area. An executor keeps its slot until it is
// gone, and its replacement takes that slot, so the other cells do not move.

const grid = byId("grid");
const gridCanvas = byId("grid-canvas");
const HEADER_HEIGHT = 20;

// The executors of each group by slot; null marks a free slot.
const slotsByGroup = new Map();
const executorsById = new Map();
const hiddenClasses = new Set();
let sprites = new Map();
// The current layout: group headers and rows of cells, from top to bottom.
let layout = { cell: 20, columns: 1, parts: [], order: [], height: 0 };
let active = null;
let selectedId = null;

const parseId = (id) => id.split("-").map(Number);
const compareByAge = (a, b) => {
  const [x, y] = [parseId(a.id), parseId(b.id)];
  return x[0] - y[0] || x[1] - y[1];
};
// Converts an executor to the state that `drawBar` takes.
const stateOf = (executor) => ({
  name: executor.class,
  isReady: executor.registered || !latest.engine,
  rule: executor.leaves_by,
});

function updateExecutors(all) {
  // Without an engine, no executor registers, and every running executor counts as ready.
  latest.engine = all.some((executor) => executor.registered) || sumOf(latest.fleet, "ready") === 0;
  executorsById.clear();
  for (const executor of all) executorsById.set(executor.id, executor);
  const addedByGroup = new Map();
  const placed = new Set();
  for (const [group, slots] of slotsByGroup) {
    slots.forEach((old, index) => {
      const executor = old && executorsById.get(old.id);
      slots[index] = executor?.group === group ? executor : null;
      if (slots[index]) placed.add(executor.id);
    });
  }
  for (const executor of all) {
    if (placed.has(executor.id)) continue;
    if (!addedByGroup.has(executor.group)) addedByGroup.set(executor.group, []);
    addedByGroup.get(executor.group).push(executor);
  }
  for (const [group, added] of addedByGroup) {
    const slots = slotsByGroup.get(group) ?? [];
    slotsByGroup.set(group, slots);
    added.sort(compareByAge);
    let index = 0;
    for (const executor of added) {
      while (slots[index]) index += 1;
      slots[index] = executor;
    }
  }
  for (const [group, slots] of slotsByGroup) {
    while (slots.length > 0 && !slots[slots.length - 1]) slots.pop();
    const found = slots.filter((executor) => executor);
    if (found.length === 0) slotsByGroup.delete(group);
    // Compact the slots after a group has shrunk considerably.
    else if (found.length < slots.length * 0.7) slotsByGroup.set(group, found);
  }
  showClasses(all);
  layOutGrid();
}

function showClasses(all) {
  const counts = Object.fromEntries(CLASSES.map((name) => [name, 0]));
  for (const executor of all) counts[executor.class] += 1;
  const list = byId("classes");
  if (list.children.length === 1) {
    for (const name of CLASSES) {
      const input = createElement("input", { type: "checkbox", checked: true, autocomplete: "off" });
      input.addEventListener("change", () => {
        if (input.checked) hiddenClasses.delete(name);
        else hiddenClasses.add(name);
        layOutGrid();
      });
      list.append(createElement("label", { "data-class": name }, input, createElement("span", { class: "swatch" }), `${name} `, createElement("output", {})));
    }
    paintSwatches();
  }
  for (const label of list.querySelectorAll("label")) {
    const name = label.dataset.class;
    label.querySelector("output").textContent = counts[name].toLocaleString("en");
    label.hidden = counts[name] === 0 && !hiddenClasses.has(name);
  }
  byId("executors-title").textContent = pluralize(all.length, "executor");
}

const stateSwatch = (state) => swatch(22, 12, (context) => drawBar(context, 1, 21, 1, 10, state));

function paintSwatches() {
  for (const label of byId("classes").querySelectorAll("label")) {
    label.querySelector(".swatch").replaceChildren(stateSwatch({ name: label.dataset.class, isReady: true, rule: null }));
  }
}

function layOutGrid() {
  const search = byId("search").value.trim();
  const filters = search !== "" || hiddenClasses.size > 0;
  const matchesFilters = (executor) =>
    executor !== null && !hiddenClasses.has(executor.class) && matchesSearch(search, executor.id, executor.group);
  const groups = [...slotsByGroup].sort(([a], [b]) => (a < b ? -1 : 1)).map(([group, slots]) => [group, filters ? slots.filter(matchesFilters) : slots]);
  const total = groups.reduce((sum, [, slots]) => sum + slots.length, 0);
  const cell = total <= 120 ? 26 : total <= 800 ? 18 : total <= 4000 ? 13 : 10;
  const columns = Math.max(Math.floor((grid.clientWidth - 12) / cell), 1);
  const parts = [];
  const order = [];
  let top = 4;
  for (const [group, slots] of groups) {
    if (slots.length === 0) continue;
    parts.push({ top, height: HEADER_HEIGHT, group, count: slots.filter((executor) => executor).length });
    top += HEADER_HEIGHT;
    for (let from = 0; from < slots.length; from += columns) {
      const row = slots.slice(from, from + columns);
      parts.push({ top, height: cell, row });
      row.forEach((executor, column) => executor && order.push({ id: executor.id, part: parts.length - 1, column }));
      top += cell;
    }
    top += 6;
  }
  layout = { cell, columns, parts, order, height: top, total, filters };
  byId("grid-keys").hidden = total === 0;
  byId("grid-tall").style.height = `${Math.max(top, 44)}px`;
  if (active !== null && !executorsById.has(active)) activate(null);
  drawGrid();
}

// Returns the cached image for a state. Drawing each of thousands of cells from scratch would be slow.
function spriteOf(state, size) {
  const key = `${state.name} ${state.isReady} ${state.rule !== null} ${size}`;
  if (!sprites.has(key)) sprites.set(key, swatch(size, size, (context) => drawBar(context, 0, size, 0, size, state)));
  return sprites.get(key);
}

function drawGrid() {
  const width = grid.clientWidth;
  const height = grid.clientHeight;
  const scale = window.devicePixelRatio || 1;
  gridCanvas.width = Math.round(width * scale);
  gridCanvas.height = Math.round(height * scale);
  gridCanvas.style.width = `${width}px`;
  gridCanvas.style.height = `${height}px`;
  const context = gridCanvas.getContext("2d");
  context.setTransform(scale, 0, 0, scale, 0, 0);
  const { cell, parts } = layout;
  const size = cell - (cell > 12 ? 3 : 2);
  context.textBaseline = "middle";
  const ring = (x, y, color) => {
    context.strokeStyle = color;
    context.lineWidth = 2;
    context.strokeRect(x - 1, y - 1, size + 2, size + 2);
  };
  for (let n = Math.max(lastPartAt(grid.scrollTop), 0); n < parts.length; n += 1) {
    const part = parts[n];
    const y = part.top - grid.scrollTop;
    if (y > height) break;
    if (!part.row) {
      context.fillStyle = colors.ink;
      context.font = "bold 12px system-ui, sans-serif";
      context.fillText(part.group, 6, y + HEADER_HEIGHT / 2);
      const after = context.measureText(part.group).width + 12;
      context.fillStyle = colors.soft;
      context.font = "12px system-ui, sans-serif";
      context.fillText(part.count.toLocaleString("en"), after, y + HEADER_HEIGHT / 2);
      continue;
    }
    part.row.forEach((executor, column) => {
      const x = 6 + column * cell;
      if (!executor) {
        context.fillStyle = colors.faint;
        context.fillRect(x, y, size, size);
        return;
      }
      if (executor.class === "running" && !executor.leaves_by && (executor.registered || !latest.engine)) {
        // Fast path for the most common state.
        context.fillStyle = colors.running;
        context.fillRect(x, y, size, size);
      } else context.drawImage(spriteOf(stateOf(executor), size), x, y, size, size);
      if (executor.id === selectedId) ring(x, y, colors.accent);
      if (executor.id === active && document.activeElement === grid) ring(x, y, colors.ink);
    });
  }
  if (parts.length === 0 && latest.fleet !== null) {
    context.fillStyle = colors.soft;
    context.font = "italic 14px system-ui, sans-serif";
    context.fillText(layout.filters ? "No executors match the filters." : "No executors.", 8, 22);
  }
}

const lastPartAt = (y) => lastAt(layout.parts, y, (part) => part.top);

function executorAt(x, y) {
  const part = layout.parts[lastPartAt(y + grid.scrollTop)];
  if (!part?.row || y + grid.scrollTop > part.top + part.height) return null;
  return part.row[Math.floor((x - 6) / layout.cell)] ?? null;
}

function describeExecutor(executor) {
  const parts = [`${executor.id} (${executor.group}): ${executor.class}`];
  if (executor.registered) parts.push("registered");
  if (executor.leaves_by) parts.push(`marked for removal by ${executor.leaves_by}: ${RULES[executor.leaves_by] ?? ""}`);
  return parts.join(", ");
}

// Moves the keyboard cursor to an executor and exposes that executor to screen readers.
function activate(id) {
  active = id;
  const index = layout.order.findIndex((entry) => entry.id === id);
  const attributes = { role: "option", class: "hidden", "aria-selected": String(index >= 0 && id === selectedId) };
  const option = index < 0
    ? createElement("div", attributes, "none")
    : createElement("div", { ...attributes, id: `executor-${id}`, "aria-posinset": index + 1, "aria-setsize": layout.order.length }, describeExecutor(executorsById.get(id)));
  grid.querySelector("[role=option]").replaceWith(option);
  if (index < 0) {
    grid.removeAttribute("aria-activedescendant");
    return;
  }
  grid.setAttribute("aria-activedescendant", option.id);
  const part = layout.parts[layout.order[index].part];
  if (part.top < grid.scrollTop + HEADER_HEIGHT) grid.scrollTop = part.top - HEADER_HEIGHT;
  else if (part.top + part.height > grid.scrollTop + grid.clientHeight) grid.scrollTop = part.top + part.height - grid.clientHeight + 4;
}

// Returns the nearest cell in the next non-empty row above (`by` = -1) or below (`by` = 1).
function nextRow(from, by) {
  const { order, parts } = layout;
  const { part, column } = order[from];
  for (let n = part + by; n >= 0 && n < parts.length; n += by) {
    const found = order.reduce((best, entry, candidate) =>
      (entry.part === n && (best < 0 || Math.abs(entry.column - column) < Math.abs(order[best].column - column)) ? candidate : best), -1);
    if (found >= 0) return found;
  }
  return from;
}

function bindGridEvents() {
  const page = () => Math.max(Math.floor(grid.clientHeight / layout.cell) - 1, 1);
  const repeat = (from, by, times) => {
    let index = from;
    for (let n = 0; n < times; n += 1) index = nextRow(index, by);
    return index;
  };
  const keys = {
    ArrowLeft: (current) => current - 1,
    ArrowRight: (current) => current + 1,
    ArrowUp: (current) => nextRow(current, -1),
    ArrowDown: (current) => nextRow(current, 1),
    PageUp: (current) => repeat(current, -1, page()),
    PageDown: (current) => repeat(current, 1, page()),
    Home: () => 0,
    End: () => layout.order.length - 1,
  };
  grid.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || layout.order.length === 0) return;
    const current = layout.order.findIndex((entry) => entry.id === active);
    if (event.key === "Enter" || event.key === " ") {
      event.preventDefault();
      if (current >= 0) openExecutor(active);
    } else if (keys[event.key]) {
      event.preventDefault();
      const next = current < 0 ? 0 : keys[event.key](current);
      activate(layout.order[Math.min(Math.max(next, 0), layout.order.length - 1)].id);
      drawGrid();
    }
  });
  grid.addEventListener("focus", () => {
    if (active === null && layout.order.length > 0) activate(selectedId ?? layout.order[0].id);
    drawGrid();
  });
  grid.addEventListener("blur", drawGrid);
  grid.addEventListener("scroll", drawGrid);
  gridCanvas.addEventListener("pointermove", (event) => {
    const executor = executorAt(event.offsetX, event.offsetY);
    gridCanvas.classList.toggle("points", executor !== null);
    showTip(event, executor && describeExecutor(executor));
  });
  gridCanvas.addEventListener("pointerleave", hideTip);
  gridCanvas.addEventListener("click", (event) => {
    const executor = executorAt(event.offsetX, event.offsetY);
    if (!executor) return;
    activate(executor.id);
    openExecutor(executor.id);
  });
  byId("search").addEventListener("input", layOutGrid);
  new ResizeObserver(layOutGrid).observe(grid);
}
