// The dashboard and the history of a fleet that fails, or that other clients change at the same time.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import {
  accessibilityViolations, confirm, groupRow, history, launchBrowser, openExecutor, run, showsVerdict, text, toast, until, visit, withDashboard,
} from "./helpers.js";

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
const withFleet = ({ config, ...options }, body) => withDashboard(browser, fleetFile(config), options, async (fleet, page) => {
  await page.locator("#verdict[data-status=well]").waitFor();
  await body(fleet, page);
});

const groupOf = async (fleet, name) => (await fleet.api("/v1/fleet")).groups[name];
const executorOf = async (fleet, group) => (await fleet.api("/v1/executors")).executors.find((one) => one.group === group && one.counting).id;

// Fails an executor of ingest, and returns its id once the failure counts.
async function fail(fleet) {
  const [id, { failures }] = [await executorOf(fleet, "ingest"), await groupOf(fleet, "ingest")];
  await fleet.api(`/v1/executors/${id}/failed`, "POST", { reason: "No Heartbeat" });
  await until("the failure counts", async () => (await groupOf(fleet, "ingest")).failures > failures);
  return id;
}

test("a group that keeps failing is not green, even at its target", () => withFleet({}, async (fleet, page) => {
  for (let n = 0; n < 3; n += 1) {
    await fail(fleet);
    await until("the executor is replaced", async () => (await fleet.api("/v1/fleet")).at_target);
  }
  await showsVerdict(fleet, page, { status: "differs" }, /No Heartbeat/);
  await showsVerdict(fleet, page, { status: "well", group: "train" });
  const color = (name) => groupRow(page, name).locator("canvas").evaluate((canvas) => getComputedStyle(canvas).color);
  assert.notEqual(await color("ingest"), await color("train"));
  assert.deepEqual(await accessibilityViolations(page), []);
}));

test("actions on a halted or suspended fleet promise no executor", () => withFleet({ config: "max_failures: 0" }, async (fleet, page) => {
  await fail(fleet);
  await showsVerdict(fleet, page, { status: "broken", group: "ingest" });
  const id = await executorOf(fleet, "train");
  await openExecutor(page, id);
  assert.match(await confirm(page, "Kill"), /failure budget/);
  await toast(page, new RegExp(`${id}.*halted`));
  assert.match(await confirm(page, "Roll train", "Roll"), /failure budget/);
  await toast(page, /train.*halted/);

  await fleet.api("/v1/fleet/suspension", "PUT", { suspended: true });
  await showsVerdict(fleet, page, { status: "broken" }, /halted/i, /suspended/i, /Resume\s+Unsuspend/);
  await page.getByRole("button", { name: "Resume" }).click();
  await toast(page, /suspended/);
  await page.locator("#verdict-headline", { hasText: "Suspended." }).waitFor();
}));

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
  await page.locator("#verdict:not([data-status=broken])", { hasText: /The fleet was halted from .* until / }).waitFor();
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
  await page.locator("#verdict:not([data-status=well]) #reasons", { hasText: /groups\.ingest\.target.*the fleet is unchanged/s }).waitFor();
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
