/** What a board pays for its tunnels, and that every pod stays in reach. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Place, placeReport, withListed } from "#api/board-place.ts";
import { type BoardPlan, type SimulatedBoard, SimulatedMesh } from "#test/support/network/simulated-mesh.ts";
import type { TunnelPeer } from "../ports.ts";
import { renderPeerChanges } from "../render/peer-changes.ts";
import { judgeRelays } from "./judge-relays.ts";
import { QuietPaths } from "./quiet-paths.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const voters: readonly BoardPlan[] = [{}, {}, {}];

/** Three public voters. Board 3 is plain, and board 4 is metered. */
function startFleet(size: number, sites: number): SimulatedMesh {
  const plain = Array.from({ length: size - voters.length }, (_, index) => ({
    router: sites === 0 ? undefined : index % sites,
    isMetered: index === 1,
  }));
  return new SimulatedMesh([...voters, ...plain], voters.length);
}

function countPackets(fleet: SimulatedMesh, boards: readonly SimulatedBoard[], ms: number): number[] {
  for (const board of boards) board.packets = 0;
  fleet.pass(ms);
  return boards.map(({ packets }) => packets);
}

function listFailedPairs(fleet: SimulatedMesh): string[] {
  const boards = fleet.boards.filter(({ isOn }) => isOn);
  return boards.flatMap((from) =>
    boards.flatMap((to) => (from === to || fleet.deliver(from, to) ? [] : `${from.name} to ${to.name}`)),
  );
}

function listFaults(fleet: SimulatedMesh): string[] {
  return fleet.boards.flatMap((board) => {
    const fault =
      board.findings && judgeRelays(fleet.meshOf(board).peers, board.findings, board.plan.isMetered === true);
    return fault === undefined ? [] : `${board.name} ${fault.reason}: ${fault.remedy}`;
  });
}

describe.each([
  ["on one LAN", 0],
  ["at six sites", 6],
])("an idle board %s", (_, sites) => {
  function measure(size: number) {
    const fleet = startFleet(size, sites);
    const boards = [fleet.board(3), fleet.board(4)];
    fleet.pass(3 * minuteMs);
    fleet.setPower(fleet.board(7), false);
    const packets = countPackets(fleet, boards, 4 * minuteMs);
    return {
      packets,
      keptAlive: boards.map(({ peers }) => [...peers.values()].filter((peer) => peer.keepaliveSeconds).length),
      annotationBytes: boards.map((board) => JSON.stringify(fleet.annotationsOf(board)).length),
      writes: fleet.writes,
    };
  }

  it("pays the same among 8, 48 and 300, and nothing if it is metered", { timeout: 300_000 }, () => {
    const small = measure(8);
    expect(small).toMatchObject({ packets: [expect.any(Number), 0], keptAlive: [3, 0], writes: 0 });
    expect([measure(48), measure(300)]).toEqual([small, small]);
  });
});

