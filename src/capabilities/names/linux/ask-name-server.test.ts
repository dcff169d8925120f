import { expect, it } from "vitest";
import { askNameServer } from "./ask-name-server.ts";

it("has no answer from an address that cannot be connected to", async () => {
  // The socket is one for IPv4, so that the system refuses the address.
  expect(await askNameServer({ address: "::1", port: 53 }, "cluster.local", "SOA", 60_000)).toBeUndefined();
});
