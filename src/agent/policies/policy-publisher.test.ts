import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import type { BoardPolicyChange } from "#api/rules/network-policy/board-policies.ts";
import { peerGroupId } from "#api/rules/network-policy/policy-peers.ts";
import { makeNamespace, makePod, makePolicy } from "#test/support/client/objects.ts";
import { PolicyPublisher } from "./policy-publisher.ts";

const fromWeb = { podSelector: { matchLabels: { app: "web" } } };
const group = peerGroupId("default", fromWeb);
const policy = makePolicy("db", { podSelector: { matchLabels: { app: "db" } }, ingress: [{ from: [fromWeb] }] });
const pod = (app: string) => makePod(app, { metadata: { labels: { app } }, spec: { nodeName: "b1" } });

class Board {
  readonly addresses = new Map<string, string>();
  readonly changes: BoardPolicyChange[] = [];
  readonly publisher = new PolicyPublisher({
    node: "b1",
    addressOf: (uid) => this.addresses.get(uid),
    publish: (change) => this.changes.push(change),
  });

  setSlice(pods: readonly Pod[], networkPolicies = [policy]): void {
    this.publisher.sliceChanged({
      pods: new Map(pods.map((each) => [each.metadata.uid ?? "", each])),
      networkPolicies,
      namespace: makeNamespace,
    });
  }
}

const peerOn = (node: string, name: string, address: string) => ({
  apiVersion: "bramble.io/v1",
  kind: "PolicyPeer",
  metadata: { name, namespace: "default", resourceVersion: "1" },
  spec: { node, address, groups: [group], ports: {} },
});

describe("the policies that a board reports to its rules", () => {
  it("begin with all running pods, and follow with each new one before it is connected", () => {
    const board = new Board();
    board.addresses.set("uid-db", "10.42.1.2");
    board.setSlice([pod("db"), pod("web")]);
    expect(board.changes).toEqual([]);
    board.publisher.engineWasRead();
    expect(board.changes.splice(0)).toMatchObject([{ pods: [{ address: "10.42.1.2" }], isCurrent: false }]);
    board.addresses.set("uid-web", "10.42.1.3");
    board.publisher.podsChanged();
    const [change] = board.changes.splice(0);
    expect(change?.peers).toEqual(new Map([["uid-web", { address: "10.42.1.3", groups: [group], ports: {} }]]));
    board.publisher.podsChanged();
    expect(board.changes).toEqual([]);
  });

  it("stay with a pod that has left the slice until nothing of it runs", () => {
    const board = new Board();
    board.addresses.set("uid-db", "10.42.1.2");
    board.setSlice([pod("db")]);
    board.publisher.engineWasRead();
    board.setSlice([], []);
    expect(board.changes).toHaveLength(1);
    board.publisher.podGone("uid-db");
    expect(board.changes.at(-1)?.pods).toEqual([]);
  });

  it("have peers on other boards from the fleet, and its own from itself", () => {
    const board = new Board();
    board.publisher.fleetChanged({ upserts: [peerOn("b2", "far", "10.42.2.2")], removes: [] });
    board.publisher.engineWasRead();
    expect(Array.from(board.changes[0]?.peers.values() ?? [], ({ address }) => address)).toEqual(["10.42.2.2"]);
    const upserts = [peerOn("b1", "far", "10.42.1.9"), { ...peerOn("b2", "x", ""), spec: "broken" }];
    board.publisher.fleetChanged({ upserts, removes: ["Service default/web"] });
    expect(board.changes.slice(1)).toMatchObject([{ peers: new Map(), removedPeers: ["PolicyPeer default/far"] }]);
    board.publisher.fleetIsCurrent();
    board.publisher.fleetIsCurrent();
    expect(board.changes.slice(2)).toMatchObject([{ pods: undefined, isCurrent: true }]);
  });
});