describe("the first packet", () => {
  const boardPlan = fc.record({
    router: fc.option(fc.nat(2), { nil: undefined }),
    lan: fc.nat(1),
    isMetered: fc.boolean(),
  });

  it("arrives between any two boards after any time of silence", { timeout: 300_000 }, async () => {
    const story = fc.property(fc.array(boardPlan, { minLength: 2, maxLength: 5 }), fc.nat(300), (plans, seconds) => {
      const fleet = new SimulatedMesh([{}, { lan: 1 }, ...plans], 2);
      fleet.pass(10 * minuteMs);
      expect(listFailedPairs(fleet)).toEqual([]);
      fleet.pass(seconds * 1_000);
      expect(listFailedPairs(fleet)).toEqual([]);
    });
    await fc.assert(story, { numRuns: 30 });
  });

  it("leaves a metered board silent again soon", () => {
    const fleet = startFleet(8, 3);
    fleet.pass(hourMs);
    expect(fleet.deliver(fleet.board(3), fleet.board(4))).toBe(true);
    fleet.pass(3 * minuteMs);
    expect(countPackets(fleet, [fleet.board(4)], hourMs)).toEqual([0]);
  });

  it("takes another relay if one has died, and no Node changes", () => {
    const fleet = startFleet(8, 3);
    for (const isOn of [false, true]) {
      fleet.setPower(fleet.board(0), isOn);
      fleet.pass(10 * minuteMs);
      expect(fleet.relayOf(fleet.board(3), fleet.board(4))).toBe(isOn ? "b000" : "b001");
      expect(listFailedPairs(fleet)).toEqual([]);
    }
    expect(fleet.writes).toBe(0);
  });

  it.each(["the fleet has no leader", "one board has no link"])("takes another relay also if %s", (trouble) => {
    const fleet = startFleet(8, 3);
    const [one, other] = [fleet.board(3), fleet.board(5)];
    if (trouble === "one board has no link") one.paths.setConnected(false, 0);
    else fleet.hasLeader = false;
    for (const isOn of [false, true]) {
      fleet.setPower(fleet.board(0), isOn);
      fleet.pass(8 * minuteMs);
      expect([fleet.deliver(one, other), fleet.deliver(other, one)]).toEqual([true, true]);
    }
  });

  it("keeps its relay while the uplink is cut, so that the boards behind it stay unreachable", () => {
    const fleet = startFleet(8, 3);
    const board = fleet.board(3);
    fleet.setUplink([board], false);
    board.paths.setUnreachable(new Set(["b000"]));
    fleet.pass(20_000);
    expect(fleet.relayOf(board, fleet.board(5))).toBe("b000");
  });

  it("takes a metered relay only while no other one lives", () => {
    const fleet = new SimulatedMesh([{ isMetered: true }, {}, { router: 1 }, { router: 2 }], 2);
    expect(fleet.relayOf(fleet.board(2), fleet.board(3))).toBe("b001");
    fleet.setPower(fleet.board(1), false);
    expect(fleet.relayOf(fleet.board(2), fleet.board(3))).toBe("b000");
  });

  it("takes the voter that both boards reach", () => {
    const fleet = startFleet(8, 3);
    fleet.blocked.add("b003 b000").add("b005 b001");
    fleet.pass(10 * minuteMs);
    expect(fleet.relayOf(fleet.board(3), fleet.board(5))).toBe("b002");
    expect(listFailedPairs(fleet)).toEqual([]);
  });

  it("reaches a board that has booted, although its peer still has their session", () => {
    const fleet = startFleet(8, 0);
    expect(fleet.deliver(fleet.board(3), fleet.board(5))).toBe(true);
    fleet.setPower(fleet.board(5), true);
    fleet.pass(1);
    expect(fleet.deliver(fleet.board(3), fleet.board(5))).toBe(true);
  });
});

describe("a direct path", () => {
  it("is used at once between LANs without NAT, and within a site", () => {
    const fleet = new SimulatedMesh(
      [{}, { lan: 1 }, { lan: 2 }, { router: 1, site: "a" }, { router: 1, lan: 1, site: "a" }],
      1,
    );
    fleet.pass(2 * minuteMs);
    expect(fleet.relayOf(fleet.board(1), fleet.board(2))).toBeUndefined();
    expect(fleet.relayOf(fleet.board(3), fleet.board(4))).toBeUndefined();
  });

  it("replaces a relay that is in use, if either board can send first", () => {
    const fleet = new SimulatedMesh([{}, { lan: 1 }, { router: 1 }, { router: 2 }], 1);
    const [open, hidden, other] = [fleet.board(1), fleet.board(2), fleet.board(3)];
    expect(fleet.relayOf(open, hidden)).toBe("b000");
    open.paths.setRelayedUse([hidden.name]);
    hidden.paths.setRelayedUse([open.name, other.name]);
    fleet.pass(hourMs);
    expect([fleet.relayOf(open, hidden), fleet.relayOf(hidden, other)]).toEqual([undefined, "b000"]);
    expect(listFailedPairs(fleet)).toEqual([]);
  });

  it("is found again after a label has parted two neighbours, once their session has ended", () => {
    const fleet = new SimulatedMesh([{}, { router: 1, site: "a" }, { router: 1, site: "a" }], 1);
    const [one, other] = [fleet.board(1), fleet.board(2)];
    function talkFor(minutes: number): string | undefined {
      for (let round = 0; round < 3 * minutes; round++) {
        expect(fleet.deliver(one, other)).toBe(true);
        one.paths.setRelayedUse([other.name]);
        fleet.pass(20_000);
      }
      return fleet.relayOf(one, other);
    }
    expect(talkFor(1)).toBeUndefined();
    fleet.setSite(one, "b");
    fleet.pass(1_000);
    expect([talkFor(2), talkFor(3)]).toEqual(["b000", undefined]);
  });

  it("gives way to a relay while it fails, but not because a board is off", () => {
    const fleet = startFleet(8, 0);
    const [caller, apart, dead] = [fleet.board(3), fleet.board(5), fleet.board(6)];
    fleet.blocked.add(`${caller.name} ${apart.name}`);
    fleet.setPower(dead, false);
    caller.paths.setUnreachable(new Set([apart.name, dead.name]));
    fleet.pass(2 * minuteMs);
    expect([fleet.relayOf(caller, apart), fleet.relayOf(caller, dead)]).toEqual(["b000", undefined]);
    expect(listFailedPairs(fleet)).toEqual([]);
    caller.paths.setUnreachable(new Set());
    fleet.blocked.clear();
    fleet.pass(5 * minuteMs);
    expect(fleet.relayOf(caller, apart)).toBeUndefined();
  });
});

