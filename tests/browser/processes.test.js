// The dashboard on local processes: killing an executor kills its process, and the log shows the process's output.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { accessibilityViolations, launchBrowser, openExecutor, run, text, until, visit, withDashboard } from "./helpers.js";

const FLEET = `
fleet: laptop
cluster: process
config: {engine: none, healthy_after: 100ms}
groups:
  workers:
    target: 2
    command: [sh, -c, "echo worker $(EVENKEEL_EXECUTOR_ID) works as $$$$; exec sleep 86400"]
`;

// The executor prints HTML markup, which must not be rendered, and then keeps printing lines.
const TALKERS = `
fleet: talkers
cluster: process
config: {engine: none, healthy_after: 100ms}
groups:
  talkers:
    target: 1
    command: [sh, -c, "echo '<b id=bold>markup</b>'; n=0; while sleep 0.2; do n=$((n+1)); echo line $n; done"]
`;

// The executor prints more than the log panel keeps, without a newline.
const LONG = `
fleet: long
cluster: process
config: {engine: none, healthy_after: 100ms}
groups:
  talkers:
    target: 1
    command: [sh, -c, "yes x | tr -d '[:space:]' | head -c 400000; exec sleep 86400"]
`;

// The executor prints its error after much other output.
const CRASHING = `
fleet: crashing
cluster: process
config: {engine: none, max_failures: 0}
groups:
  workers:
    target: 1
    command: [sh, -c, "seq -f 'loading module %g' 60; echo Traceback; echo KeyError: DATABASE_URL; exit 1"]
`;

