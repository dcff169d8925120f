import { describe, expect, it } from "vitest";
import type { BoardPolicyChange, IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FakeElementTable } from "#test/support/network/element-table/fake-element-table.ts";
import { PolicyRules } from "./policy-rules.ts";
import type { Flow } from "./ports.ts";

class Board {
  readonly table: FakeElementTable;
  readonly bridge = new FakeElementTable();
  readonly clock = new VirtualClock();
  readonly cut: Flow[] = [];
  readonly rules: PolicyRules;
  readonly refusals: string[] = [];
  flows: readonly Flow[] = [];
  cutOff: readonly string[] = [];

  constructor(table = new FakeElementTable()) {
    this.table = table;
    this.rules = new PolicyRules({
      policyTable: table,
      policyBridgeTable: this.bridge,
      checkRules: async () => undefined,
      onRefusal: (address, message) => this.refusals.push(`${address}: ${message}`),
      cutoff: {
        set: async (pods) => {
          this.cutOff = pods.map(({ address }) => address);
        },
      },
      probes: { hasRules: async () => (await table.read()) !== undefined },
      flows: {
        list: async () => this.flows,
        cut: async (flow) => {
          this.cut.push(flow);
        },
      },
      ...partContext(this.clock),
    });
  }

  async change(change: Partial<BoardPolicyChange>): Promise<void> {
    this.rules.update({ pods: undefined, peers: new Map(), removedPeers: [], isCurrent: true, ...change });
    await this.rules.whenApplied();
  }
}

/** Lets in only the members of `group`. */
const pod = (address: string, group: string): IsolatedPod => ({
  address,
  ingress: [{ peers: { groups: [group], blocks: [] }, ports: undefined }],
  egress: undefined,
});
const peer = (address: string, ...groups: readonly string[]) => ({ address, groups, ports: {} });
const keys = async (table: FakeElementTable) => Array.from((await table.read())?.keys() ?? []).sort();