describe("two LANs of a site without a label, whose uplink is cut,", () => {
  function startSite() {
    const fleet = new SimulatedMesh([{}, { router: 1 }, { router: 1, lan: 1 }], 1);
    const [one, other] = [fleet.board(1), fleet.board(2)];
    return { fleet, one, other, site: [one, other] };
  }

  it("reach each other from both sides if only one has found the direct path", () => {
    const { fleet, one, other, site } = startSite();
    one.paths.setRelayedUse([other.name]);
    fleet.pass(hourMs);
    expect(fleet.relayOf(one, other)).toBeUndefined();
    fleet.setUplink(site, false);
    fleet.pass(10_000);
    expect(fleet.deliver(other, one)).toBe(true);
  });

  it("still reach each other just after its return", () => {
    const { fleet, one, other, site } = startSite();
    other.paths.setRelayedUse([one.name]);
    fleet.pass(hourMs);
    fleet.setUplink(site, false);
    fleet.pass(5 * minuteMs);
    fleet.setUplink(site, true);
    fleet.pass(10_000);
    expect([fleet.deliver(other, one), fleet.deliver(one, other)]).toEqual([true, true]);
  });

  it.each([false, true])("do without their relay until it returns (after a boot: %s)", (hasBooted) => {
    const { fleet, one, other, site } = startSite();
    if (hasBooted) for (const board of site) fleet.setPower(board, true);
    fleet.setUplink(site, false);
    one.paths.setUnreachable(new Set(["b000", other.name]));
    fleet.pass(20_000);
    expect([fleet.deliver(one, other), fleet.deliver(other, one)]).toEqual([true, true]);
    one.paths.setUnreachable(new Set());
    fleet.pass(hourMs);
    expect([fleet.deliver(other, one), fleet.deliver(one, other)]).toEqual([true, true]);
    // The other board's link takes longer to return than its tunnel.
    fleet.blocked.clear();
    fleet.setUplink([one], true);
    fleet.pass(40_000);
    expect(listFailedPairs(fleet)).toEqual([]);
  });
});

it("a voter behind NAT reaches a public board, whose own handshakes do not arrive", () => {
  const fleet = new SimulatedMesh([{ router: 1 }, {}], 1);
  const [voter, board] = [fleet.board(0), fleet.board(1)];
  fleet.deliver(voter, board);
  fleet.pass(10_000);
  expect([fleet.deliver(voter, board), fleet.deliver(board, voter)]).toEqual([true, true]);
});

