/** The guide "From outside the house": real boards at two places, joined by forwarded ports or by a VPN. */
import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { eventually } from "#test/lab/wait-until.ts";
import { kubectlProgram as kubectl } from "#test/support/apiserver/streams/run-kubectl.ts";
import { RunningBoard } from "#test/support/daemon/running-board.ts";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import {
  endMsMax,
  homeGateway,
  startHome,
  startHomeWithRouter,
  TestLan,
} from "#test/support/platform/host/test-lan.ts";

const name = "home.example.org";
const voterAddress = "192.168.1.11";

const forwardedPorts = `table ip forwarded {
	chain in {
		type nat hook prerouting priority dstnat
		iifname "wan" tcp dport { 6443, 8883 } dnat to ${voterAddress}
		iifname "wan" udp dport 51820 dnat to ${voterAddress}
	}
}
`;

/** Tailscale's rules for marks, in their form for nftables. */
const tailscaleMarks = `table ip mangle {
	chain PREROUTING {
		type filter hook prerouting priority mangle
		ct state established,related ct mark & 0x00ff0000 != 0 meta mark set ct mark & 0x00ff0000
	}
}
`;

/** Lets `name` lead to `address` on this machine only. */
async function resolveName(machine: BareBoard, address: string): Promise<void> {
  const hosts = join(machine.directory, "hosts");
  await writeFile(hosts, `127.0.0.1 localhost\n${address} ${name}\n`);
  await machine.run(["mount", "--bind", hosts, "/etc/hosts"]);
}

/** Sets a machine up as Tailscale does with an exit node and access to the LAN. */
async function joinTailnet(tailnet: TestLan, machine: BareBoard, address: string): Promise<void> {
  await tailnet.plugIn(machine, "tailscale0", address);
  const lines = [
    "address flush dev tailscale0",
    `address add ${address}/32 dev tailscale0`,
    "link set tailscale0 mtu 1280",
    "route add default dev tailscale0 table 52",
    "route add throw 192.168.1.0/24 table 52",
    "rule add priority 5210 fwmark 0x80000/0xff0000 lookup main",
    "rule add priority 5230 fwmark 0x80000/0xff0000 lookup default",
    "rule add priority 5250 fwmark 0x80000/0xff0000 unreachable",
    "rule add priority 5270 lookup 52",
  ];
  await machine.run(["ip", "-4", "-batch", "-"], `${lines.join("\n")}\n`);
  await machine.run(["nft", "-f", "-"], tailscaleMarks);
}

async function plugInAt(lan: TestLan, address: string): Promise<RunningBoard> {
  const board = await RunningBoard.plugIn(lan, address);
  await board.setGateway(homeGateway);
  return board;
}

async function createToken(voter: RunningBoard): Promise<string> {
  return /BR1\S+/.exec(await voter.bramble("token create"))?.[0] ?? "";
}

/** Returns kubectl on a laptop, with the kubeconfig that the guide makes. */
async function setUpKubectl(laptop: BareBoard, voter: RunningBoard, server: string) {
  const kubeconfig = join(laptop.directory, "kubeconfig");
  await writeFile(kubeconfig, await voter.bramble("access grant laptop --role cluster-admin"));
  const options = ["--kubeconfig", kubeconfig, "--cache-dir", join(laptop.directory, "cache")];
  const run = (line: string, input?: string) => laptop.run([kubectl, ...options, ...line.split(" ")], input);
  await run(`config set-cluster bramble --server https://${server}:6443`);
  return run;
}

/** A Service with nine NodePorts from 30000 on, which all lead to port 8080 of `address`. */
function describeService(address: string): string {
  const names = Array.from({ length: 9 }, (_, index) => `p${index}`);
  const ports = names.map((name, index) => ({ name, port: 80 + index, nodePort: 30_000 + index }));
  const service = { apiVersion: "v1", kind: "Service", metadata: { name: "web" }, spec: { type: "NodePort", ports } };
  const endpoints = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { name: "web", labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    ports: names.map((name) => ({ name, port: 8080 })),
    endpoints: [{ addresses: [address] }],
  };
  return JSON.stringify({ apiVersion: "v1", kind: "List", items: [service, endpoints] });
}

