// The dashboard of a fleet on a real control plane that refuses its pods, or cannot be reached.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { startControlPlane, USER } from "./control-plane.js";
import { launchBrowser, showsVerdict, until, withDashboard } from "./helpers.js";

const fleetFile = (namespace) => `
fleet: crunch
cluster: kube
namespace: ${namespace}
config: {engine: none, healthy_after: 100ms, owner: none}
groups: {workers: {target: 2, image: worker}}
`;

let browser;
let cluster;
before(async () => {
  cluster = await startControlPlane();
  cluster.kubectl("create clusterrole driver --verb=get,list,watch,patch,update,delete --resource=pods");
  cluster.kubectl("create clusterrole records --verb=* --resource=leases,events.events.k8s.io");
  cluster.kubectl("create clusterrole creator --verb=create --resource=pods");
  for (const role of ["driver", "records"]) cluster.kubectl(`create clusterrolebinding ${role} --clusterrole=${role} --user=${USER}`);
  browser = await launchBrowser();
});
after(async () => {
  await browser?.close();
  await cluster?.end();
});

const allowCreates = (namespace) => cluster.kubectl(`-n ${namespace} create rolebinding creator --clusterrole=creator --user=${USER}`);
const isHealthy = (fleet, page, count) => showsVerdict(fleet, page, { status: "well" }, new RegExp(`${count} of ${count}`));

// Runs `body` with a fleet at its target, in a namespace of its own.
function withFleet(namespace, body) {
  cluster.kubectl(`create namespace ${namespace}`);
  allowCreates(namespace);
  return withDashboard(browser, fleetFile(namespace), { env: { KUBECONFIG: cluster.kubeconfig } }, async (fleet, page) => {
    await isHealthy(fleet, page, 2);
    await body(fleet, page);
  });
}

test("shows a full quota with the server's message", () => withFleet("quota", async (fleet, page) => {
  cluster.kubectl("-n quota create quota small --hard=pods=3");
  await until("the quota is in effect", () => cluster.kubectl("-n quota get quota small -o jsonpath={.status.used.pods}") === "2");
  await fleet.api("/v1/groups/workers", "PUT", { target: 5 });
  await showsVerdict(fleet, page, { status: "broken" }, /3 of 5/, /exceeded quota: small/);
  await showsVerdict(fleet, page, { status: "broken", group: "workers" }, /quota/);
  await fleet.api("/v1/groups/workers", "PUT", { target: 3 });
  await isHealthy(fleet, page, 3);
}));

test("shows a missing permission until it is granted", () => withFleet("rights", async (fleet, page) => {
  cluster.kubectl("-n rights delete rolebinding creator");
  await fleet.api("/v1/groups/workers", "PUT", { target: 3 });
  await showsVerdict(fleet, page, { status: "broken" }, /2 of 3/, /cannot create resource "pods"/);
  allowCreates("rights");
  await isHealthy(fleet, page, 3);
}));

test("shows an unreachable server, also at the target", () => withFleet("outage", async (fleet, page) => {
  cluster.setUnreachable(true);
  try {
    await page.locator("#verdict:not([data-status=well])", { hasText: /unreachable|be reached/ }).waitFor();
    assert.doesNotMatch(await page.title(), /^✓/);
    await fleet.api("/v1/groups/workers", "PUT", { target: 3 });
    await showsVerdict(fleet, page, { status: "differs" }, /2 of 3/, /unreachable|be reached/);
  } finally {
    cluster.setUnreachable(false);
  }
  await isHealthy(fleet, page, 3);
}));
