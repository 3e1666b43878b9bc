// Test helpers that start fleets and a browser. Browser errors are collected, so that tests can assert on them at the end.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { accessSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const project = fileURLToPath(new URL("../..", import.meta.url));
const TIMEOUT = 30_000;

export function locate(what, variable, candidates) {
  const location = process.env[variable] ?? candidates.find((location) => {
    try {
      accessSync(location);
      return true;
    } catch {
      return false;
    }
  });
  assert(location, `${what} not found in ${candidates.join(", ")}; set ${variable} to its path`);
  return location;
}

export const built = (name) => [join(project, "target/debug", name), join(project, "target/release", name)];
const command = () => locate("evenkeel", "EVENKEEL_BIN", built("evenkeel"));

// Polls `condition` until it returns a truthy value, and returns that value. Fails after TIMEOUT.
export async function until(what, condition) {
  const end = Date.now() + TIMEOUT;
  for (;;) {
    const result = await condition();
    if (result) return result;
    if (Date.now() > end) assert.fail(`timed out after ${TIMEOUT / 1000} s waiting until ${what}`);
    await new Promise((done) => setTimeout(done, 50));
  }
}

// Starts `evenkeel run` with the control API listening on `at`, such as 127.0.0.1:7370. `env` has additional variables.
export async function run(file, { at = "127.0.0.1:0", token, env, dir = mkdtempSync(join(tmpdir(), "evenkeel-browser-")) } = {}) {
  writeFileSync(join(dir, "fleet.yaml"), file);
  const args = ["run", "fleet.yaml", "--listen", at, "--external-engine"];
  if (!file.includes("cluster: kube")) args.push("--state", join(dir, "state"));
  if (token !== undefined) {
    writeFileSync(join(dir, "token"), `${token}\n`);
    args.push("--token-file", "token");
  }
  const child = spawn(command(), args, { cwd: dir, env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "pipe"] });
  const ended = new Promise((done) => child.once("exit", done));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const url = await until("the command prints its address", () => {
    assert.equal(child.exitCode, null, output);
    return /control API at (http:\S+)/.exec(output)?.[1];
  });
  const api = async (path, method = "GET", body) => {
    const headers = { "content-type": "application/json", ...(token === undefined ? {} : { authorization: `Bearer ${token}` }) };
    const response = await fetch(url + path, { method, headers, body: body && JSON.stringify(body) });
    assert(response.ok, `${method} ${path}: ${response.status}`);
    return response.status === 204 ? null : response.json();
  };
  const fleet = {
    url,
    api,
    dir,
    // Asks the driver to shut down, as `evenkeel stop` does.
    stop: () => child.kill("SIGTERM"),
    // Replaces the driver with a new one that has the same state and address.
    async restart() {
      await api("/v1/fleet/shutdown", "POST", { executors: "leave" });
      await ended;
      Object.assign(fleet, await run(file, { at: new URL(url).host, token, env, dir }));
    },
    edit: (text) => writeFileSync(join(dir, "fleet.yaml"), text),
    // Simulates a network that drops all packets.
    freeze: () => child.kill("SIGSTOP"),
    thaw: () => child.kill("SIGCONT"),
    // Simulates a machine failure: the driver exits without any cleanup.
    async kill() {
      child.kill("SIGKILL");
      await ended;
    },
    async end() {
      if (child.exitCode === null && child.signalCode === null) {
        await api("/v1/fleet/shutdown", "POST", { executors: "delete" }).catch(() => child.kill("SIGKILL"));
        await ended;
      }
      rmSync(dir, { recursive: true, force: true });
    },
  };
  return fleet;
}

// With `shutdown: leave`, the executors still exist at the end of the record.
const FLIGHT = `
fleet: short
cluster: fake
shutdown: leave
for: 5s
config: {engine: none, healthy_after: 100ms}
groups: {one: {target: 3, image: worker}, two: {target: 2, image: worker}}
simulation: {start: 500ms, crash_rate: 60/min}
`;

function call(program, dir, args, statuses = [0]) {
  const { status, stderr } = spawnSync(program, args, { cwd: dir, encoding: "utf8" });
  assert(statuses.includes(status), `status ${status}: ${stderr}`);
}

const reportDirs = [];
process.once("exit", () => reportDirs.forEach((dir) => rmSync(dir, { recursive: true, force: true })));

