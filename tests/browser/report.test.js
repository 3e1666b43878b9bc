// Report pages, which `report` generates from a simulator test case or a flight record: their content and interaction.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { accessibilityViolations, launchBrowser, report, text, visit } from "./helpers.js";

// A test case with two groups, a storm, and a response with an unclear outcome.
const TEST_CASE = "tests/corpus/resize-seen-before-its-unclear-answer.yaml";

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(() => browser?.close());

// Waits until pending changes have been drawn.
const settled = (page) => page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

async function press(page, selector, ...keys) {
  await page.locator(selector).focus();
  for (const key of keys) await page.keyboard.press(key);
  await settled(page);
}

// Returns the window coordinates of the first visible mark of a kind.
const positionOf = (page, kind) => page.evaluate((kind) => {
  chart.scrollIntoView({ block: "center" });
  const box = canvas.getBoundingClientRect();
  const hit = hits.find((hit) => hit.all?.some((index) => marks[index][1] === KIND[kind]) && hit.x > gutter && hit.y < size.height - 8);
  return [box.left + hit.x, box.top + hit.y];
}, kind);

const lanes = async (page) => Number(await page.locator("#chart").getAttribute("data-lanes"));

// Opens a report, and returns the page with its embedded data.
async function open(file, options) {
  const { page, errors, close } = await visit(browser, file.url, { width: 1200, height: 1000, ...options });
  return { page, data: file.data, done: async () => {
    assert.deepEqual(errors, []);
    await close();
  } };
}

async function assertShowsData(page, data) {
  assert.equal(await lanes(page), data.lanes.length);
  assert.equal(await text(page, "#title"), data.name);
  assert.equal(await text(page, "#verdict-headline"), data.source === "story" ? "OK." : `${data.status.headline.replace(/./, (letter) => letter.toUpperCase())}.`);

  // The slider responds to the keyboard and the pointer, and the tables follow it.
  await press(page, "#at", "Home");
  assert.match(await text(page, "#executor-table"), /no executors/);
  await press(page, "#at", "End");
  const gone = data.names.states.indexOf("gone");
  const present = data.lanes.filter((lane) => (lane.changes.at(-1)[1] & 15) !== gone).length;
  assert.match(await text(page, "#executor-table"), new RegExp(`Executors: ${present} present`));
  assert.equal(await page.locator("#executor-table tbody tr").count(), present);
  const last = await text(page, "#at-text");
  await press(page, "#at", "ArrowLeft");
  assert.notEqual(await text(page, "#at-text"), last);
  const box = await page.locator("#at").boundingBox();
  await page.mouse.click(box.x + box.width * 0.3, box.y + box.height / 2);
  const part = Number(await page.locator("#at").inputValue()) / data.ends;
  assert(part > 0.2 && part < 0.4, `${part}`);

  // Hovering over or clicking a mark shows its cause and its rule.
  await page.evaluate(() => setView(0, 4000));
  await settled(page);
  const [x, y] = await positionOf(page, "create");
  await page.mouse.move(x, y);
  for (const expected of ["create ", "(GROW-1)", "input: "]) await page.locator("#tip", { hasText: expected }).waitFor();
  await page.mouse.click(x, y);
  for (const expected of ["GROW-1", "the group is below its target", "Input to process", "Resulting plan"]) {
    await page.locator("#detail", { hasText: expected }).waitFor();
  }
  assert.equal(await page.locator("#executor-table tr.chosen").count(), 1);
}

test("shows a simulation run and its faults", async () => {
  const { page, data, done } = await open(report(TEST_CASE));
  await assertShowsData(page, data);
  await page.evaluate(() => setView(0, data.ends));
  await settled(page);
  await page.mouse.click(...(await positionOf(page, "fault")));
  await page.locator("#detail", { hasText: "storm: " }).filter({ hasText: "Definition in the test case" }).waitFor();
  await done();
});

test("shows the flight record of a run", async () => {
  const { page, data, done } = await open(report("flight"));
  await assertShowsData(page, data);
  assert.match(await text(page, "#facts"), /a flight record/);
  await done();
});

test("labels the axis with the time of day, like the panels", async () => {
  const file = report(TEST_CASE, (data) => (data.origin = Date.UTC(2027, 0, 5, 9, 14, 58, 300)));
  const { page, done } = await open(file, { timezoneId: "Asia/Kolkata" });
  const labels = await page.evaluate(() => {
    const drawn = [];
    context.fillText = (text) => drawn.push(text);
    setView(0, 5000);
    setTime(1234);
    drawChart();
    return drawn.filter((text) => /^\d\d:\d\d/.test(text));
  });
  assert.deepEqual(labels, ["14:44:59", "14:45:00", "14:45:01", "14:45:02", "14:45:03", "14:44:59.534"]);
  await settled(page);
  assert.equal(await text(page, "#at-text"), labels.at(-1));
  await done();
});

test("follows the system theme until the user selects one", async () => {
  const { page, done } = await open(report(TEST_CASE));
  const seen = async () => {
    await settled(page);
    return page.evaluate(() => [getComputedStyle(document.documentElement).backgroundColor, colors.panel]);
  };
  const light = await seen();
  await page.emulateMedia({ colorScheme: "dark" });
  const dark = await seen();
  assert(light.every((color, index) => color !== dark[index]), `${light} ${dark}`);
  await page.locator("#theme").click();
  assert.deepEqual([await text(page, "#theme"), await seen()], ["Theme: light", light]);
  await page.locator("#theme").click();
  assert.deepEqual(await seen(), dark);
  await done();
});

