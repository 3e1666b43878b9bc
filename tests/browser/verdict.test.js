// The dashboard, the history and the report print the controller's verdict, and its response to each request.

import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import {
  accessibilityViolations, confirm, groupRow, history, launchBrowser, openExecutor, report, showsVerdict, text, toast, until, visit, withDashboard,
} from "./helpers.js";

const [GREEN, NEUTRAL, AMBER, RED] = ["well", "converging", "differs", "broken"].map((status) => ({ status }));

const fakeFleet = (config = "engine: none, healthy_after: 100ms") => `
fleet: ledger
cluster: fake
config: {${config}}
groups: {workers: {target: 3, image: worker}}
simulation: {start: 100ms, stop: 50ms}
`;

// An executor that starts while the file GROUP.broken exists prints that file, and fails.
const WORKER = `[sh, -c, "! cat $(EVENKEEL_GROUP).broken 2>/dev/null || exit 3; exec sleep 86400"]`;
const processFleet = (config, groups = `workers: {target: 3, command: ${WORKER}}`) => `
fleet: laptop
cluster: process
config: {engine: none, healthy_after: 1s, ${config}}
groups: {${groups}}
`;
const SLOW_BACKOFF = "max_failures: 1000, backoff_after: 1, backoff_first: 5m";
const breakGroup = (fleet, group, error) => writeFileSync(join(fleet.dir, `${group}.broken`), error);

let browser;
before(async () => {
  browser = await launchBrowser();
});
after(() => browser?.close());

const executorIds = async (fleet) => (await fleet.api("/v1/executors")).executors.map(({ id }) => id);
const button = (page, name) => page.getByRole("button", { name, exact: true });

const withHealthyFleet = (file, body, options = {}) => withDashboard(browser, file, options, async (fleet, page) => {
  await showsVerdict(fleet, page, GREEN, /At target/);
  await body(fleet, page);
});

// Registers the executors that run, as an engine does, and returns their ids once `count` are running.
async function register(fleet, count) {
  const ids = await until(`${count} executors run`, async () => {
    const running = (await fleet.api("/v1/executors")).executors.filter((executor) => executor.class === "running");
    return running.length === count && running.map(({ id }) => id);
  });
  await fleet.api("/v1/executors", "POST", { registered: ids });
  return ids;
}

// Runs `body` with three executors that have tasks without a time limit.
const withBusyFleet = (body, config = "") => withDashboard(browser, fakeFleet(config), { hasRejectedRequests: true }, async (fleet, page) => {
  await fleet.api("/v1/executors", "POST", { busy: await register(fleet, 3) });
  await showsVerdict(fleet, page, GREEN);
  await body(fleet, page);
});

async function scale(page, target) {
  await page.getByLabel("Target of workers").fill(String(target));
  await button(page, "Scale workers").click();
}

// Runs `act`, which sends a request from the page. Checks that the page prints the response, and returns it.
async function responseTo(page, act) {
  const [response] = await Promise.all([page.waitForResponse((response) => response.request().method() !== "GET"), act()]);
  const message = response.ok() ? response.headers()["evenkeel-effect"] : (await response.json()).detail;
  assert(message);
  await toast(page, message);
  return message;
}

async function bannerInHistory(fleet) {
  const { page, errors, close } = await history(browser, fleet);
  const banner = await page.locator("#verdict").evaluate((banner) => `${banner.dataset.status}: ${banner.innerText}`);
  assert.deepEqual(errors, []);
  await close();
  return banner;
}

const REMOVALS = {
  released: async (fleet, page) => {
    await openExecutor(page, "1-1");
    assert.match(await responseTo(page, () => confirm(page, "Release")), /without a time limit/);
    await register(fleet, 4);
  },
  rolled: async (fleet, page) => {
    await responseTo(page, () => confirm(page, "Roll workers", "Roll"));
    await register(fleet, 4);
  },
  "scaled in": (_, page) => responseTo(page, () => scale(page, 2)),
};
for (const [how, remove] of Object.entries(REMOVALS)) {
  test(`a busy executor that is ${how} is a wait without a limit`, () => withBusyFleet(async (fleet, page) => {
    await remove(fleet, page);
    await showsVerdict(fleet, page, AMBER, /no time limit/);
    await showsVerdict(fleet, page, { ...AMBER, group: "workers" }, /no time limit/);
  }));
}