// The test stands in for these executors on the standby route.
const POOL = `
fleet: warm
cluster: process
config: {healthy_after: 100ms}
groups:
  python: {target: 2, pool: true, command: [sleep, "86400"]}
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

test("shows the output and the termination of a process", async () => {
  const { page, errors, close } = await visit(browser, fleet.url);
  await page.locator("#verdict-text", { hasText: "2 of 2 executors are ready" }).waitFor();
  const { id } = (await fleet.api("/v1/executors")).executors[0];
  await page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();
  const log = page.locator("#detail pre", { hasText: `worker ${id} works as` });
  const pid = Number(/works as (\d+)/.exec(await log.textContent())[1]);

  // An external kill counts as a failure, and the executor is replaced.
  process.kill(pid, "SIGKILL");
  await page.locator("#detail .termination[data-failure=true]", { hasText: "137" }).waitFor();
  await page.locator("#notices li[data-problem=true]", { hasText: `lost ${id}` }).waitFor();
  await until("a replacement is running", async () => {
    const { executors } = await fleet.api("/v1/executors");
    return executors.length === 2 && executors.every((one) => one.id !== id && one.class === "running");
  });

  // Killing an executor from the dashboard kills its process.
  await page.locator("#verdict[data-status=well]").waitFor();
  const next = (await fleet.api("/v1/executors")).executors[0].id;
  await page.locator("#notices").getByRole("button", { name: next, exact: true }).first().click();
  const output = await page.locator("#detail pre", { hasText: `worker ${next} works as` }).textContent();
  await page.getByRole("button", { name: "Kill" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Kill" }).click();
  await until("its process is dead", () => {
    try {
      process.kill(Number(/works as (\d+)/.exec(output)[1]), 0);
      return false;
    } catch {
      return true;
    }
  });
  await page.getByLabel("Target of workers").fill("3");
  await page.getByRole("button", { name: "Scale workers" }).click();
  await page.locator("#verdict-text", { hasText: "3 of 3 executors are ready" }).waitFor();
  assert.match(await text(page, "#executors-title"), /executors/);
  assert.deepEqual(errors, []);
  await close();
});

test("shows the end of a failed process's output, line by line", () => withDashboard(browser, CRASHING, {}, async (_, page) => {
  const end = /module 60\nTraceback\nKeyError: DATABASE_URL\s*$/;
  assert.match(await page.locator("#notices li", { hasText: "lost 1-1" }).innerText(), /^\S+\s+lost 1-1: app_failed.*KeyError: DATABASE_URL$/);
  await openExecutor(page, "1-1");
  for (const selector of ["#detail .evidence", "#verdict .evidence"]) {
    const evidence = page.locator(selector);
    assert.match(await evidence.innerText(), end);
    await until("the end is in view", () => evidence.evaluate((box) => box.scrollTop + box.clientHeight >= box.scrollHeight - 1));
  }
  assert.deepEqual(await accessibilityViolations(page), []);
}));

test("streams a log as plain text", async () => {
  const talkers = await run(TALKERS);
  try {
    const { page, errors, close } = await visit(browser, talkers.url);
    await page.locator("#verdict[data-status=well]").waitFor();
    const { id } = (await talkers.api("/v1/executors")).executors[0];
    // A stream that ends early is reopened.
    await page.route("**/log?*", (route) => route.fulfill({ body: "broken off" }), { times: 1 });
    await page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();
    const log = page.getByLabel(`Log of ${id}`);
    await page.locator("#log-lines", { hasText: "broken off" }).waitFor();
    await until("more is written", async () => /line 1\n[^]*line 5\n/.test(await log.textContent()));
    assert.match(await log.textContent(), /^<b id=bold>markup<\/b>\nline 1\n/);
    assert.equal(await page.locator("#bold").count(), 0);

    // A selection survives further lines.
    const selection = () => page.evaluate(() => getSelection().toString());
    await log.evaluate(({ firstChild }) => getSelection().setBaseAndExtent(firstChild, 11, firstChild, 17));
    const { length } = await log.textContent();
    await until("more is written", async () => (await log.textContent()).length > length);
    assert.equal(await selection(), "markup");

    // The log stays visible after the executor is gone.
    await talkers.api(`/v1/executors/${id}/kill`, "POST");
    await page.locator("#detail .termination", { hasText: "killed" }).waitFor();
    assert.match(await log.textContent(), /line 5\n/);
    await page.keyboard.press("Escape");
    await page.locator("#log").waitFor({ state: "hidden" });
    assert.deepEqual(errors, []);
    await close();
  } finally {
    await talkers.end();
  }
});

test("shows the end of a log that has no newlines", async () => {
  const long = await run(LONG);
  try {
    const { page, errors, close } = await visit(browser, long.url);
    await page.locator("#verdict[data-status=well]").waitFor();
    const { id } = (await long.api("/v1/executors")).executors[0];
    await page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();
    const log = page.getByLabel(`Log of ${id}`);
    await until("the log is truncated", async () => {
      const { length } = await log.textContent();
      return length >= 150_000 && length <= 300_000;
    });
    assert.deepEqual(errors, []);
    await close();
  } finally {
    await long.end();
  }
});

test("shows a pool's executors, queue and users", async () => {
  const pool = await run(POOL);
  const requests = new AbortController();
  const responses = [];
  const post = async (path, body) => {
    const headers = { "content-type": "application/json" };
    // The connection closes if its response is garbage-collected.
    responses.push(await fetch(pool.url + path, { method: "POST", headers, body: JSON.stringify(body), signal: requests.signal }));
    return responses.at(-1).ok;
  };
  try {
    const { page, errors, close } = await visit(browser, pool.url);
    const waitForRow = (table, expected) => until(`${table} shows ${expected}`, async () => {
      const cells = await page.locator(`${table} tr > *`).allTextContents();
      return expected.test(cells.join("|"));
    });
    for (const id of ["1-1", "1-2"]) await until(`${id} stands by`, () => post(`/v1/executors/${id}/standby`, {}));
    await waitForRow("#pool-groups", /^python\|2\|0\|0\|–\|–$/);
    // The list of executors shows the hire only after the panel has opened, as happens when the list is a few seconds old.
    const outdated = await (await fetch(`${pool.url}/v1/executors`)).json();
    await page.route("**/v1/executors", (route) => route.fulfill({ json: outdated }));
    assert(await post("/v1/hires", { count: 5 }));
    await waitForRow("#pool-groups", /^python\|0\|2\|3\|\d+ s\|\d+ m?s$/);
    await waitForRow("#pool-users", /^the owner\|2\|3\|[1-9]/);
    await page.locator("#verdict", { hasText: /Users have waited up to .* for 3 executors of python/ }).waitFor();
    await page.locator("#notices").getByRole("button", { name: "1-1", exact: true }).first().click();
    await page.locator("#detail dl", { hasText: "python" }).waitFor();
    await page.unroute("**/v1/executors");
    await page.locator("#detail dl", { hasText: "the owner" }).waitFor();
    assert.deepEqual(await accessibilityViolations(page), []);
    assert.deepEqual(errors, []);
    await close();
  } finally {
    requests.abort();
    await pool.end();
  }
});
