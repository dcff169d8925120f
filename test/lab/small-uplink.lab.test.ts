/** A board behind an uplink that has a small MTU and drops larger packets silently, and with many connections. */
import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { type Lab, upLab } from "./lab.ts";
import { uplinkAddress } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-small-uplink";
const fileBytes = 10_000_000;
const port = 8_098;

/** It stands outside the fleet, and answers a GET with a large file and a POST with the size of its body. */
const server = createServer((request, response) => {
  void buffer(request).then(({ length }) => response.end(length > 0 ? String(length) : Buffer.alloc(fileBytes)));
});

/** Each datagram takes one entry of the table, and none leaves the board. */
const fillTable = `
import socket
limit = int(open("/proc/sys/net/netfilter/nf_conntrack_max").read())
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for each in range(int(limit * 0.93)):
    sender.sendto(b"", (f"127.1.0.{1 + each // 30000}", 30000 + each % 30000))
`;

describe("a board at a site with an MTU of 1358", { tags: "long" }, () => {
  let lab: Lab;
  let url: string;
  const onBoard = (script: string) => lab.on("b2")(["bash", "-ec", script]);
  const inPod = (script: string) => lab.kubectl(["exec", "client", "--", "sh", "-c", script]);
  const wget = (options = "") => `busybox timeout 20 busybox wget -qO- ${options} ${url}`;
  const download = async (run: typeof inPod) => Number(await run(`${wget()} | busybox wc -c`));

  beforeAll(async () => {
    await removeLab(name);
    const uplinks = { mtu: 1_358, isMtuSilent: true };
    lab = await upLab({ name, boards: 2, voters: 1, sites: 1, uplinks, bramble: true, systems: [], say: () => {} });
    const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
    await once(server.listen(port, address), "listening");
    url = `http://${address}:${port}/`;
    await lab.load("hello");
    await lab.kubectl(["run", "client", "--image=bramble/hello:1", '--overrides={"spec":{"nodeName":"b2"}}']);
    await lab.kubectl(["wait", "pod/client", "--for=condition=Ready", "--timeout=120s"]);
  }, 300_000);
  afterAll(async () => {
    server.close().closeAllConnections();
    await lab?.down();
  }, 120_000);

  it("downloads and uploads 10 MB, in a pod and by itself, although its own link has 1500", async () => {
    expect([await download(inPod), await download(onBoard)]).toEqual([fileBytes, fileBytes]);
    const upload = `busybox yes | busybox head -c ${fileBytes} >/up; ${wget("--post-file=/up")}`;
    expect(Number(await inPod(upload))).toBe(fileBytes);
  });

  it("does so where its own link is still smaller, as a modem's may be", async () => {
    await lab.uplink("s1", { mtu: 1_100 });
    await onBoard("ip link set eth0 mtu 1100");
    expect(await download(inPod)).toBe(fileBytes);
    await onBoard("ip link set eth0 mtu 1500");
    await lab.uplink("s1", { mtu: 1_358 });
  });

  it("would hang without Bramble's rules", async () => {
    await onBoard("nft flush chain ip bramble segments_to");
    expect(await download(inPod)).toBeLessThan(fileBytes);
  });

  it("shows a nearly full table of connections on its Node, until it has emptied", async () => {
    const reasons = async () => {
      const node = nodeSchema.parse(JSON.parse(await lab.kubectl(["get", "node", "b2", "-o", "json"])));
      return healthOf(node).map(({ reason }) => reason);
    };
    await onBoard("sysctl -qw net.netfilter.nf_conntrack_udp_timeout=300");
    await lab.on("b2")(["/usr/bin/python3", "-c", fillTable]);
    await eventually(async () => expect(await reasons()).toContain("ConnectionTableFull"));
    await onBoard("conntrack --flush");
    await eventually(async () => expect(await reasons()).not.toContain("ConnectionTableFull"));
  }, 300_000);
});
