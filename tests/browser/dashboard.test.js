// The dashboard on the fake cluster: the fleet's status, and the actions on it.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import { accessibilityViolations, groupRow, launchBrowser, run, text, until, visit } from "./helpers.js";

const FLEET = `
fleet: ledger
cluster: fake
config: {engine: none, healthy_after: 100ms}
groups:
  ingest: {target: 3, image: worker}
  train: {target: 5, image: worker}
simulation: {start: 100ms, stop: 50ms}
`;

let browser;
let fleet;
before(async () => {
  browser = await launchBrowser();
  fleet = await run(FLEET);
});
after(async () => {
  await fleet?.end();
  await browser?.close();
});

const atTarget = (page) => page.locator("#verdict[data-status=well]").waitFor();
const executors = (page) => page.locator("#executors-title").textContent();

// Resets the targets, which an earlier test may have changed, and waits until the fleet has converged.
async function settled(page, ingest = 3, train = 5) {
  await fleet.api("/v1/groups/ingest", "PUT", { target: ingest });
  await fleet.api("/v1/groups/train", "PUT", { target: train });
  await until("all executors are shown", async () => (await executors(page)) === `${ingest + train} executors`);
  await atTarget(page);
}

test("shows whether the fleet is at its target", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  assert.equal(await text(page, "#verdict-headline"), "At target.");
  assert.equal(await text(page, "#verdict-text"), "8 of 8 executors are ready.");
  assert.match(await page.title(), /^✓ ledger/);
  assert.match(await groupRow(page, "train").locator(".count").textContent(), /^5 of 5/);
  assert.deepEqual(errors, []);
  await close();
});

test("scales a group, and keeps the typed target until it is submitted", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const target = page.getByLabel("Target of ingest");
  await target.fill("7");
  // Wait for a poll, which must not overwrite the input.
  const seen = await text(page, "#facts");
  await until("the uptime advances", async () => (await text(page, "#facts")) !== seen);
  assert.equal(await target.inputValue(), "7");
  await target.press("Enter");
  await page.locator("#toast", { hasText: "The target of ingest changes from 3 to 7." }).waitFor();
  await until("7 of ingest", async () => /^7 of 7/.test(await groupRow(page, "ingest").locator(".count").textContent()));
  assert.equal((await fleet.api("/v1/fleet")).groups.ingest.desired, 7);
  assert.deepEqual(errors, []);
  await close();
});

test("starts a rollout after confirmation", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const old = (await fleet.api("/v1/executors")).executors.filter((one) => one.group === "ingest").map((one) => one.id);
  await page.getByRole("button", { name: "Roll ingest" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Roll ingest" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Roll" }).click();
  await until("all are new", async () => {
    const { executors } = await fleet.api("/v1/executors");
    return !executors.some((one) => old.includes(one.id));
  });
  await settled(page);
  assert.deepEqual(errors, []);
  await close();
});

test("suspends and unsuspends the fleet", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  await page.getByRole("button", { name: "Suspend", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Suspend", exact: true }).click();
  await page.locator("#verdict-headline", { hasText: "Suspended." }).waitFor();
  await until("all executors are gone", async () => (await executors(page)) === "0 executors");
  await page.getByRole("button", { name: "Unsuspend" }).click();
  await settled(page);
  assert.deepEqual(errors, []);
  await close();
});

test("shows an executor's history and kills it with the keyboard alone", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const grid = page.getByRole("listbox", { name: "Executors" });
  await grid.focus();
  await grid.press("End");
  const option = page.locator(`#${await grid.getAttribute("aria-activedescendant")}`);
  const id = /^[\d-]+/.exec(await option.textContent())[0];
  await grid.press("Enter");
  await page.getByRole("heading", { name: `Executor ${id}` }).waitFor();
  await page.locator("#detail .history li", { hasText: `create ${id}` }).waitFor();
  await page.getByRole("button", { name: "Kill" }).press("Enter");
  await page.getByRole("dialog").getByRole("button", { name: "Kill" }).press("Enter");
  await page.locator("#detail .termination", { hasText: "killed" }).waitFor();
  await page.locator("#notices li", { hasText: `lost ${id}: killed` }).waitFor();
  await settled(page);
  await page.keyboard.press("Escape");
  await page.locator("#executor").waitFor({ state: "hidden" });
  assert.deepEqual(errors, []);
  await close();
});

test("links from an executor to the history page", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const { id } = (await fleet.api("/v1/executors")).executors[0];
  await page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();
  await page.getByRole("link", { name: "Show in history" }).click();
  await page.locator("#detail", { hasText: `executor ${id}` }).waitFor();
  await page.locator("#verdict-headline", { hasText: "At target." }).waitFor();
  const shown = await text(page, "#moment-title");
  await page.getByLabel("Selected time", { exact: true }).press("Home");
  await until("another moment is shown", async () => (await text(page, "#moment-title")) !== shown);
  await page.locator("#executor-table", { hasText: "no executors" }).waitFor();
  await page.getByRole("link", { name: "Back to the fleet" }).click();
  await atTarget(page);
  assert.deepEqual(errors, []);
  await close();
});

