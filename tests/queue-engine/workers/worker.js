// The queue engine's worker, on Node.

const net = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");

const SILENCE_MS = 15000;

async function serve() {
  const socket = net.connect(7000, "engine");
  socket.setTimeout(SILENCE_MS, () => socket.destroy(new Error("the driver is silent")));
  socket.write(`${process.env.EVENKEEL_EXECUTOR_ID}\n`);
  // The driver sends one short line, and then waits for its result.
  for await (const line of socket) {
    for (const factor of [1, 2, 3]) {
      await sleep(1000);
      socket.write(`${factor * Number(line)}\n`);
    }
    socket.write("end\n");
  }
}

async function main() {
  process.on("SIGTERM", () => {
    console.log("stopping at SIGTERM");
    process.exit(0);
  });
  for (;;) {
    await serve().catch((error) => console.error(`connecting again: ${error.message}`));
    await sleep(1000);
  }
}

main();
