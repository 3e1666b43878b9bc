// The dashboard's controls: the keyboard focus, the browser's history, and messages.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { confirm, launchBrowser, openExecutor, toast, withDashboard } from "./helpers.js";

const FLEET = `
fleet: ledger
cluster: fake
config: {engine: none, healthy_after: 100ms}
groups: {ingest: {target: 3, image: worker}}
simulation: {start: 100ms, stop: 50ms}
`;

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(() => browser?.close());

const withFleet = (options, body) => withDashboard(browser, FLEET, options, async (fleet, page) => {
  await page.locator("#verdict[data-status=well]").waitFor();
  await page.locator("#executors-title", { hasText: "3 executors" }).waitFor();
  await body(fleet, page);
});

const hasFocusIn = (page, selector) => page.evaluate((selector) => document.activeElement.closest(selector) !== null, selector);

// Returns whether a click on the middle of the focused element would reach it.
const isFocusUncovered = (page) => page.evaluate(() => {
  const { left, top, width, height } = document.activeElement.getBoundingClientRect();
  return document.activeElement.contains(document.elementFromPoint(left + width / 2, top + height / 2));
});

test("the Back button leaves the filters as they were", () => withFleet({}, async (_, page) => {
  await page.getByRole("link", { name: "History", exact: true }).click();
  await page.locator("#verdict[data-status]").waitFor();
  await page.goBack();
  await page.locator("#notices li", { hasText: "started" }).first().waitFor();
  assert.equal(await page.getByLabel("only problems").isChecked(), false);
  await page.goForward();
  await page.locator("#verdict[data-status]").waitFor();
  assert.equal(await page.getByLabel("only in visible range").isChecked(), false);
  assert.equal(await page.getByLabel("compact rows").isChecked(), false);
}));

test("the focus stays nearby when its button disappears", () => withFleet({}, async (_, page) => {
  await openExecutor(page, "1-1");
  await confirm(page, "Kill");
  await page.locator("#detail .termination").waitFor();
  assert(await hasFocusIn(page, "#executor"));

  await confirm(page, "Suspend");
  const unsuspend = page.getByRole("button", { name: "Unsuspend" });
  await unsuspend.waitFor();
  assert(await hasFocusIn(page, "header"));
  await unsuspend.press("Enter");
  await unsuspend.waitFor({ state: "hidden" });
  assert(await hasFocusIn(page, "header"));
}));

test("the executor's panel covers no control on a phone", () => withFleet({ width: 360, height: 640 }, async (_, page) => {
  await openExecutor(page, "1-1");
  await page.getByRole("button", { name: "Kill" }).waitFor();
  await page.keyboard.press("Tab");
  assert(await hasFocusIn(page, "#executor-close"));
  for (const [key, last] of [["Shift+Tab", "nav"], ["Tab", "#notices"]]) {
    while (!(await hasFocusIn(page, last))) {
      assert(await isFocusUncovered(page), await page.evaluate(() => document.activeElement.outerHTML));
      await page.keyboard.press(key);
    }
  }
}));

test("an error message covers nothing for good", () => withFleet({ width: 360, height: 640, hasRejectedRequests: true }, async (_, page) => {
  await page.clock.install();
  await page.route("**/v1/flight", (route) => route.fulfill({ status: 503, json: { detail: "the server is busy" } }));
  const showError = async () => {
    await page.getByRole("button", { name: "Flight record" }).click();
    await toast(page, "the server is busy");
  };
  await showError();
  await page.locator("#notices button").last().focus();
  assert(await isFocusUncovered(page));
  await page.getByRole("button", { name: "Dismiss" }).click();
  assert.equal(await page.locator("#toast-text").textContent(), "");
  await showError();
  await page.clock.fastForward(15_000);
  assert.equal(await page.locator("#toast-text").textContent(), "");
}));