// Generates a report file from a simulator test case, or from a new flight record of `fleet` if `what` is "flight". `change` may
// modify the embedded data. Returns the file's URL and the data.
export function report(what, change = () => {}, fleet = FLIGHT) {
  const dir = mkdtempSync(join(tmpdir(), "evenkeel-report-"));
  reportDirs.push(dir);
  const file = join(dir, "page.html");
  if (what === "flight") {
    writeFileSync(join(dir, "fleet.yaml"), fleet);
    // The status is 1 if the fleet was not at its target.
    call(command(), dir, ["run", "fleet.yaml", "--record", "flight.jsonl"], [0, 1]);
    call(command(), dir, ["report", "flight.jsonl", "-o", file]);
  } else {
    call(locate("evenkeel-sim", "EVENKEEL_SIM", built("evenkeel-sim")), project, ["report", what, "-o", file]);
  }
  const [before, json, after] = readFileSync(file, "utf8").split(/(?<=id="data"[^>]*>)([^<]*)/);
  const data = JSON.parse(json);
  change(data);
  writeFileSync(file, before + JSON.stringify(data).replaceAll("<", "\\u003c") + after);
  return { url: pathToFileURL(file).href, data };
}

export async function launchBrowser() {
  const executablePath = locate("Chromium", "CHROMIUM", ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"]);
  return chromium.launch({ executablePath, args: process.getuid?.() === 0 ? ["--no-sandbox"] : [] });
}

// Opens a page in a new browser context. `errors` collects console errors, warnings, and requests to other hosts.
export async function visit(browser, url, { width = 1280, height = 900, scheme = "light", timezoneId } = {}) {
  const context = await browser.newContext({ viewport: { width, height }, colorScheme: scheme, timezoneId, acceptDownloads: true });
  context.setDefaultTimeout(TIMEOUT);
  const page = await context.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error" || message.type() === "warning") errors.push(message.text());
  });
  page.on("request", (request) => {
    const { protocol, host } = new URL(request.url());
    if (host !== new URL(url).host && protocol !== "blob:") errors.push(`external request: ${request.url()}`);
  });
  await page.goto(url);
  return { page, errors, close: () => context.close() };
}

// Returns the accessibility violations that axe-core finds.
export async function accessibilityViolations(page) {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => globalThis.axe.run());
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map((node) => `${node.target} ${node.failureSummary}`).join("; ")}`);
}

// Returns the page of a fleet's history, which `evenkeel report` shares.
export async function history(browser, fleet, fragment = "") {
  const visited = await visit(browser, `${fleet.url}/past${fragment}`);
  await visited.page.locator("#verdict[data-status]").waitFor();
  return visited;
}

export const text = (page, selector) => page.locator(selector).textContent();

// Ignores the errors that the browser itself logs for rejected or failed requests.
export const withoutNetworkErrors = (errors) => errors.filter((text) => !text.startsWith("Failed to load resource"));

// Runs `body` with a fleet and its dashboard. `options` are those of `run` and `visit`.
export async function withDashboard(browser, file, options, body) {
  const fleet = await run(file, options);
  try {
    const { page, errors, close } = await visit(browser, fleet.url, options);
    try {
      await body(fleet, page);
    } catch (error) {
      const shown = await page.locator("header, #groups, #toast").allInnerTexts();
      throw new Error([error.message, "The page shows:", ...shown, ...errors].join("\n"), { cause: error });
    }
    assert.deepEqual(options.hasRejectedRequests ? withoutNetworkErrors(errors) : errors, []);
    await close();
  } finally {
    await fleet.end();
  }
}

export const toast = (page, hasText) => page.locator("#toast", { hasText }).waitFor();
export const openExecutor = (page, id) => page.locator("#notices").getByRole("button", { name: id, exact: true }).first().click();

// Presses a button and confirms. Returns the text of the confirmation.
export async function confirm(page, button, verb = button) {
  await page.getByRole("button", { name: button, exact: true }).click();
  const consequence = await text(page, "#confirm-text");
  await page.getByRole("dialog").getByRole("button", { name: verb }).click();
  return consequence;
}

export const groupRow = (page, name) => page.locator(".group", { has: page.getByRole("heading", { name, exact: true }) });

// Waits until the banner, or the row of `group`, has the color `status` and text that matches all `patterns`, and prints all of the
// verdict that the API serves. Returns the text.
export async function showsVerdict(fleet, page, { status, group }, ...patterns) {
  const element = group === undefined ? page.locator("#verdict") : groupRow(page, group);
  return until(`${group ?? "the banner"} is ${status} and shows ${patterns.join(" and ")}`, async () => {
    const served = await fleet.api("/v1/fleet");
    const { headline, summary, conditions } = (group === undefined ? served : served.groups[group]).verdict;
    const [color, shown] = await element.evaluate((element) => [element.dataset.status, element.innerText]);
    const causes = conditions.filter(({ action }) => action !== "none");
    const parts = [headline, ...causes.map(({ message }) => message), ...(group === undefined ? [summary, ...causes.map(({ remedy }) => remedy)] : [])];
    const isComplete = parts.every((part) => shown.toLowerCase().includes(part.toLowerCase()));
    return color === status && isComplete && patterns.every((pattern) => pattern.test(shown)) && shown;
  });
}
