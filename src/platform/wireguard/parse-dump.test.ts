import { expect, it } from "vitest";
import { parseDump } from "./parse-dump.ts";

it("warnings and further columns in a dump are passed over", () => {
  const lines = [
    "Warning: something new",
    "private\tpublic\t51820\toff\tmore",
    "key\t(none)\t10.99.0.2:51820\t10.42.2.0/24\t1700000000\t10\t20\t25\tmore",
    "Another warning",
  ];
  expect(parseDump(lines.join("\n"))).toEqual([
    {
      publicKey: "key",
      endpoint: "10.99.0.2:51820",
      allowedIps: ["10.42.2.0/24"],
      keepaliveSeconds: 25,
      handshakeSeconds: 1_700_000_000,
      receivedBytes: 10,
      sentBytes: 20,
    },
  ]);
});
