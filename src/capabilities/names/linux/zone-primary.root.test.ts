import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { endProcess } from "#platform/host/lasting-process.ts";
import { freePort } from "#test/support/free-ports.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";
import { renderServerConfig } from "../board/server-config.ts";
import { Zone } from "../board/zone.ts";
import { queryZoneSerial } from "./name-server.ts";
import { detectSupportedSettings, startServer } from "./server-process.ts";
import { ZonePrimary } from "./zone-primary.ts";

it("notifies a real unbound until it has the zone, also if it had the zone before the first notice", async () => {
  const clock = new VirtualClock();
  const zone = new Zone("cluster.local.", "ns.cluster.local.");
  const primary = await ZonePrimary.open(await freePort(), { zones: () => [zone], domain: "cluster.local", clock });
  onTestFinished(() => primary.close());
  const place = { address: `${loopbackNetwork}.0.3`, port: 10_053 };
  const zones = { zones: [zone.name], computedZone: "pod.", primaryPort: primary.port };
  const config = { ...place, ...zones, clients: "127.0.0.0/8", forwarders: [] };
  const server = await startServer(renderServerConfig(config, await detectSupportedSettings()), silentLogger);
  onTestFinished(() => endProcess(server));
  const retriesLeft = () => {
    clock.advance(10_000);
    return clock.pending;
  };
  await expect.poll(() => queryZoneSerial(place, zone.name)).toBe(1);
  primary.notify(place);
  await expect.poll(retriesLeft).toBe(0);

  zone.change([], ["web.cluster.local. A 10.43.0.7"]);
  primary.notify(place);
  expect(retriesLeft()).toBe(1);
  await expect.poll(retriesLeft).toBe(0);
  await expect.poll(() => queryZoneSerial(place, zone.name)).toBe(2);
});