describe("the rules of NetworkPolicies", () => {
  it("have no table while no policy selects a pod, and leave none behind", async () => {
    const board = new Board();
    await board.change({ pods: [], peers: new Map([["p", peer("10.42.2.2", "a.1")]]) });
    expect(board.table.changes).toEqual([]);
    await board.change({ pods: [pod("10.42.1.2", "a.1")] });
    expect(await board.bridge.read()).toBeDefined();
    expect(await keys(board.table)).toEqual([
      "ingress 10.42.1.2",
      "peers-a.1 10.42.2.2",
      "pods 10.42.1.2",
      "selves 10.42.1.2 . 10.42.1.2",
    ]);
    await board.change({ pods: [] });
    expect([await board.table.read(), await board.bridge.read()]).toEqual([undefined, undefined]);
    await board.rules.stop();
  });

  it("change by element, with one chain for pods of the same rules", async () => {
    const board = new Board();
    const first = pod("10.42.1.2", "a.1");
    const second = pod("10.42.1.3", "a.1");
    await board.change({ pods: [first] });
    const before = board.table.changes.length;
    await board.change({ pods: [first, second] });
    await board.change({ peers: new Map([["p", peer("10.42.2.2", "a.1", "unused.1")]]) });
    await board.change({ peers: new Map([["p", peer("10.42.2.3", "a.1")]]) });
    await board.change({ removedPeers: ["p"] });
    const changes = board.table.changes.slice(before);
    expect(changes.map(({ shape }) => shape.chains.length + shape.maps.length)).toEqual([0, 0, 0, 0]);
    expect(changes.map(({ removes, adds }) => [removes.length, adds.size])).toEqual([
      [0, 3],
      [0, 1],
      [1, 1],
      [1, 0],
    ]);
    await board.rules.stop();
  });

  it("keep the peers of an earlier process until a voter has sent the current ones", async () => {
    const earlier = new Board();
    const pods = [pod("10.42.1.2", "a.1")];
    await earlier.change({ pods, peers: new Map([["p", peer("10.42.2.2", "a.1")]]) });
    await earlier.rules.stop();
    const board = new Board(earlier.table);
    await board.change({ pods, isCurrent: false });
    expect(await keys(board.table)).toContain("peers-a.1 10.42.2.2");
    await board.change({ peers: new Map([["q", peer("10.42.2.3", "a.1")]]) });
    expect((await keys(board.table)).filter((key) => key.startsWith("peers-"))).toEqual(["peers-a.1 10.42.2.3"]);
    await board.rules.stop();
  });

  it("are made again after another program removed them", async () => {
    const board = new Board();
    await board.change({ pods: [pod("10.42.1.2", "a.1")] });
    const before = await board.table.read();
    await board.table.remove();
    board.rules.check();
    await eventually("the table is back", async () => (await board.table.read()) !== undefined);
    expect(await board.table.read()).toEqual(before);
    await board.rules.stop();
  });

  it("hold up new pods while the kernel refuses them, and are tried again", async () => {
    const board = new Board();
    const { apply } = board.table;
    board.table.apply = () => Promise.reject(new Error("no memory"));
    await expect(board.change({ pods: [pod("10.42.1.2", "a.1")] })).rejects.toThrow("no memory");
    board.table.apply = apply;
    const applied = board.rules.whenApplied();
    board.clock.advance(2_000);
    await applied;
    expect(await keys(board.table)).toContain("pods 10.42.1.2");
    await board.rules.stop();
  });

  it("end connections that are forbidden now", async () => {
    const board = new Board();
    const flow = (client: string, server: string): Flow => ({
      protocol: "tcp",
      client,
      clientPort: 40_000,
      target: "10.43.0.9",
      targetPort: 80,
      server,
      serverPort: 8080,
    });
    const own = "10.42.1.2";
    const friend = "10.42.2.2";
    const stranger = "10.42.2.3";
    board.flows = [flow(friend, own), flow(stranger, own), flow(own, stranger), flow(stranger, friend), flow(own, own)];
    const peers = new Map([["p", peer(friend, "a.1")]]);
    await board.change({ pods: [pod(own, "a.1")], peers });
    await eventually("one is ended", () => board.cut.length === 1);
    await board.change({ removedPeers: ["p"] });
    await board.rules.stop();
    expect(new Set(board.cut)).toEqual(new Set([flow(stranger, own), flow(friend, own)]));
  });

  it("are changed ten times a second at most, unless a new pod waits for them", async () => {
    const board = new Board();
    await board.change({ pods: [pod("10.42.1.2", "a.1")] });
    const { changes } = board.table;
    const before = changes.length;
    const update = (at: number) => {
      const peers = new Map([[`p${at}`, peer(`10.42.2.${at}`, "a.1")]]);
      board.rules.update({ pods: undefined, peers, removedPeers: [], isCurrent: true });
    };
    for (let at = 2; at < 20; at += 1) update(at);
    expect(changes.length).toBe(before);
    board.clock.advance(100);
    await eventually("all are in force", () => changes.length === before + 1);
    expect(changes.at(-1)?.adds.size).toBe(18);
    update(30);
    await board.rules.whenApplied();
    expect(changes.length).toBe(before + 2);
    await board.rules.stop();
  });

  it("do not pile up in the kernel when policies change often", async () => {
    const board = new Board();
    const allowing = (turn: number): IsolatedPod => {
      const blocks = Array.from({ length: 100 }, (_, at) => ({ cidr: `10.${turn}.${at}.0/24`, except: [] }));
      return {
        address: "10.42.1.2",
        ingress: [{ peers: { groups: [], blocks }, ports: undefined }],
        egress: undefined,
      };
    };
    for (let turn = 0; turn < 120; turn += 1) await board.change({ pods: [allowing(turn)] });
    const anew = board.table.changes.findLastIndex(({ isAnew }) => isAnew === true);
    const since = board.table.changes.slice(anew).flatMap(({ shape }) => shape.chains.flatMap(({ rules }) => rules));
    expect(anew).toBeGreaterThan(0);
    expect(since.join("").length).toBeLessThan(200_000);
  });
});
