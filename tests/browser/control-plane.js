// Starts a real Kubernetes control plane with one simulated node. See tests/control-plane/README.md.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { built, locate, project } from "./helpers.js";

// A user of the control plane who has no permissions until a test grants them.
export const USER = "fleet-controller";

// Forwards a loopback port to `port`. While `isDown` is set, it resets all connections.
async function startProxy(port) {
  const clients = new Set();
  let isDown = false;
  const server = createServer((client) => {
    if (isDown) return client.resetAndDestroy();
    const upstream = connect(port, "127.0.0.1");
    clients.add(client);
    for (const [from, to] of [[client, upstream], [upstream, client]]) {
      from.on("error", () => {}).on("close", () => to.destroy()).pipe(to);
    }
    client.on("close", () => clients.delete(client));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const setDown = (value) => {
    isDown = value;
    if (isDown) for (const client of clients) client.destroy();
  };
  return { port: server.address().port, setDown, close: () => server.close() };
}

export async function startControlPlane() {
  const assets = locate("the control plane", "KUBEBUILDER_ASSETS", [join(project, "target/control-plane")]);
  const program = locate("control-plane", "EVENKEEL_CONTROL_PLANE", built("control-plane"));
  // The program runs until its standard input closes.
  const child = spawn(program, ["1"], { env: { ...process.env, KUBEBUILDER_ASSETS: assets }, stdio: ["pipe", "pipe", "inherit"] });
  const ended = once(child, "exit");
  const { value: admin } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  assert(admin, "the control plane did not start");

  const config = JSON.parse(readFileSync(admin, "utf8"));
  const { cluster } = config.clusters[0];
  const proxy = await startProxy(Number(new URL(cluster.server).port));
  cluster.server = `https://127.0.0.1:${proxy.port}`;
  config.users[0].user = { tokenFile: join(dirname(admin), `token-${USER}`) };
  const kubeconfig = `${admin}-browser`;
  writeFileSync(kubeconfig, JSON.stringify(config));
  return {
    // The kubeconfig of USER, whose requests pass through the proxy.
    kubeconfig,
    setUnreachable: proxy.setDown,
    // Runs kubectl as the administrator. No argument may contain a space.
    kubectl(line) {
      const options = [`--kubeconfig=${admin}`, `--cache-dir=${join(dirname(admin), "cache")}`];
      const { status, stdout, stderr } = spawnSync(join(assets, "kubectl"), [...options, ...line.split(" ")], { encoding: "utf8" });
      assert.equal(status, 0, stderr);
      return stdout;
    },
    async end() {
      proxy.close();
      child.stdin.end();
      await ended;
    },
  };
}