it.each([
  ["a voter", 0],
  ["a plain board", 5],
])("%s keeps its next key, although its Node still has the former one", (_, index) => {
  const fleet = startFleet(8, 0);
  const [board, other] = [fleet.board(3), fleet.board(index)];
  fleet.deliver(board, other);
  const [former, { lan }] = [board.peers.get(other.key), board];
  if (former === undefined) throw new Error("the tunnel lacks the peer");
  const nextKey = `${"B".repeat(42)}A=`;
  const peers = fleet.meshOf(board).peers.flatMap((peer) => (peer.node === other.name ? { ...peer, nextKey } : []));
  const paths = new QuietPaths({ isMetered: false, isReturning: false });
  const check = (seconds: number, next: Partial<TunnelPeer>) => {
    const tunnelPeers = [former, { ...former, publicKey: nextKey, allowedIps: [], ...next }];
    const { orders } = paths.check({ peers, tunnelPeers, published: lan, lan, isVoter: false, nowMs: seconds * 1_000 });
    const memory = { declared: new Map(), orders: { byNode: orders, doorbell: undefined } };
    return renderPeerChanges(tunnelPeers, peers, memory).join(" ");
  };
  check(0, { handshakeSeconds: undefined });
  check(10, { handshakeSeconds: 5_000 });
  for (const seconds of [130, 250])
    expect(check(seconds, { handshakeSeconds: 5_000 + seconds })).not.toContain("remove");
  // The end of a session leaves the former key with the newer handshake.
  expect(check(260, { handshakeSeconds: undefined })).toContain(`peer ${nextKey} allowed-ips 10.42.`);
});

it("a board's place forgets a board that has left the fleet", () => {
  const paths = new QuietPaths({ isMetered: false, isReturning: true });
  const fleet = startFleet(5, 0);
  const { lan } = fleet.board(3);
  const published = { ...lan, relayed: ["b004", "gone"], missedVoters: ["gone"], seenBy: ["gone"] };
  const { peers } = fleet.meshOf(fleet.board(3));
  const { place } = paths.check({ peers, tunnelPeers: [], published, lan, isVoter: false, nowMs: 0 });
  expect(place).toEqual({ ...lan, relayed: ["b004"] });
});

it("a board's place stays readable however many boards it cannot reach, and has space for its voters", () => {
  let place: Place = { lan: "10.0.0.0/16" };
  for (let index = 0; index < 300; index++) place = withListed(place, "relayed", `${index}`.padEnd(63, "b"), true);
  const annotations = placeReport.entry(withListed(place, "missedVoters", "b000", true));
  expect(placeReport.read({ metadata: { annotations } }).value?.missedVoters).toEqual(["b000"]);
});

it("a board that reaches no relay says so, and the others do not", () => {
  const fleet = startFleet(8, 3);
  for (const voter of ["b000", "b001", "b002"]) fleet.blocked.add(`b003 ${voter}`);
  fleet.pass(10 * minuteMs);
  expect(listFaults(fleet)).toEqual([
    expect.stringMatching(/^b003 RelayUnreachable: .*UDP port 51820 of b000, b001, b002/),
  ]);
});

it("without a voter that could relay, a board says so once it cannot answer a call, but not because a board is off", () => {
  const fleet = new SimulatedMesh([{ router: 1 }, { router: 2 }, { router: 3 }], 0);
  const caller = fleet.board(0);
  fleet.setPower(fleet.board(2), false);
  caller.paths.setUnreachable(new Set(["b002"]));
  fleet.pass(10 * minuteMs);
  expect(listFaults(fleet)).toEqual([]);
  caller.paths.setUnreachable(new Set(["b001", "b002"]));
  fleet.pass(5 * hourMs);
  expect(listFaults(fleet)).toEqual([expect.stringMatching(/^b001 RelayUnreachable: .*bramble voters add/)]);
  fleet.setPower(caller, false);
  fleet.pass(3 * hourMs);
  expect(listFaults(fleet)).toEqual([]);
});

it("a metered board that reaches no relay asks for a restart after the repair, which ends the fault", () => {
  const fleet = startFleet(8, 3);
  const board = fleet.board(4);
  for (const voter of ["b000", "b001", "b002"]) fleet.blocked.add(`b004 ${voter}`);
  fleet.setPower(board, true);
  fleet.pass(10 * minuteMs);
  fleet.blocked.clear();
  fleet.pass(hourMs);
  expect(listFaults(fleet)).toEqual([expect.stringMatching(/^b004 RelayUnreachable: .*systemctl restart bramble/)]);
  // Only the process starts again: the tunnel keeps its peers.
  board.paths = new QuietPaths({ isMetered: true, isReturning: true });
  fleet.setUplink([board], true);
  fleet.pass(minuteMs);
  expect(listFaults(fleet)).toEqual([]);
  expect(listFailedPairs(fleet)).toEqual([]);
});