test("opens at the time of an invariant violation", async () => {
  const broken = report(TEST_CASE, (data) => {
    data.verdict = { standing: "broken", invariant: "S4", says: "S4 is broken: made up", at: 150_000 };
  });
  const { page, done } = await open(broken);
  assert.deepEqual([await text(page, "#verdict-headline"), await text(page, "#at-text")], ["Invariant violated.", "00:02:30.000"]);
  await press(page, "#at", "Home");
  await page.locator("#verdict-go").click();
  await settled(page);
  assert.equal(await text(page, "#at-text"), "00:02:30.000");
  assert.equal(await page.evaluate(() => ui.to - ui.from), 120_000);
  await done();
});

test("never interprets names as HTML", async () => {
  const markup = "</script><script>window.injected = 1</script><img src=x onerror='window.injected = 2'><b>";
  const named = report(TEST_CASE, (data) => {
    data.name = data.fleet = data.verdict.says = markup;
    for (const group of data.groups) group.name = markup;
    for (const lane of data.lanes) lane.id = markup;
    for (const mark of data.marks) mark[5] = markup;
    for (const request of data.requests) request[0] = markup;
  });
  const { page } = await open(named);
  assert.equal(await text(page, "#title"), markup);
  await page.evaluate(() => {
    selectLane(0);
    selectMarks([marks.findIndex((mark) => mark[2] !== null)]);
    setTime(data.ends);
  });
  for (const selector of ["#executor-table", "#near", "#detail"]) await page.locator(selector, { hasText: markup }).waitFor();
  assert.equal(await page.locator("img, b").count(), 0);
  // Even if markup were injected, the content security policy would keep it from running.
  await page.evaluate(() => document.body.insertAdjacentHTML("beforeend", '<img src="data:," onerror="window.injected = 3">'));
  await settled(page);
  assert.equal(await page.evaluate(() => window.injected), undefined);
});

test("filters by group, executor and kind of mark", async () => {
  const { page, data, done } = await open(report(TEST_CASE));
  const first = page.locator("#groups input").first();
  await first.click();
  await settled(page);
  const ofOther = data.lanes.filter((lane) => lane.group === 1).length;
  assert(ofOther < data.lanes.length);
  assert.equal(await lanes(page), ofOther);
  assert.equal(await page.locator("#group-table tbody tr").count(), 1);
  await first.click();
  const { id } = data.lanes[0];
  await page.locator("#search").fill(id);
  await settled(page);
  assert.equal(await lanes(page), data.lanes.filter((lane) => lane.id.includes(id)).length);
  const faults = page.locator("#near .hidden", { hasText: "fault: " });
  assert.notEqual(await faults.count(), 0);
  await page.locator("#kinds input").first().click();
  await settled(page);
  assert.equal(await faults.count(), 0);
  await done();
});

test("zooms, pans and selects with keyboard and mouse", async () => {
  const { page, data, done } = await open(report(TEST_CASE));
  const view = () => page.evaluate(() => [ui.from, ui.to]);
  const whole = await view();
  await press(page, "#chart", "+");
  const near = await view();
  assert(near[1] - near[0] < (whole[1] - whole[0]) * 0.6, `${near}`);
  await page.locator("#earlier").click();
  await settled(page);
  const earlier = await view();
  assert(earlier[0] < near[0], `${earlier}`);
  // Dragging to the left pans to later times.
  await page.locator("#chart").evaluate((chart) => chart.scrollIntoView({ block: "center" }));
  const box = await page.locator("#canvas").boundingBox();
  const [x, y] = [box.x + box.width * 0.6, box.y + box.height * 0.9];
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x - 150, y, { steps: 4 });
  await page.mouse.up();
  await settled(page);
  assert((await view())[0] > earlier[0]);
  await press(page, "#chart", "0");
  assert.deepEqual(await view(), whole);
  await press(page, "#chart", "ArrowDown");
  assert((await text(page, "#detail")).startsWith(`executor ${data.lanes[0].id}`));
  await press(page, "#chart", "Home", "n");
  assert.match(await text(page, "#detail"), /Input to process/);
  await done();
});

test("fits a phone screen and is accessible", async () => {
  const { page, done } = await open(report(TEST_CASE), { width: 390, scheme: "dark" });
  assert(await page.evaluate(() => document.documentElement.scrollWidth) <= 390);
  await page.evaluate(() => {
    selectMarks([0]);
    document.getElementById("keys").open = true;
  });
  await settled(page);
  assert.deepEqual(await accessibilityViolations(page), []);
  assert.equal(await page.locator("#at").getAttribute("aria-valuetext"), await text(page, "#at-text"));
  await done();
});

test("shows the last of many executors", async () => {
  const pluralize = report(TEST_CASE, (data) => {
    data.lanes = Array.from({ length: 400 }, (_, n) => ({ ...data.lanes[n % data.lanes.length], id: `1-${n + 1}` }));
  });
  const { page, done } = await open(pluralize);
  assert.equal(await lanes(page), 400);
  await page.locator("#chart").evaluate((chart) => (chart.scrollTop = 1e9));
  await settled(page);
  const seen = await page.evaluate(() => {
    const last = rows.scrolling.at(-1);
    return last.top + last.height + rows.pinnedHeight - chart.scrollTop <= size.height;
  });
  assert(seen);
  await done();
});
