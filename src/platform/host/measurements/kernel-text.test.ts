/** What the kernel and its tools print, as this machine's versions print it. */
import { describe, expect, it } from "vitest";
import { parseAddress } from "#lib/ipv4.ts";
import { parseDump, parseTraffic } from "../../wireguard/parse-dump.ts";
import { parseSentPackets } from "../network/packets-sent.ts";
import { localAddresses, parseInterfaceNames } from "../network/pod-links.ts";
import { parseRetransmissions } from "../network/resent-packets.ts";
import { boardUsage } from "./board-meter.ts";
import { readKernelFile } from "./kernel-text.ts";

it("a file that this kernel does not have is empty", () => {
  expect(readKernelFile("/proc/self/stat")).toContain(`${process.pid} (`);
  expect(readKernelFile("/proc/self/no-such-file")).toBe("");
});

it("wg show dump", () => {
  const dump = [
    "cHJpdmF0ZQ==\tcHVibGlj\t51820\toff",
    "cGVlcjI=\t(none)\t10.99.0.2:51820\t10.42.2.0/24\t1763719345\t4244\t4040\t25",
    "cGVlcjM=\t(none)\t(none)\t(none)\t0\t0\t0\toff",
    "",
  ].join("\n");
  expect(parseDump(dump)).toEqual([
    {
      publicKey: "cGVlcjI=",
      endpoint: "10.99.0.2:51820",
      allowedIps: ["10.42.2.0/24"],
      keepaliveSeconds: 25,
      handshakeSeconds: 1763719345,
      receivedBytes: 4244,
      sentBytes: 4040,
    },
    {
      publicKey: "cGVlcjM=",
      endpoint: undefined,
      allowedIps: [],
      keepaliveSeconds: undefined,
      handshakeSeconds: undefined,
      receivedBytes: 0,
      sentBytes: 0,
    },
  ]);
  expect(parseTraffic(dump)).toEqual([
    {
      publicKey: "cGVlcjI=",
      endpoint: "10.99.0.2:51820",
      handshakeSeconds: 1763719345,
      receivedBytes: 4244,
      sentBytes: 4040,
    },
    { publicKey: "cGVlcjM=", endpoint: undefined, handshakeSeconds: undefined, receivedBytes: 0, sentBytes: 0 },
  ]);
});

it("/proc/net/tcp", () => {
  const text = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:192B 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1198 1 0 100 0 0 10 0
  10: 0102630A:22B3 0202630A:C48E 01 0000003E:00000000 01:00000034 00000002     0        0 1201 2 0 20 4 1 10 -1
  11: 0102630A:22B3 0302630A:9F10 01 00000000:00000000 00:00000000 00000000     0        0 1207 1 0 20 4 1 10 -1
  12: 0102630A:22B3 0402630A:9F10 01 00000002:00000000 04:00000050 00000000     0        3 1209 2 0 20 4 1 10 -1
`;
  expect(Array.from(parseRetransmissions(text))).toEqual([
    [`8883 ${parseAddress("10.99.2.2")} 50318`, 2],
    [`8883 ${parseAddress("10.99.2.3")} 40720`, 0],
    [`8883 ${parseAddress("10.99.2.4")} 40720`, 3],
  ]);
});

it("/proc/net/dev", () => {
  const text = `Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo:       0       0    0    0    0     0          0         0        0       0    0    0    0     0       0          0
pod4f1c2d3eaaaa: 12 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0
`;
  expect(parseInterfaceNames(text)).toEqual(["lo", "pod4f1c2d3eaaaa"]);
});

describe("/proc/net/fib_trie", () => {
  it("tells a host's own addresses from networks and broadcasts", () => {
    const text = `Main:
  +-- 10.42.1.0/24 2 0 2
     |-- 10.42.1.0
        /24 link UNICAST
     |-- 10.42.1.7
        /32 host LOCAL
     |-- 10.42.1.255
        /32 link BROADCAST
`;
    expect(localAddresses(text)).toEqual(["10.42.1.7"]);
    expect(localAddresses("")).toEqual([]);
  });
});

it("/proc/stat and /proc/meminfo", () => {
  const stat = "cpu  100 5 50 9000 40 3 2 1 0 0\ncpu0 100 5 50 9000 40 3 2 1 0 0\nintr 1\n";
  const memory = "MemTotal:        1000 kB\nMemFree:          100 kB\nMemAvailable:     600 kB\n";
  expect(boardUsage(stat, memory)).toEqual({ cpuNs: 1_610_000_000, memoryBytes: 400 * 1024 });
});

it("/proc/net/dev, of one link", () => {
  const dev = [
    "Inter-|   Receive                                                |  Transmit",
    " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed",
    "    lo: 3286862   15430    0    0    0     0          0         0  3286862   15430    0    0    0     0       0          0",
    "bramble-wg:  844      7    0    0    0     0          0         0     1020       9    0    0    0     0       0          0",
  ].join("\n");
  expect(parseSentPackets("bramble-wg", dev)).toBe(9);
  expect(parseSentPackets("bramble0", dev)).toBe(0);
});
