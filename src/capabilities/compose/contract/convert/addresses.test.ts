import { describe, expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const project = (a: string, b = "", networks = "{}") =>
  `services:\n  a: {image: a, ${a}}\n  b: {image: b, ${b}}\nnetworks: ${networks}`;
const at = (address: string) => `networks: {net: {ipv4_address: ${address}}}`;
const bridge = "{net: {ipam: {driver: default, config: [{subnet: 172.20.0.0/24}]}}}";
const macvlan = "{net: {driver: macvlan, driver_opts: {parent: eth0}, ipam: {config: [{subnet: 192.168.1.0/24}]}}}";
const onBoard = { board: "shed", isOnBoard: true };

describe("ipv4_address", () => {
  it("needs no warning on a bridge network, and leaves the LAN alone", () => {
    const { find, notes } = converted(project(at("172.20.0.2"), `${at("172.20.0.3")}, dns: 172.20.0.2`, bridge));
    expect(notes).toEqual([]);
    expect(find("Service", "a-fixed").metadata.annotations).toEqual({ "bramble.io/fixed-addresses": "172.20.0.2" });
    expect(find("Service", "a-fixed").spec.externalIPs).toBeUndefined();
  });

  it.each([
    [macvlan, false],
    ["{net: {external: true}}", true],
  ])("is an external IP on %s", (networks, isPublished) => {
    const { find, names, notes } = converted(project(`${at("192.168.1.50")}, ports: [53:53]`, "", networks));
    expect(find("Service", "a-fixed").spec.externalIPs).toEqual(["192.168.1.50"]);
    expect(names.includes("Service a-ports")).toBe(isPublished);
    expect(notes).toEqual([expect.stringContaining("gets no broadcasts")]);
  });
});

it.each([
  [project(at("172.20.0"), "", bridge), "is not an IPv4 address"],
  [project(at("172.21.0.2"), "", bridge), "choose an address in 172.20.0.0/24"],
  [project(at("172.20.0.2"), at("172.20.0.2"), bridge), "a has the same address"],
  [project(`${at("172.20.0.2")}, scale: 2`, "", bridge), "several containers"],
  [project(`${at("172.20.0.2")}, command: --bind 172.20.0.2`, "", bridge), "cannot listen on its fixed address"],
  [project(at("172.20.0.2"), "environment: {HOST: 172.20.0.1}", bridge), "the gateway 172.20.0.1 does not exist"],
  [project(at("172.20.0.2"), "environment: {TRUST: 172.20.0.0/24}", bridge), "add the range of pods"],
  [project(at("172.20.0.2"), "network_mode: host, environment: {DB: 172.20.0.2}", bridge), "use the name a"],
  [project("networks: [net], dns: 172.20.0.2", "", "{net: {external: true}}"), "in the same namespace"],
  [project("networks: [net]", "", macvlan), "choose one with ipv4_address"],
  [project("network_mode: host, ports: [81:80]"), "directly at port 80"],
  [project("dns: pihole"), "it is not an IP address"],
  [project("dns: [1.1.1.1, 1.0.0.1, 9.9.9.9, 8.8.8.8]"), "at most 3 servers"],
  [project("extra_hosts: [nas=nas.local]"), "is not an IP address"],
  [project("hostname: a b"), "at most 64 letters"],
])("warns of an address or name that cannot work: %#", (file, text) => {
  expect(converted(file).notes).toEqual([expect.stringContaining(text)]);
});

it("does not warn of settings that work as with Docker", () => {
  const names = `hostname: Mail_1.example, domainname: org, dns: ["", 127.0.0.11], extra_hosts: ["my_nas:10.0.0.9"]`;
  expect(converted(project(names, "network_mode: host, ports: [80:80]")).notes).toEqual([]);
});

it("leaves the board's ports 80 and 443 to the Ingresses", () => {
  const { template } = converted(project("ports: [80:80, 443:443, 443:443/udp, 53:53]"), onBoard);
  expect(template("a").spec.containers[0].ports).toEqual([
    { containerPort: 80, hostPort: 80, hostIP: "127.0.0.1" },
    { containerPort: 443, hostPort: 443, hostIP: "127.0.0.1" },
    { containerPort: 443, hostPort: 443, protocol: "UDP" },
    { containerPort: 53, hostPort: 53 },
  ]);
});

it("adds no host port for --board alone, because Pod Security may forbid it", () => {
  const { spec } = converted(project("ports: [8080:80]"), { board: "shed" }).template("a");
  expect(spec.containers[0].ports).toBeUndefined();
  expect(JSON.stringify(spec.affinity)).toContain("shed");
});

it("publishes every port of a long range, and a container's port under two numbers", () => {
  const { all, template } = converted(project("ports: [80:80, 81:80, '1000-1299:1000-1299/udp']"), onBoard);
  const balancers = all.filter(({ spec }) => spec?.type === "LoadBalancer");
  expect(balancers.map(({ spec }) => spec.ports.length)).toEqual([63, 63, 63, 63, 50]);
  expect(template("a").spec.containers[0].ports).toHaveLength(256);
});
