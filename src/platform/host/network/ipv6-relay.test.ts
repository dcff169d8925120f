import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { admitLanOf, Ipv6Relay } from "./ipv6-relay.ts";

/** A loopback address in IPv6's form, which also exists where IPv6 is switched off. */
const host = "::ffff:127.0.0.2";

async function startRelay(serve: (socket: Socket) => void) {
  const pod = createServer({ allowHalfOpen: true }, serve);
  await once(pod.listen(0, "127.0.0.1"), "listening");
  const { port } = pod.address() as AddressInfo;
  const relay = new Ipv6Relay({
    ...partContext(new VirtualClock()),
    address: "127.0.0.1",
    listAddresses: () => [host],
  });
  onTestFinished(async () => {
    await relay.stop();
    pod.close();
  });
  relay.setPorts([{ protocol: "TCP", port }]);
  await new Promise(setImmediate);
  return { relay, pod, dial: () => connect({ host, port }) };
}

it("relays a large answer that comes after the client has finished sending", async () => {
  const { dial } = await startRelay((socket) => {
    const chunks: Buffer[] = [];
    socket.on("data", (chunk: Buffer) => chunks.push(chunk)).on("end", () => socket.end(Buffer.concat(chunks)));
  });
  const sent = Buffer.alloc(4_000_000, "bramble");
  expect((await buffer(dial().end(sent))).equals(sent)).toBe(true);
});

it("resets a client whom nobody answers, and releases a port that is no longer published", async () => {
  const { relay, pod, dial } = await startRelay(() => {});
  pod.close();
  await expect(buffer(dial())).rejects.toThrow("ECONNRESET");
  relay.setPorts([]);
  await expect(buffer(dial())).rejects.toThrow("ECONNREFUSED");
});

it("admits the LAN and private VPNs, but not the internet", () => {
  const clients = ["2001:db8:1:2::9", "fe80::1%eth0", "fd7a:115c:a1e0::1", "2001:db8:1:3::9", "2606:4700::1", ""];
  expect(clients.filter(admitLanOf("2001:db8:1:2::1"))).toEqual(clients.slice(0, 3));
});