test("a wait for a task shows its deadline, and the task is then reported as cut", () => withBusyFleet(async (fleet, page) => {
  await fleet.api("/v1/executors/1-1/release", "POST");
  await groupRow(page, "workers").getByText(/deadline in [1-5] s/).waitFor();
  await page.locator("#notices li[data-problem=true]", { hasText: /lost 1-1.*cut.*drain_timeout/ }).waitFor();
  await openExecutor(page, "1-1");
  await page.locator("#detail .cut", { hasText: "drain_timeout" }).waitFor();
}, "drain_timeout: 5s"));

test("a rollout whose executors all crash is failing", () => withHealthyFleet(processFleet(SLOW_BACKOFF), async (fleet, page) => {
  breakGroup(fleet, "workers", "no such table: orders");
  await confirm(page, "Roll workers", "Roll");
  await showsVerdict(fleet, page, RED, /Failing/, /3 are outdated/, /next attempt in \d min/, /exit code 3\.\s+no such table: orders/);
  await showsVerdict(fleet, page, { ...RED, group: "workers" }, /exit code 3/);
  assert.match(await page.title(), /^✕/);
  assert.deepEqual(await accessibilityViolations(page), []);
  assert.match(await bannerInHistory(fleet), /^broken: ✕ Failing.*next attempt at \d\d:\d\d.*exit code 3/s);
  assert.match(await responseTo(page, () => scale(page, 5)), /backing off/);
  rmSync(join(fleet.dir, "workers.broken"));
  await responseTo(page, () => button(page, "Resume").click());
  await showsVerdict(fleet, page, GREEN, /5 of 5/);
}));

test("a fleet at its target is not green once it has used up its executor hours", () =>
  withDashboard(browser, fakeFleet("engine: none, healthy_after: 100ms, max_executor_hours: 0.001"), {}, async (fleet, page) => {
    await showsVerdict(fleet, page, RED, /max_executor_hours/, /3 of 3/);
    await showsVerdict(fleet, page, { ...RED, group: "workers" }, /max_executor_hours/);
  }));

test("a suspended fleet shows the executors that still run", () => withBusyFleet(async (fleet, page) => {
  await responseTo(page, () => confirm(page, "Suspend"));
  await showsVerdict(fleet, page, AMBER, /Suspended/, /3 executors .*still/, /no time limit/);
  await showsVerdict(fleet, page, { ...AMBER, group: "workers" }, /3 executors .*still/);
}));

test("a suspension is visible at a target of 0, and in the history", () => withHealthyFleet(fakeFleet().replace("target: 3", "target: 0"), async (fleet, page) => {
  await confirm(page, "Suspend");
  await page.locator("#verdict-headline", { hasText: "Suspended." }).waitFor();
  assert.deepEqual([await button(page, "Suspend").count(), await button(page, "Unsuspend").count()], [0, 1]);
  assert.match(await responseTo(page, () => scale(page, 2)), /suspended/);
  assert.match(await bannerInHistory(fleet), /Suspended\./);
  await responseTo(page, () => button(page, "Unsuspend").click());
  await showsVerdict(fleet, page, GREEN, /2 of 2/);
}));

test("a shutdown is shown from its wait for tasks to its end, and refuses to scale", () => withBusyFleet(async (fleet, page) => {
  await openExecutor(page, "1-1");
  fleet.stop();
  assert.doesNotMatch(await showsVerdict(fleet, page, AMBER, /Shutting down/, /task/, /no time limit/), /ready/);
  assert.equal(await button(page, "Suspend").count(), 0);
  assert.match(await bannerInHistory(fleet), /Shutting down\./);
  assert.match(await responseTo(page, () => scale(page, 5)), /shutting down/);
  assert.equal(await page.locator("#toast").getAttribute("data-failed"), "true");

  await fleet.api("/v1/executors", "POST", { drained: await executorIds(fleet) });
  await page.locator("#verdict-headline", { hasText: "Stopped." }).waitFor();
  for (let polls = 0; polls < 2; polls += 1) await page.waitForEvent("requestfailed");
  assert.doesNotMatch(await page.locator("body").innerText(), /No response|still|Scale|Kill/);
  assert.deepEqual(await accessibilityViolations(page), []);
}));

