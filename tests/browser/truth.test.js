// The dashboard and the history of a fleet in trouble: each color and message must follow from the fleet's status.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { accessibilityViolations, history, launchBrowser, run, text, until, visit } from "./helpers.js";

const fleetFile = (config = "") => `
fleet: ledger
cluster: fake
config: {engine: none, healthy_after: 100ms, ${config}}
groups:
  ingest: {target: 2, image: worker}
  train: {target: 20, image: worker}
simulation: {start: 100ms, stop: 50ms}
`;

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(() => browser?.close());

// Runs `body` with a converged fleet and its dashboard.
async function withFleet({ config, ...window }, body) {
  const fleet = await run(fleetFile(config));
  try {
    const { page, errors, close } = await visit(browser, fleet.url, window);
    await page.locator("#verdict[data-status=well]").waitFor();
    await body(fleet, page);
    assert.deepEqual(errors, []);
    await close();
  } finally {
    await fleet.end();
  }
}

const groupOf = async (fleet, name) => (await fleet.api("/v1/fleet")).groups[name];
const executorOf = async (fleet, group) => (await fleet.api("/v1/executors")).executors.find((one) => one.group === group && one.counting).id;
const groupRow = (page, name, status) => page.locator(`.group[data-status=${status}]`, { has: page.getByRole("heading", { name, exact: true }) });
const toast = (page, hasText) => page.locator("#toast", { hasText }).waitFor();
const openExecutor = (page, id) => page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();

// Fails an executor of ingest, and returns its id once the failure counts.
async function fail(fleet) {
  const [id, { failures }] = [await executorOf(fleet, "ingest"), await groupOf(fleet, "ingest")];
  await fleet.api(`/v1/executors/${id}/failed`, "POST", { reason: "No Heartbeat" });
  await until("the failure counts", async () => (await groupOf(fleet, "ingest")).failures > failures);
  return id;
}

// Presses a button and confirms. Returns the text of the confirmation.
async function confirm(page, button, verb) {
  await page.getByRole("button", { name: button, exact: true }).click();
  const consequence = await text(page, "#confirm-text");
  await page.getByRole("dialog").getByRole("button", { name: verb }).click();
  return consequence;
}

test("a group that keeps failing is not green, even at its target", () => withFleet({}, async (fleet, page) => {
  for (let n = 0; n < 3; n += 1) {
    await fail(fleet);
    await until("the executor is replaced", async () => (await fleet.api("/v1/fleet")).at_target);
  }
  await page.locator("#verdict-headline", { hasText: "Failing." }).waitFor();
  const color = (row) => row.locator("canvas").evaluate((canvas) => getComputedStyle(canvas).color);
  assert.notEqual(await color(groupRow(page, "ingest", "differs")), await color(groupRow(page, "train", "well")));
  assert.deepEqual(await accessibilityViolations(page), []);
}));

test("actions on a halted or suspended fleet promise no executor", () => withFleet({ config: "max_failures: 0" }, async (fleet, page) => {
  await fail(fleet);
  await groupRow(page, "ingest", "broken").waitFor();
  const halted = "No new executor starts while the fleet is halted.";
  const id = await executorOf(fleet, "train");
  await openExecutor(page, id);
  assert((await confirm(page, "Kill", "Kill")).endsWith(halted));
  await toast(page, `Requested the kill of ${id}. ${halted}`);
  assert.equal(await confirm(page, "Roll train", "Roll"), halted);
  await toast(page, `train has 19 outdated executors to replace. ${halted}`);

  await fleet.api("/v1/fleet/suspension", "PUT", { suspended: true });
  await page.locator("#verdict-headline", { hasText: "Halted and suspended." }).waitFor();
  await page.getByRole("button", { name: "Resume" }).click();
  await toast(page, "The failures are forgotten. No new executor starts while the fleet is suspended.");
  await page.getByRole("button", { name: "Roll train" }).click();
  await toast(page, "train has no executors to replace. No new executor starts while the fleet is suspended.");
}));

test("actions on a group that backs off promise no executor", async () => {
  const fleet = await run(`
fleet: crashing
cluster: process
config: {engine: none, max_failures: 1000, backoff_after: 1, backoff_first: 5m}
groups: {ingest: {target: 1, command: [sh, -c, "exit 1"]}}
`);
  try {
    const { page, close } = await visit(browser, fleet.url);
    await groupRow(page, "ingest", "broken").locator(".why", { hasText: "next check in" }).waitFor();
    await page.getByLabel("Target of ingest").fill("3");
    await page.getByRole("button", { name: "Scale ingest" }).click();
    await toast(page, "Scaled ingest from 1 to 3. No new executor starts while failures make the group back off");
    await page.getByRole("button", { name: "Roll ingest" }).click();
    await toast(page, "ingest has no executors to replace.");
    await close();
  } finally {
    await fleet.end();
  }
});