describe.concurrent("a fleet at two places", { timeout: 600_000 }, () => {
  it("works through forwarded ports and a name, also after the public address changes", async ({ onTestFinished }) => {
    const internet = await TestLan.start(onTestFinished);
    const { home, router } = await startHomeWithRouter(internet, "10.99.0.101");
    await router.run(["nft", "-f", "-"], forwardedPorts);
    const barn = await startHome(internet, "10.99.0.102");
    const voter = await plugInAt(home, voterAddress);
    await voter.found("--server-name", name);
    const token = await createToken(voter);

    // Both places have the same range, and this board even has the voter's address.
    const joined = await plugInAt(barn, voterAddress);
    await resolveName(joined.machine, "10.99.0.101");
    await joined.bramble(`join ${name} --token ${token} --name b2 --label bramble.io/site=barn`);
    joined.start();

    // This board joins at home, and is carried to the barn.
    const carried = await plugInAt(home, "192.168.1.13");
    await resolveName(carried.machine, "10.99.0.101");
    await carried.bramble(`join ${voterAddress} --token ${token} --name b3`);
    carried.start();
    const meshOfVoter = await voter.meshAddressOf("b1");
    await eventually(() => carried.ping(meshOfVoter));
    await carried.stop();
    await carried.machine.run(["ip", "link", "del", "eth0"]);
    await barn.plugIn(carried.machine, "eth0", "192.168.1.13");
    await carried.setGateway(homeGateway);
    carried.start();

    const expectWorking = async (board: RunningBoard) => {
      await eventually(() => board.ping(meshOfVoter));
      const version = ["curl", "-ksS", "--max-time", "3", "https://10.43.0.1/version"] as const;
      await eventually(async () => expect(await board.machine.run(version)).toContain("gitVersion"));
    };
    await Promise.all([joined, carried].map(expectWorking));

    const laptop = await startBareBoard();
    onTestFinished(() => laptop.stop(), endMsMax);
    await internet.plugIn(laptop, "eth0", "10.99.0.9");
    await resolveName(laptop, "10.99.0.101");
    const run = await setUpKubectl(laptop, voter, name);
    await eventually(async () => expect((await run("get nodes")).match(/ Ready /g)).toHaveLength(3));
    const browse = ["curl", "-ksS", "-H", "sec-fetch-site: none", "-H", "sec-fetch-dest: document"] as const;
    const open = (...headers: string[]) => laptop.run([...browse, ...headers, `https://${name}:6443/dashboard`]);
    expect(await open()).toContain("<script");
    expect(await open("-H", "host: other.example.org")).toContain("serverName: [other.example.org]");

    await router.run(["ip", "address", "flush", "dev", "wan"]);
    await router.run(["ip", "address", "add", "10.99.0.111/24", "dev", "wan"]);
    for (const { machine } of [joined, carried]) await resolveName(machine, "10.99.0.111");
    await Promise.all([joined, carried].map(expectWorking));
    expect(await carried.bramble("status")).toMatch(/b3.* Ready/);
  });

  it("works through a VPN that has Tailscale's routes, marks and packet size", async ({ onTestFinished }) => {
    const tailnet = await TestLan.start(onTestFinished);
    const voter = await plugInAt(await TestLan.start(onTestFinished), voterAddress);
    const remote = await plugInAt(await TestLan.start(onTestFinished), "192.168.1.12");
    const laptop = await startBareBoard();
    onTestFinished(() => laptop.stop(), endMsMax);
    await voter.found("--server-name", "100.64.0.1");
    for (const [index, machine] of [voter.machine, remote.machine, laptop].entries()) {
      await joinTailnet(tailnet, machine, `100.64.0.${index + 1}`);
    }
    await remote.bramble(`join 100.64.0.1 --token ${await createToken(voter)} --name b2 --address 192.168.1.12`);
    remote.start();
    await eventually(async () => voter.ping(await voter.meshAddressOf("b2")));

    const answer = `http.createServer((_, response) => response.end("x".repeat(100_000))).listen(8080, "0.0.0.0")`;
    const server = spawn("nsenter", [`--net=/proc/${remote.machine.pid}/ns/net`, process.execPath, "-e", answer]);
    onTestFinished(() => void server.kill());
    const run = await setUpKubectl(laptop, voter, "100.64.0.1");
    await run("create --validate=false -f -", describeService(await voter.meshAddressOf("b2")));
    // The mark of the ninth port has the bits by which Tailscale recognizes its own packets.
    for (const port of [30_000, 30_008]) {
      const download = ["curl", "-sS", "--max-time", "3", `http://100.64.0.1:${port}`] as const;
      await eventually(async () => expect(await laptop.run(download)).toHaveLength(100_000));
    }
    const routes = ["ip", "route", "show", "dev", "bramble-wg"] as const;
    await eventually(async () => expect(await remote.machine.run(routes)).toContain("mtu 1200"));
    const rules = await voter.machine.run(["ip", "-4", "rule", "show"]);
    expect(rules.match(/^(5066|31065):/gm)).toHaveLength(3);
  });
});
