import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { hasErrorCode } from "#lib/errors.ts";

/** Below NodePorts and the kernel's ephemeral ports, which any connection could take before a test listens. */
const portMin = 20_000;
const portEnd = 30_000;

/** Ports of the loopback that nobody listens on now. */
export async function freePorts(count: number, address?: string): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) ports.add(await freePort(address));
  return [...ports];
}

export async function freePort(address = "127.0.0.1"): Promise<number> {
  for (;;) {
    const port = randomInt(portMin, portEnd);
    const server = createServer().listen(port, address);
    try {
      await once(server, "listening");
      await once(server.close(), "close");
      return port;
    } catch (thrown) {
      if (!hasErrorCode(thrown, "EADDRINUSE")) throw thrown;
    }
  }
}
