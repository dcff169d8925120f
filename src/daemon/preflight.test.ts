import { describe, expect, it } from "vitest";
import type { RequirementFacts } from "#doctor/facts.ts";
import { missingRequirements, overlappingNetworks } from "./preflight.ts";

const good: RequirementFacts = {
  platform: "linux",
  uid: 0,
  programs: {
    ip: true,
    wg: true,
    nft: true,
    nsenter: true,
    "wireguard-go": false,
    dockerd: false,
    podman: false,
    unbound: false,
    arping: false,
  },
  kernelWireguard: true,
  engine: "answers",
  engineName: "docker",
  engineSocket: "/var/run/docker.sock",
};

describe("missingRequirements", () => {
  it("lets a board run that has all it needs, with either WireGuard", () => {
    expect(missingRequirements(good)).toEqual([]);
    const userspace = { ...good, kernelWireguard: false, programs: { ...good.programs, "wireguard-go": true } };
    expect(missingRequirements(userspace)).toEqual([]);
  });

  it.each<[string, Partial<RequirementFacts>, RegExp]>([
    ["another system", { platform: "darwin", uid: 501 }, /on Linux/],
    ["no root, whatever else is missing", { uid: 1000, engine: "refused" }, /root.*sudo/],
    ["a missing tool", { programs: { ...good.programs, nft: false } }, /^nft is missing: apt-get install nftables$/],
    [
      "missing tools",
      { programs: { ...good.programs, ip: false, wg: false } },
      /^ip, wg are missing: apt-get install iproute2 wireguard-tools$/,
    ],
    ["no WireGuard", { kernelWireguard: false }, /apt-get install wireguard-go/],
    ["no engine", { engine: "absent" }, /docker\.sock: apt-get install docker\.io/],
    [
      "an engine that has never run",
      { programs: { ...good.programs, dockerd: true, unbound: true }, engine: "absent" },
      /enable --now/,
    ],
    ["an engine that is stopped", { engine: "refused" }, /systemctl start docker/],
    ["an engine that hangs", { engine: "silent" }, /does not answer/],
    ["no Podman", { engineName: "podman", engine: "absent" }, /no Podman engine .* apt-get install podman crun/],
    [
      "only Podman",
      { programs: { ...good.programs, podman: true }, engine: "absent" },
      /or use Podman: bramble engine podman/,
    ],
    ["an engine elsewhere", { engine: "unsupported", engineSocket: "tcp://10.0.0.9:2375" }, /not a local socket/],
  ])("names one requirement for %s", (_, facts, line) => {
    const missing = missingRequirements({ ...good, ...facts });
    expect(missing).toHaveLength(1);
    expect(missing[0]).toMatch(line);
  });
});

describe("overlappingNetworks", () => {
  const header = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n";
  const root = (...routes: string[]) => ({
    text: async () => header + routes.join("\n"),
    run: async () => Promise.reject(new Error("ip is missing")),
  });

  it("names a VPN with addresses of the fleet, and what to do", async () => {
    const vpn = "tun0 00002B0A 00000000 0001 0 0 0 0000FFFF 0 0 0";
    expect(await overlappingNetworks({ podCidr: "10.42.0.0/16" }, root(vpn))).toEqual([
      "the network 10.43.0.0/16 on tun0 overlaps with 10.43.0.0/16, the range for Services: give the network on tun0 other addresses, or create the fleet with another range: bramble init --service-cidr 10.143.0.0/16",
    ]);
    expect(await overlappingNetworks({ podCidr: "10.42.0.0/16", serviceCidr: "10.143.0.0/16" }, root(vpn))).toEqual([]);
  });

  it("names a VPN that has its routes in a table of its own, if a rule uses that table", async () => {
    const listing = (...tables: string[]) => ({
      text: async () => undefined,
      run: async (command: readonly string[]) =>
        JSON.stringify(
          command.includes("rule")
            ? tables.map((table) => ({ priority: 5270, src: "all", table }))
            : [
                { dst: "default", gateway: "192.168.1.1", dev: "eth0", flags: [] },
                { type: "throw", dst: "10.42.0.0/16", table: "52", flags: [] },
                { dst: "10.42.7.9", dev: "tailscale0", table: "52", flags: [] },
                { type: "local", dst: "10.42.7.1", dev: "eth0", table: "local", flags: [] },
              ],
        ),
    });
    const range = { podCidr: "10.42.0.0/16" };
    expect(await overlappingNetworks(range, listing("local", "52", "main"))).toEqual([
      expect.stringMatching(/^the network 10\.42\.7\.9\/32 on tailscale0 overlaps with 10\.42\.0\.0\/16/),
    ]);
    expect(await overlappingNetworks(range, listing("local", "main"))).toEqual([]);
  });

  it("is content with the fleet's own network, and a default route", async () => {
    const own = "bramble0 00002B0A 00000000 0001 0 0 0 0000FFFF 0 0 0";
    const way = "eth0 00000000 0101A8C0 0003 0 0 0 00000000 0 0 0";
    expect(await overlappingNetworks({ podCidr: "10.42.0.0/16" }, root(own, way))).toEqual([]);
  });
});
