// Takes the screenshots for the docs in both themes: npm run pictures

import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { launchBrowser, run, until, visit } from "./helpers.js";

const dir = fileURLToPath(new URL("../../docs/pictures", import.meta.url));

const BUSY = `
fleet: orders
cluster: fake
config: {engine: none, healthy_after: 1s, max_failures: 100}
groups:
  ingest: {target: 40, image: worker}
  join: {target: 24, image: worker}
  train: {target: 8, image: worker}
simulation: {seed: 7, nodes: 12, start: 1s, crash_rate: 20/min, node_loss: 2/min, pod_gc: 3s, node_return: 10s}
`;
const HALTED = `
fleet: orders
cluster: fake
config: {engine: none, healthy_after: 1s, max_failures: 5}
groups:
  ingest: {target: 40, image: worker}
  train: {target: 8, image: worker}
simulation: {seed: 3, nodes: 12, start: 1s, crash_rate: 90/min}
`;

const waitForVerdict = (page) => page.locator("#verdict[data-status]").waitFor();
const waitForHeadline = (page, word) => page.locator("#verdict-headline", { hasText: word }).waitFor();

async function screenshot(browser, url, name, prepare, size = {}) {
  for (const scheme of ["light", "dark"]) {
    const { page, close } = await visit(browser, url, { width: 1200, height: 780, ...size, scheme });
    await prepare(page);
    // Let the page finish drawing.
    await page.waitForTimeout(1500);
    await page.screenshot({ path: join(dir, `${name}-${scheme}.png`) });
    await close();
  }
}

mkdirSync(dir, { recursive: true });
const browser = await launchBrowser();
const busy = await run(BUSY);
const halted = await run(HALTED);
try {
  // Run long enough for the charts to show some history.
  await until("some have failed", async () => (await busy.api("/v1/fleet")).now > 25_000);
  const openLoss = async (page) => {
    await waitForVerdict(page);
    await page.locator("#notices li", { hasText: "lost" }).getByRole("button").first().click();
    await page.locator("#detail .history li").first().waitFor();
  };
  await screenshot(browser, busy.url, "dashboard", openLoss);
  await screenshot(browser, busy.url, "telephone", waitForVerdict, { width: 360, height: 720 });
  await screenshot(browser, `${busy.url}/past`, "past", waitForVerdict);
  await screenshot(browser, halted.url, "halted", (page) => waitForHeadline(page, "Halted."), { height: 480 });
} finally {
  await Promise.all([busy.end(), halted.end()]);
  await browser.close();
}
// pngquant (a Debian package), if installed, shrinks the files to about a third.
const all = readdirSync(dir).filter((name) => name.endsWith(".png"));
spawnSync("pngquant", ["--force", "--strip", "--skip-if-larger", "--ext", ".png", ...all], { cwd: dir, stdio: "inherit" });
