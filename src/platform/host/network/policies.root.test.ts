/** Real packets under NetworkPolicies: two boards on a cable with pods of theirs. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import { collectAllPeers, describePeer } from "#api/rules/network-policy/policy-peers.ts";
import { makePod, makePolicy } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { readEndpoint, readService } from "#test/support/network/services/service-story.ts";
import { answerIn, ask, echoIn, type Question, talkTo } from "#test/support/platform/host/traffic.ts";
import { TwoBoards } from "#test/support/platform/host/two-boards.ts";

const timeoutMs = 20_000;
const echoPort = 7777;
const addresses: Readonly<Record<string, string>> = {
  a: "10.42.1.2",
  b: "10.42.1.3",
  c: "10.42.2.2",
  d: "10.42.2.3",
};
let boards: TwoBoards;

beforeAll(async () => {
  boards = await TwoBoards.start(addresses);
  for (const name of Object.keys(addresses)) await answerIn(boards.pod(name).pid, name, 9090);
  await echoIn(boards.pod("a").pid, echoPort);
}, 120_000);

afterAll(() => boards.stop());

/** Resolves once both boards apply these policies alone. Every pod is labelled `app: <name>`. */
async function enforce(...policies: readonly NetworkPolicy[]): Promise<void> {
  const named = collectAllPeers(policies);
  const all = Object.entries(addresses).map(([name, address]) => {
    const spec = { containers: [{ name: "c", image: "i", ports: [{ name: "web", containerPort: 8080 }] }] };
    const pod = makePod(name, { metadata: { labels: { app: name } }, spec });
    const peer = describePeer(pod, {}, named) ?? { groups: [], ports: {} };
    return { name, address, isolation: podIsolation(pod, policies), peer: { address, ...peer } };
  });
  for (const n of [1, 2]) {
    const own = all.filter(({ address }) => address.startsWith(`10.42.${n}.`));
    boards.network(n).updatePolicies({
      pods: own.flatMap(({ address, isolation }) => (isolation === undefined ? [] : [{ address, ...isolation }])),
      peers: new Map(all.map(({ name, peer }) => [name, peer])),
      removedPeers: [],
      isCurrent: true,
    });
    // It waits for the rules.
    for (const { name, address } of own.slice(0, 1)) {
      const pod = { uid: name.repeat(12), netns: boards.pod(name).pid, address, hostPorts: [] };
      await boards.network(n).podNetwork.attach(pod);
    }
  }
}

const app = (name: string) => ({ matchLabels: { app: name } });
const from = (name: string) => ({ from: [{ podSelector: app(name) }] });
const isHeard = async (client: string, server: string, question: Omit<Question, "at"> = {}, port = 8080) => {
  const [answer] = await ask(boards.pod(client).run, { ...question, at: `${addresses[server]}:${port}` });
  return answer?.startsWith(`${server} `) === true;
};
const tables = async (n: number) =>
  (await boards.board(n).run(["nft", "list", "tables"])).match(/\w+ bramble-policies/g);