test("the history opens with a halt, and shows when a loss happened", () => withFleet({ config: "max_failures: 0" }, async (fleet) => {
  const from = Date.now();
  const id = await fail(fleet);
  const { page, errors, close } = await history(browser, fleet, `#executor=${id}`);
  assert.equal(await text(page, "#verdict[data-status=broken] #verdict-headline"), "Halted.");
  const time = page.locator("#detail dd time").first();
  const lostAt = new Date(await time.getAttribute("datetime"));
  assert(lostAt >= from - 1000 && lostAt <= Date.now() + 1000, String(lostAt));
  assert((await time.textContent()).startsWith(lostAt.toTimeString().slice(0, 8)));
  await page.locator("#search").fill("UNHEALTHY");
  await page.locator("#chart[data-lanes='1']").waitFor();

  await fleet.api("/v1/fleet/resume", "POST");
  await page.reload();
  await page.locator("#verdict[data-status=differs]", { hasText: "Halted and resumed." }).waitFor();
  assert.deepEqual(errors, []);
  await close();
}));

test("notices from before a restart stay as they were", async () => {
  let fleet = await run(fleetFile());
  try {
    const { page, close } = await visit(browser, fleet.url);
    await page.locator("#verdict[data-status=well]").waitFor();
    const id = await fail(fleet);
    const lost = page.locator("#notices li", { hasText: `lost ${id}:` });
    await lost.getByRole("button").click();
    const shown = async () => [await lost.textContent(), await lost.locator("time").getAttribute("datetime")];
    const before = await shown();
    await fleet.kill();
    await fleet.end();
    const restartedAt = Date.now();
    fleet = await run(fleetFile(), { at: new URL(fleet.url).host });

    // The new controller gives the same id to another executor.
    await page.locator("#executor").waitFor({ state: "hidden" });
    const started = page.locator("#notices li", { has: page.getByRole("button", { name: id, exact: true }) });
    assert(new Date(await started.locator("time").getAttribute("datetime")) >= restartedAt);
    assert.deepEqual(await shown(), before);
    assert.equal(await lost.getByRole("button").count(), 0);
    await close();
  } finally {
    await fleet.end();
  }
});

test("a double-click releases no executor", () => withFleet({ width: 360, height: 640 }, async (fleet, page) => {
  const id = await executorOf(fleet, "train");
  await openExecutor(page, id);
  await page.getByRole("button", { name: "Release" }).dblclick();
  const button = page.getByRole("dialog").getByRole("button", { name: "Release" });
  // The second click may also land on the dialog's own button.
  await button.dispatchEvent("click", { detail: 2 });
  assert.equal(await executorOf(fleet, "train"), id);
  await button.click();
  await until("the executor is released", async () => (await executorOf(fleet, "train")) !== id);
}));

test("a target that has changed elsewhere is not overwritten unnoticed", () => withFleet({}, async (fleet, page) => {
  const target = page.getByLabel("Target of ingest");
  await target.focus();
  await fleet.api("/v1/groups/ingest", "PUT", { target: 6 });
  await target.press("Enter");
  await toast(page, "The target of ingest is 6 executors.");
  assert.equal(await target.inputValue(), "6");

  await target.fill("7");
  await fleet.api("/v1/groups/ingest", "PUT", { target: 9 });
  await target.press("Enter");
  await page.getByRole("dialog").getByText("the target changed from 6 to 9 executors").waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  assert.equal((await groupOf(fleet, "ingest")).desired, 9);
}));

test("a rejected edit of the fleet file is shown until it is corrected", () => withFleet({}, async (fleet, page) => {
  fleet.edit(fleetFile().replace("target: 2,", "target: many,"));
  await page.locator("#verdict[data-status=differs] #reasons", { hasText: /groups\.ingest\.target.*the fleet is unchanged/s }).waitFor();
  fleet.edit(fleetFile());
  await page.locator("#verdict[data-status=well]").waitFor();
  assert.equal(await text(page, "#reasons"), "");
}));

test("the search ignores the letter case", () => withFleet({}, async (_, page) => {
  await page.locator("#executors-title", { hasText: "22 executors" }).waitFor();
  await page.getByLabel("Filter executors by id").fill("TRAIN");
  const grid = page.getByRole("listbox", { name: "Executors" });
  await grid.focus();
  await grid.press("Home");
  assert.match(await text(page, `#${await grid.getAttribute("aria-activedescendant")}`), /\(train\)/);
}));