test("a halt keeps its cause through a restart, and a resumed fleet tries again at once", () =>
  withHealthyFleet(processFleet("max_failures: 0, backoff_after: 1, backoff_first: 5m"), async (fleet, page) => {
    breakGroup(fleet, "workers", "no such table: orders");
    await scale(page, 4);
    await showsVerdict(fleet, page, RED, /Halted/, /exit code 3\.\s+no such table: orders/);
    await fleet.restart();
    await page.locator("#notices li", { hasText: "adopted" }).first().waitFor();
    await showsVerdict(fleet, page, RED, /Halted/, /exit code 3/);

    rmSync(join(fleet.dir, "workers.broken"));
    await responseTo(page, () => button(page, "Resume").click());
    assert.doesNotMatch(await showsVerdict(fleet, page, GREEN, /4 of 4/), /failure/);
  }, { hasRejectedRequests: true }));

test("a surge is not counted as ready, and its killed executor is replaced", () => withBusyFleet(async (fleet, page) => {
  await confirm(page, "Roll workers", "Roll");
  await openExecutor(page, "1-4");
  assert.doesNotMatch(await page.locator("body").innerText(), /4 of 3/);
  let question;
  const response = await responseTo(page, async () => (question = await confirm(page, "Kill")));
  assert.doesNotMatch(question, /replace/);
  assert.match(response, /replace/);
  assert.doesNotMatch(response, /not\b.*replace/);
  await until("it is replaced", async () => (await executorIds(fleet)).join() === "1-1,1-2,1-3,1-5");
  await register(fleet, 4);
  await showsVerdict(fleet, page, AMBER);
  assert.doesNotMatch(await page.locator("body").innerText(), /4 of 3/);
}));

test("a kill names the grace period, and a release without an engine promises no drain", () => {
  const stubborn = `workers: {target: 2, grace_period: 4s, command: [sh, -c, "trap '' TERM; while sleep 1; do :; done"]}`;
  return withHealthyFleet(processFleet("", stubborn), async (_, page) => {
    const dialogAndResponse = async (id, verb) => {
      await openExecutor(page, id);
      let question;
      const response = await responseTo(page, async () => (question = await confirm(page, verb)));
      return `${question} ${response}`;
    };
    const kill = await dialogAndResponse("1-1", "Kill");
    assert.match(kill, /grace period/);
    assert.doesNotMatch(kill, /immediately/);
    assert.doesNotMatch(await dialogAndResponse("1-2", "Release"), /(is|be) drained|drains/);
    await page.locator("#detail .cut", { hasText: /grace.period/ }).waitFor();
  });
});

test("each of two failing groups shows its own failure", () => {
  const groups = ["ingest", "train"].map((name) => `${name}: {target: 0, command: ${WORKER}}`).join(", ");
  return withHealthyFleet(processFleet(SLOW_BACKOFF, groups), async (fleet, page) => {
    for (const [group, id] of [["ingest", "1-1"], ["train", "1-2"]]) {
      breakGroup(fleet, group, `error of ${group}`);
      await fleet.api(`/v1/groups/${group}`, "PUT", { target: 1 });
      await showsVerdict(fleet, page, { ...RED, group }, new RegExp(`last failure: ${id},`));
    }
    await showsVerdict(fleet, page, RED, /of (\w+): .*of (?!\1)\w+: .*Last failure: \S+ of \1: .*error of \1/s);
  });
});

test("the report of a short run says that its executors were warming up", async () => {
  const file = report("flight", undefined, `${fakeFleet("engine: none")}for: 2s\n`);
  const { page, errors, close } = await visit(browser, file.url);
  assert.equal(await page.locator("#verdict").getAttribute("data-status"), NEUTRAL.status);
  assert.equal(await text(page, "#verdict-headline"), "Warming up.");
  assert.match(await text(page, "#verdict-text"), /3 of 3/);
  assert.deepEqual(errors, []);
  await close();
});

test("the report of a failing fleet does not say OK", async () => {
  const file = report("flight", undefined, `${processFleet(SLOW_BACKOFF, `workers: {target: 1, command: [sh, -c, "exit 3"]}`)}for: 3s\n`);
  const { page, errors, close } = await visit(browser, file.url);
  assert.match(await page.locator("#verdict[data-status=broken]").innerText(), /Failing.*exit code 3/s);
  assert.deepEqual(await accessibilityViolations(page), []);
  assert.deepEqual(errors, []);
  await close();
});
