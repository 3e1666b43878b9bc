// Token authentication, and the dashboard's behavior when the controller does not respond.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { accessibilityViolations, launchBrowser, run, text, visit, withDashboard, withoutNetworkErrors } from "./helpers.js";

const FLEET = `
fleet: vault
cluster: fake
config: {engine: none, healthy_after: 100ms}
groups: {one: {target: 2, image: worker}}
simulation: {start: 100ms, stop: 50ms}
`;

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(() => browser?.close());

test("prompts for the token once per tab", async () => {
  const fleet = await run(FLEET, { token: "open-sesame" });
  try {
    const { page, errors, close } = await visit(browser, fleet.url);
    const dialog = page.getByRole("dialog", { name: "This fleet requires a token" });
    await dialog.getByLabel("Token").fill("guess");
    await dialog.getByLabel("Token").press("Enter");
    await page.getByText("Invalid token.").waitFor();
    assert.deepEqual(await accessibilityViolations(page), []);
    await dialog.getByLabel("Token").fill("open-sesame");
    await dialog.getByRole("button", { name: "Continue" }).click();
    await page.locator("#verdict[data-status=well]").waitFor();
    await page.locator("#notices li", { hasText: "started" }).first().waitFor();
    await page.reload();
    await page.locator("#verdict[data-status=well]").waitFor();
    await page.getByRole("link", { name: "History", exact: true }).click();
    await page.locator("#verdict-headline", { hasText: "At target." }).waitFor();
    assert.equal(await page.getByRole("dialog").count(), 0);
    assert.deepEqual(withoutNetworkErrors(errors), []);
    await close();

    // The token is not shared with another tab.
    const other = await visit(browser, `${fleet.url}/past`);
    await other.page.getByRole("dialog", { name: "This fleet requires a token" }).waitFor();
    await other.close();
  } finally {
    await fleet.end();
  }
});

test("keeps asking for the token after Escape", () => withDashboard(browser, FLEET, { token: "open-sesame", hasRejectedRequests: true }, async (_, page) => {
  const token = page.getByRole("dialog").getByLabel("Token");
  await token.waitFor();
  for (let n = 0; n < 3; n += 1) await page.keyboard.press("Escape");
  await token.fill("open-sesame");
  await token.press("Enter");
  await page.locator("#verdict[data-status=well]").waitFor();
  assert.equal(await page.locator("dialog").count(), 0);
}));

test("reports an unresponsive controller and recovers when it responds again", async () => {
  let fleet = await run(FLEET);
  const at = new URL(fleet.url).host;
  try {
    const { page, errors, close } = await visit(browser, fleet.url);
    await page.locator("#verdict[data-status=well]").waitFor();
    fleet.freeze();
    await page.getByRole("alert").filter({ hasText: "No response" }).waitFor();
    fleet.thaw();
    await page.locator("#lost").waitFor({ state: "hidden" });
    assert.equal(await page.locator("#notices li", { hasText: "missed" }).count(), 0);
    await fleet.kill();
    await page.getByRole("alert").filter({ hasText: "No response from the fleet's controller since" }).waitFor();
    assert.match(await page.title(), /^\? vault/);
    assert.deepEqual(await accessibilityViolations(page), []);
    await fleet.end();
    fleet = await run(FLEET.replace("target: 2", "target: 4"), { at });
    await page.locator("#lost").waitFor({ state: "hidden" });
    await page.locator("#verdict-text", { hasText: "4 of 4 executors are ready" }).waitFor();
    await page.locator("#notices li", { hasText: "missed" }).waitFor();
    assert.match(await text(page, ".group .count"), /^4 of 4/);
    assert.deepEqual(withoutNetworkErrors(errors), []);
    await close();
  } finally {
    await fleet.end();
  }
});
