import { describe, expect, it } from "vitest";
import { findCurrentAddress } from "./current-address.ts";

const ipv4 = (address: string, internal = false) => ({ address, family: "IPv4" as const, internal });
const lo = [ipv4("127.0.0.1", true)];
const routes = [
  "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT",
  "wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0",
  "eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0",
  "eth1\t0001630A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0",
  "",
].join("\n");

describe("a board's present address", () => {
  it.each([
    ["is the former one as long as it has that", { eth0: [ipv4("10.99.0.7"), ipv4("192.168.1.11")] }, "192.168.1.11"],
    ["is none while no link is up", { lo }, undefined],
    ["is no container's", { lo, docker0: [ipv4("172.17.0.1")], "bramble-wg": [ipv4("10.42.1.1")] }, undefined],
    ["is the new one", { lo, eth0: [ipv4("192.168.7.20")] }, "192.168.7.20"],
    [
      "is on the way out",
      { wlan0: [ipv4("192.168.1.12")], eth0: [ipv4("10.0.0.5")], eth1: [ipv4("192.168.1.9")] },
      "10.0.0.5",
    ],
    [
      "is the likest of several",
      { eth0: [ipv4("10.0.0.5"), ipv4("192.168.1.13"), ipv4("192.168.3.1")] },
      "192.168.1.13",
    ],
    ["may be on another link than the way out", { eth1: [ipv4("10.99.1.5")] }, "10.99.1.5"],
  ])("%s", (_, interfaces, expected) => {
    expect(findCurrentAddress("192.168.1.11", interfaces, routes)).toBe(expected);
  });
});