describe("NetworkPolicies", () => {
  it("have no table where none selects a pod of the board", async () => {
    await enforce(makePolicy("p", { podSelector: app("c"), ingress: [from("a")] }));
    expect([await tables(1), await tables(2)]).toEqual([null, ["ip bramble-policies", "bridge bramble-policies"]]);
    await enforce();
    expect(await tables(2)).toBeNull();
  });

  it.each(["0", "1"])(
    "hold between boards and within one, with bridged packets before the rules: %s",
    async (calls) => {
      for (const n of [1, 2])
        await boards.board(n).run(["sysctl", "-q", "-w", `net.bridge.bridge-nf-call-iptables=${calls}`]);
      const spec = { ingress: [from("b"), from("d")], egress: [{ to: [{ podSelector: app("b") }] }] };
      await enforce(
        makePolicy("a", { podSelector: app("a"), ...spec }),
        makePolicy("c", { podSelector: app("c"), ...spec }),
      );
      const heard: string[] = [];
      await Promise.all(
        ["a", "b", "c", "d"].flatMap((client) =>
          ["a", "b", "c", "d"].flatMap((server) =>
            (["tcp", "udp"] as const).map(async (protocol) => {
              if (client !== server && (await isHeard(client, server, { protocol })))
                heard.push(`${client}${server} ${protocol}`);
            }),
          ),
        ),
      );
      const pairs = ["ab", "ba", "bc", "bd", "cb", "da", "db", "dc"];
      expect(heard.sort()).toEqual(pairs.flatMap((pair) => [`${pair} tcp`, `${pair} udp`]));
      // With bridged packets before the rules, those to a Service on the same board never leave the bridge.
      const endpoints = [readEndpoint(`${addresses["a"]}`, ["here", "=8080"])];
      const service = readService("a", ["ip=10.43.0.20", "ports=:80/TCP"], endpoints);
      boards.network(1).updateServices({ upserts: [service], removes: [] });
      const throughService = (client: string) => ask(boards.pod(client).run, { at: "10.43.0.20:80" });
      await eventually("a Service leads to its pod", async () => (await throughService("b"))[0] === "a 10.42.1.3");
      await enforce(makePolicy("a", { podSelector: app("a"), ingress: [from("d")] }));
      expect(await throughService("b")).toEqual(["silence"]);
      // The board itself reaches its pods.
      expect(await ask(boards.board(1).run, { at: `${addresses["a"]}:8080` })).toEqual(["a 10.42.1.1"]);
    },
  );

  it("allow ports, ranges and names, and blocks without their exceptions", async () => {
    const cidr = "10.42.0.0/16";
    const blocks = (...cidrs: readonly string[]) => cidrs.map((each) => ({ ipBlock: { cidr: each } }));
    await enforce(
      makePolicy("a", { podSelector: app("a"), ingress: [{ ports: [{ port: 9000, endPort: 9100 }] }] }),
      makePolicy("b", { podSelector: app("b"), ingress: [{ ports: [{ port: "web" }] }] }),
      makePolicy("c", { podSelector: app("c"), policyTypes: ["Egress"], egress: [{ ports: [{ port: "web" }] }] }),
      makePolicy("d", {
        podSelector: app("d"),
        ingress: [{ from: [{ ipBlock: { cidr, except: ["10.42.1.3/32"] } }] }],
      }),
      // Blocks of several policies, some within others.
      makePolicy("d-too", { podSelector: app("d"), ingress: [{ from: blocks("192.0.2.0/24", "192.0.2.8/32") }] }),
      makePolicy("d-also", { podSelector: app("d"), ingress: [{ from: blocks("192.0.0.0/16", "10.42.2.2/32") }] }),
    );
    const asked = [
      ["b", "a", 9090, true],
      ["b", "a", 8080, false],
      ["a", "b", 8080, true],
      ["a", "b", 9090, false],
      ["c", "d", 8080, true],
      ["c", "d", 9090, false],
      ["c", "a", 9090, false],
      ["a", "d", 8080, true],
      ["b", "d", 8080, false],
    ] as const;
    const heard = await Promise.all(asked.map(([client, server, port]) => isHeard(client, server, {}, port)));
    expect(heard).toEqual(asked.map(([, , , isAllowed]) => isAllowed));
  });

  it("end connections that they forbid, and leave the others", async () => {
    await enforce();
    const talks = ["b", "c", "d"].map((client) => talkTo(boards.pod(client).run, `${addresses["a"]}`, echoPort));
    await eventually("all are connected", async () => {
      const listed = await boards.board(1).run(["conntrack", "--dump", "--proto", "tcp", "--dport", `${echoPort}`]);
      return listed.match(/ESTABLISHED/g)?.length === talks.length;
    });
    await enforce(makePolicy("a", { podSelector: app("a"), ingress: [from("c")] }));
    expect(await Promise.all(talks)).toEqual([false, true, false]);
  });

  it("cannot be bypassed over the bridge", async () => {
    const shown = await boards.pod("a").run(["ip", "-6", "-oneline", "address", "show", "dev", "eth0"]);
    const linkLocal = /inet6 (fe80[^/]*)/.exec(shown)?.[1] ?? "";
    const talk = () => talkTo(boards.pod("b").run, `${linkLocal}%eth0`, echoPort);
    await enforce();
    expect(await talk()).toBe(true);
    await enforce(makePolicy("a", { podSelector: app("a") }));
    expect(await talk()).toBe(false);
  });

  it("are applied again after somebody flushed the rules, and outlive bramble", async () => {
    await enforce(makePolicy("a", { podSelector: app("a"), ingress: [from("c")] }));
    await boards.board(1).run(["nft", "flush", "ruleset"]);
    await eventually("b is kept out again", async () => !(await isHeard("b", "a")), timeoutMs);
    await boards.network(1).stop();
    await boards.reopen(1);
    expect([await isHeard("b", "a"), await isHeard("c", "a")]).toEqual([false, true]);
  });

  it("leave nothing behind when the board's network is removed", async () => {
    expect(await tables(1)).toHaveLength(2);
    await boards.network(1).tearDown();
    expect(await tables(1)).toBeNull();
  });
});
