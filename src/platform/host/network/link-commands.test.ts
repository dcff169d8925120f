import { expect, it } from "vitest";
import { createLinkCommands } from "./link-commands.ts";

const printing = (listing: unknown) => createLinkCommands(async () => JSON.stringify(listing));

it("addresses and routes of an unknown form are passed over", async () => {
  const known = { local: "10.42.1.1", prefixlen: 24, novelty: {} };
  expect(await printing([null, {}, { ifname: "bramble0", mtu: 1420, addr_info: [{}, known] }]).addresses()).toEqual([
    { link: "bramble0", address: "10.42.1.1", bits: 24, mtu: 1420 },
  ]);
  const routes = [{ nhid: 3 }, { dst: "10.42.2.0/24", prefsrc: "10.42.1.1", metrics: [{ rtt: 1 }, { mtu: 1300 }] }];
  expect(await printing(routes).routesVia("bramble-wg")).toEqual([
    { prefix: "10.42.2.0/24", source: "10.42.1.1", mtu: 1300 },
  ]);
});
