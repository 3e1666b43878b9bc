// Test helpers that start fleets and a browser. Browser errors are collected, so that tests can assert on them at the end.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { accessSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import axe from "axe-core";
import { chromium } from "playwright-core";

const project = fileURLToPath(new URL("../..", import.meta.url));
const TIMEOUT = 30_000;

function locate(what, variable, candidates) {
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

const built = (name) => [join(project, "target/debug", name), join(project, "target/release", name)];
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

// Starts `evenkeel run` with the control API listening on `at`, such as 127.0.0.1:7370.
export async function run(file, { at = "127.0.0.1:0", token } = {}) {
  const dir = mkdtempSync(join(tmpdir(), "evenkeel-browser-"));
  writeFileSync(join(dir, "fleet.yaml"), file);
  const args = ["run", "fleet.yaml", "--listen", at, "--external-engine", "--state", join(dir, "state")];
  if (token !== undefined) {
    writeFileSync(join(dir, "token"), `${token}\n`);
    args.push("--token-file", "token");
  }
  const child = spawn(command(), args, { cwd: dir, stdio: ["ignore", "pipe", "pipe"] });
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
  return {
    url,
    api,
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
}

// With `shutdown: leave`, the executors still exist at the end of the record.
const FLIGHT = `
fleet: short
cluster: fake
shutdown: leave
config: {engine: none, healthy_after: 100ms}
groups: {one: {target: 3, image: worker}, two: {target: 2, image: worker}}
simulation: {start: 500ms, crash_rate: 60/min}
`;

function call(program, dir, ...args) {
  const { status, stderr } = spawnSync(program, args, { cwd: dir, encoding: "utf8" });
  assert.equal(status, 0, stderr);
}

// Generates a report file from a simulator test case, or from a new flight record if `what` is "flight". `change` may modify the
// embedded data. Returns the file's URL and the data.
export function report(what, change = () => {}) {
  const dir = mkdtempSync(join(tmpdir(), "evenkeel-report-"));
  process.once("exit", () => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, "page.html");
  if (what === "flight") {
    writeFileSync(join(dir, "fleet.yaml"), FLIGHT);
    call(command(), dir, "run", "fleet.yaml", "--for", "5s", "--record", "flight.jsonl");
    call(command(), dir, "report", "flight.jsonl", "-o", file);
  } else {
    call(locate("evenkeel-sim", "EVENKEEL_SIM", built("evenkeel-sim")), project, "report", what, "-o", file);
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
export async function visit(browser, url, { width = 1280, height = 900, scheme = "light" } = {}) {
  const context = await browser.newContext({ viewport: { width, height }, colorScheme: scheme, acceptDownloads: true });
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
