import { expect, it } from "vitest";
import { anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { listLocalNames, warnOfLocalNames } from "../contract/local-names.ts";
import { listBoardNames, planHosts, planTurnMs } from "./announced-hosts.ts";

const prefix = { base: 0xc0a80100, bits: 24 };
const lan = { address: "192.168.1.12", prefix };
const site = { name: "wiki.local", namespace: "home", hasTls: false, sharedAddress: undefined };

it("a name has the sites' shared address on that address's LAN, and the board's own elsewhere", () => {
  const addressWith = (sharedAddress: string) =>
    planHosts([{ ...site, sharedAddress }], { hasHttp: true, hasHttps: true }, lan)[0]?.address;
  expect(["192.168.1.240", "192.168.2.240"].map(addressWith)).toEqual(["192.168.1.240", "192.168.1.12"]);
});

it("a board announces only the sites that its proxy has a port for", () => {
  const sites = [site, { ...site, name: "safe.local", hasTls: true }];
  expect(planHosts(sites, { hasHttp: false, hasHttps: true }, lan)).toMatchObject([{ name: "safe.local" }]);
  expect(planHosts(sites, { hasHttp: false, hasHttps: false }, lan)).toEqual([]);
});

it("boards of a LAN take turns, and one without a voter comes last", () => {
  const boards = ["10.0.0.1", "192.168.1.11", "192.168.1.12"].map((address, index) => ({ node: `b${index}`, address }));
  expect(["b1", "b2"].map((self) => planTurnMs(self, boards, prefix, true))).toEqual([0, 30]);
  expect(planTurnMs("b1", boards, prefix, false)).toBe(270);
});

it("a name that DNS cannot encode is not announced", () => {
  const ingress = anIngress("long", { rules: [aRule(`${"a".repeat(64)}.local`, "web")] });
  expect(listLocalNames(ingress)).toEqual([]);
  expect(warnOfLocalNames(ingress)).toEqual([expect.stringContaining("more than 63 characters")]);
});

it("a board's name is the first label of its host name", () => {
  expect([...listBoardNames(["Shed.example.org"])]).toEqual(["shed.local"]);
});

it("wildcards and names of several labels get a warning", () => {
  const hosts = ["wiki.local", "a.b.local", "*.b.local", "a.example.org"];
  const ingress = anIngress("wiki", { rules: hosts.map((host) => aRule(host, "web")) });
  expect(listLocalNames(ingress)).toEqual(["wiki.local", "a.b.local"]);
  expect(warnOfLocalNames(ingress)).toEqual([
    expect.stringContaining("use a-b.local"),
    expect.stringContaining("wildcard"),
  ]);
});