test("explains why the fleet is halted, and resumes it", async () => {
  const strict = await run(FLEET.replace("healthy_after: 100ms", "healthy_after: 100ms, max_failures: 1"));
  try {
    const { page, errors, close } = await visit(browser, strict.url);
    await atTarget(page);
    const ids = (await strict.api("/v1/executors")).executors.map((one) => one.id);
    const fail = (id) => strict.api(`/v1/executors/${id}/failed`, "POST", { reason: "no heartbeat" });
    const failures = async () => Object.values((await strict.api("/v1/fleet")).groups).reduce((sum, group) => sum + group.failures, 0);
    await fail(ids[0]);
    await fail(ids[1]);
    await until("the budget is exhausted", async () => (await failures()) === 2);
    // From now on, failed executors are not replaced.
    await fail(ids[2]);
    await page.locator("#verdict-headline", { hasText: "Halted." }).waitFor();
    await page.locator("#reasons", { hasText: /failure budget is exhausted.*What to do: fix the cause.*resume/ }).waitFor();
    await page.locator("#last-failure", { hasText: /unhealthy.*no heartbeat/ }).waitFor();
    await page.getByRole("button", { name: "Resume" }).click();
    await atTarget(page);
    assert.deepEqual(errors, []);
    await close();
  } finally {
    await strict.end();
  }
});

test("shows the cluster's message for blocked executors", async () => {
  const stuck = await run(FLEET.replace("simulation: {", "simulation: {pull_errors: 100, "));
  try {
    const { page, errors, close } = await visit(browser, stuck.url);
    const expected = "image `worker` can't be pulled";
    await groupRow(page, "train").locator(".why", { hasText: `5: ${expected}` }).waitFor();
    await page.locator("#reasons", { hasText: expected }).waitFor();
    await page.locator("#grid").focus();
    await page.keyboard.press("Enter");
    await page.locator("#detail dd", { hasText: expected }).waitFor();
    assert.deepEqual(errors, []);
    await close();
  } finally {
    await stuck.end();
  }
});

test("downloads the flight record", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Flight record" }).click()]);
  assert.equal(download.suggestedFilename(), "ledger.flight.jsonl");
  const record = await readFile(await download.path(), "utf8");
  assert.equal(JSON.parse(record.split("\n")[0]).fleet, "ledger");
  assert.deepEqual(errors, []);
  await close();
});

test("fits a phone screen and is accessible in both themes", async () => {
  for (const [width, scheme] of [[1280, "light"], [1280, "dark"], [360, "light"], [360, "dark"]]) {
    const { page, errors, close } = await visit(browser, fleet.url, { width, scheme });
    await settled(page);
    const { id } = (await fleet.api("/v1/executors")).executors[0];
    await page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();
    await page.locator("#detail .history li").first().waitFor();
    const wide = await page.evaluate(() => document.documentElement.scrollWidth);
    assert(wide <= width, `${wide} wide in ${width}`);
    assert.deepEqual(await accessibilityViolations(page), [], `${width} ${scheme}`);
    assert.deepEqual(errors, []);
    await close();
  }
});

test("stays responsive with 10,000 executors", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await settled(page);
  const { now } = await fleet.api("/v1/fleet");
  const many = Array.from({ length: 10_000 }, (_, n) => ({
    id: `1-${n + 1}`, group: n % 3 === 0 ? "ingest" : "train", class: n % 50 === 0 ? "pending" : "running", registered: false, counting: true, leaves_by: null,
  }));
  await page.route("**/v1/executors", (route) => route.fulfill({ json: { now, executors: many } }));
  await fleet.api("/v1/groups/ingest", "PUT", { target: 4 });
  await until("all are shown", async () => (await executors(page)) === "10,000 executors");
  const grid = page.getByRole("listbox", { name: "Executors" });
  await grid.focus();
  await grid.press("End");
  assert.match(await page.locator(`#${await grid.getAttribute("aria-activedescendant")}`).textContent(), /^1-9999 \(train\)/);
  // Each key press redraws the grid. The page's CPU time does not depend on what else the machine runs.
  const devTools = await page.context().newCDPSession(page);
  await devTools.send("Performance.enable", { timeDomain: "threadTicks" });
  const cpuSeconds = async () => (await devTools.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value;
  const before = await cpuSeconds();
  for (let n = 0; n < 20; n += 1) await grid.press("ArrowUp");
  const used = (await cpuSeconds()) - before;
  assert(used > 0 && used < 4, `${used} s`);
  await page.getByLabel("Filter executors by id").fill("1-777");
  await grid.press("Home");
  assert.match(await page.locator(`#${await grid.getAttribute("aria-activedescendant")}`).textContent(), /^1-777/);
  assert.deepEqual(errors, []);
  await close();
});
