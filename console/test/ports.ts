/** Reserves loopback ports, by the protocol that `crates/runtime/ports` describes. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:net";

const FIRST_PORT = 10_240;
const BLOCK_PORTS = 64;
const BLOCKS = 252;

const unused: number[] = [];

/** Reservations run one after another. */
let queue: Promise<unknown> = Promise.resolve();

/** A listener that does not keep the process alive; none if the port is in use. */
async function listen(port: number): Promise<Server | undefined> {
  const server = createServer().listen(port, "127.0.0.1").unref();
  return once(server, "listening").then(
    () => server,
    () => undefined,
  );
}

async function lockBlock(): Promise<number[]> {
  const start = randomInt(BLOCKS);
  for (let step = 0; step < BLOCKS; step++) {
    const first = FIRST_PORT + ((start + step) % BLOCKS) * BLOCK_PORTS;
    const lock = await listen(first);
    if (!lock) continue;
    const ports = Array.from({ length: BLOCK_PORTS - 1 }, (_, index) => first + 1 + index);
    const probes = await Promise.all(ports.map(listen));
    await Promise.all(probes.map((it) => it && once(it.close(), "close")));
    if (probes.every(Boolean)) return ports;
    lock.close();
  }
  throw new Error(`no block of ports from ${FIRST_PORT} on is free; stop servers that use them`);
}

/** Distinct ports that no other test gets while this process runs. */
export function reservePorts(count: number): Promise<number[]> {
  const reserved = queue.then(async () => {
    while (unused.length < count) unused.push(...(await lockBlock()));
    return unused.splice(0, count);
  });
  queue = reserved;
  return reserved;
}
