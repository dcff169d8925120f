/** What a board pays for its tunnels, and that every pod stays in reach. */
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type BoardPlan, type SimulatedBoard, SimulatedMesh } from "../../../test/support/network/simulated-mesh.ts";
import { judgeRelays } from "./judge-relays.ts";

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

  it("arrives between any two boards after any time of silence", { timeout: 300_000 }, () => {
    const story = fc.property(fc.array(boardPlan, { minLength: 2, maxLength: 5 }), fc.nat(300), (plans, seconds) => {
      const fleet = new SimulatedMesh([{}, { lan: 1 }, ...plans], 2);
      fleet.pass(10 * minuteMs);
      expect(listFailedPairs(fleet)).toEqual([]);
      fleet.pass(seconds * 1_000);
      expect(listFailedPairs(fleet)).toEqual([]);
    });
    fc.assert(story, { numRuns: 30 });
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

it("a board that reaches no relay says so, and the others do not", () => {
  const fleet = startFleet(8, 3);
  for (const voter of ["b000", "b001", "b002"]) fleet.blocked.add(`b003 ${voter}`);
  fleet.pass(10 * minuteMs);
  const faults = fleet.boards.flatMap((board) => {
    const fault = judgeRelays(fleet.meshOf(board).peers, board.findings?.silentVoters ?? []);
    return fault === undefined ? [] : `${board.name} ${fault.reason}: ${fault.remedy}`;
  });
  expect(faults).toEqual([expect.stringMatching(/^b003 RelayUnreachable: .*UDP port 51820 of b000, b001, b002/)]);
});
