import { describe, expect, it } from "vitest";
import {
  type BoardFacts,
  chooseFleet,
  type FoundBoard,
  type KnownFleet,
  planBoards,
  planVoters,
  type Target,
} from "./plan.ts";

const home = { fleet: "home", caSha256: "aa" };
const farm = { fleet: "farm", caSha256: "bb" };
const knownHome: KnownFleet = { ...home, path: "home.yaml", isChosen: false };
const knownFarm: KnownFleet = { ...farm, path: "farm.yaml", isChosen: false };

function board(hostName: string, facts: Partial<BoardFacts> = {}, name?: string): FoundBoard {
  return {
    destination: `pi@${hostName}`,
    name,
    facts: {
      kernel: "Linux",
      machine: "aarch64",
      bits: 64,
      hostName,
      memoryBytes: 4e9,
      hasDpkg: true,
      hasSystemd: true,
      bootId: "1",
      routeAddress: undefined,
      otherDataDir: undefined,
      membership: undefined,
      ...facts,
    },
  };
}

const memberOf = (fleet: typeof home, node: string) => board(node, { membership: { ...fleet, node, isVoter: true } });
const fresh = board("shed");

function plan(boards: readonly FoundBoard[], target: Partial<Target> = {}) {
  return [...planBoards(boards, { fleet: home, takenNames: ["kitchen"], engine: undefined, ...target }).values()];
}

describe("chooseFleet", () => {
  it.each<[string, FoundBoard[], KnownFleet[], string | undefined, string | undefined]>([
    ["founds one where there is none", [fresh], [], undefined, undefined],
    ["takes the first board's", [memberOf(home, "kitchen"), fresh], [], undefined, "home"],
    ["takes a later board's, instead of founding a second", [fresh, memberOf(farm, "barn")], [], undefined, "farm"],
    ["takes the first of the boards' fleets", [fresh, memberOf(home, "a"), memberOf(farm, "b")], [], undefined, "home"],
    ["takes the one that is named", [memberOf(home, "a"), memberOf(farm, "b")], [], "farm", "farm"],
    ["prefers the only kubeconfig to a board", [memberOf(farm, "barn")], [knownHome, knownHome], undefined, "home"],
    [
      "lets a board choose among kubeconfigs",
      [fresh, memberOf(farm, "barn")],
      [knownHome, knownFarm],
      undefined,
      "farm",
    ],
    [
      "prefers KUBECONFIG",
      [memberOf(home, "kitchen")],
      [knownHome, { ...knownFarm, isChosen: true }],
      undefined,
      "farm",
    ],
    ["founds one with a new name", [memberOf(home, "kitchen")], [knownHome], "boat", undefined],
  ])("%s", (_, boards, known, wanted, fleet) => {
    expect(chooseFleet(boards, known, wanted)?.fleet).toBe(fleet);
  });

  it("does not guess among several kubeconfigs", () => {
    expect(() => chooseFleet([fresh], [knownHome, knownFarm], undefined)).toThrow(
      "(home in home.yaml, farm in farm.yaml): choose one with --fleet",
    );
  });
});

describe("planBoards", () => {
  it("installs new boards for their architecture, and leaves members as they are", () => {
    expect(plan([memberOf(home, "kitchen"), board("Shed.local"), board("nuc", { machine: "x86_64" }, "gate")])).toEqual(
      [
        { kind: "member", node: "kitchen" },
        { kind: "install", node: "shed", architecture: "arm64", engine: undefined },
        { kind: "install", node: "gate", architecture: "amd64", engine: undefined },
      ],
    );
  });

  it("takes Podman up to 1 GiB, unless the user chose an engine", () => {
    const small = board("zero", { memoryBytes: 1_004_752 * 1_024 });
    expect(plan([small])).toMatchObject([{ engine: "podman" }]);
    expect(plan([small], { engine: "docker" })).toMatchObject([{ engine: "docker" }]);
  });

  it.each<[string, FoundBoard, RegExp]>([
    ["a 32-bit kernel", board("old", { machine: "armv7l", bits: 32 }), /32-bit system: install the 64-bit/],
    ["a 32-bit system on a 64-bit kernel", board("old", { bits: 32 }), /32-bit system: install the 64-bit/],
    ["another processor", board("v", { machine: "riscv64" }), /no release for its processor \(riscv64\)/],
    ["a Mac", board("mac", { kernel: "Darwin" }), /it runs Darwin/],
    ["a system without systemd", board("box", { hasSystemd: false }), /not booted with systemd/],
    ["another data directory", board("ssd", { otherDataDir: "/ssd" }), /sets dataDir to \/ssd/],
    ["a board of another fleet", memberOf(farm, "barn"), /another fleet, as barn of farm: .*bramble leave/],
    ["a fleet with the same name", memberOf({ ...home, caSha256: "cc" }, "barn"), /another fleet/],
    ["a name of the fleet", board("kitchen"), /NAME=pi@kitchen; .* --replaces kitchen/],
    ["a host name that is not a name", board("my_pi"), /"my_pi" cannot be a board's name: .*NAME=pi@my_pi/],
  ])("refuses %s, and goes on with the next board", (_, bad, reason) => {
    expect(plan([bad, fresh])).toMatchObject([{ reason: expect.stringMatching(reason) }, { kind: "install" }]);
  });

  it("gives a name to the first of two boards that have it", () => {
    expect(plan([fresh, board("other", {}, "shed")])).toMatchObject([
      { node: "shed" },
      { reason: "pi@shed has the name shed already: give it a name of its own, as in NAME=pi@other" },
    ]);
  });
});

describe("planVoters", () => {
  const ready = (node: string, memoryBytes = 1e9) => ({ node, memoryBytes, isReady: true });
  const boards = [ready("a"), ready("b"), ready("c", 8e9), ready("d", 4e9)];

  it("chooses the boards with the most memory, after those that are invited", () => {
    expect(planVoters({ boards, voters: ["a"], invited: [] }, 3)).toEqual(["c", "d"]);
    expect(planVoters({ boards, voters: ["a"], invited: ["b"] }, 3)).toEqual(["b", "c"]);
  });

  it("never leaves a fleet with two voters", () => {
    const two = [ready("a"), ready("b"), { ...ready("c"), isReady: false }];
    expect(planVoters({ boards: two, voters: ["a"], invited: [] }, 3)).toBeUndefined();
  });

  it("leaves a fleet with enough voters as it is", () => {
    expect(planVoters({ boards, voters: ["a", "b", "nas"], invited: [] }, 3)).toEqual([]);
    expect(planVoters({ boards, voters: ["a", "b", "nas"], invited: [] }, 1)).toEqual([]);
  });
});
