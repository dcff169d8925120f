import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { afterEach, expect, it, vi } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { BrokerListener, startListening } from "./broker-listener.ts";

const servers = [createServer(), createServer()] as const;
afterEach(() => {
  for (const server of servers) server.close();
});

it("a port that is taken is named with the setting that changes it", async () => {
  const [taker, late] = servers;
  await once(taker.listen(0, "127.0.0.1"), "listening");
  const { port } = taker.address() as AddressInfo;
  await expect(startListening(late, { address: "127.0.0.1", port }, "ports.mqtt")).rejects.toThrow(
    new RegExp(`^port ${port} on 127.0.0.1 is taken: .*change ports.mqtt in the board's identity.json$`),
  );
});

it("forgets clients that are silent, leave, or reset their connection before their first byte", async () => {
  const listener = new BrokerListener({
    address: "127.0.0.1",
    port: 0,
    setting: "ports.mqtt",
    minVersion: "TLSv1.3",
    requiresCertificate: true,
    handshakeMsMax: 100,
    connectionsMax: 10,
    logger: silentLogger,
    onConnection: () => {},
    credentials: await (await TestFleet.create()).board("b1"),
  });
  await listener.listen();
  const open = () => connect(listener.port, "127.0.0.1").resume();
  const silent = open();
  const leaving = open();
  const resetting = open();
  leaving.end();
  resetting.once("connect", () => resetting.resetAndDestroy());
  await once(silent, "close");
  await vi.waitFor(() => expect(listener.connectionCount).toBe(0));
  await listener.close(() => {});
});
