import { describe, expect, it } from "vitest";
import type { UpgradeTarget } from "#capabilities/upgrades/contract/orders.ts";
import { releaseImages } from "#capabilities/upgrades/leader/release-images.ts";
import { findUpgradeProblem } from "#capabilities/upgrades/leader/upgrades-telemetry.ts";
import type { Flaw } from "./simulated-board.ts";
import { keyChange, newKey, ownerKey, SimulatedFleet, signedRelease } from "./simulated-fleet.ts";

const order = ({ restarts }: SimulatedFleet) => restarts.map(({ board }) => board).join(" ");
const fetched = ({ boards }: SimulatedFleet) => boards.filter(({ blobs }) => blobs.size > 0).map(({ name }) => name);
const troubleOf = ({ upgrades: [upgrade] }: SimulatedFleet) => upgrade && findUpgradeProblem(upgrade);

describe("a good release", () => {
  it("reaches plain boards, then voters, then the leader after it has handed over; its files stay for later boards", async () => {
    const fleet = new SimulatedFleet(3, 2);
    fleet.upgrade({});
    await fleet.untilPhase("Running");
    expect(releaseImages(fleet.upgrades[0], () => true)).not.toEqual([]);
    await fleet.untilPhase("Complete");
    expect(order(fleet)).toBe("p1 p2 v2 v3 v1");
    expect(fleet.restarts.filter(({ wasLeader }) => wasLeader)).toEqual([]);
    expect(fleet.status.message).toBe("5 of 5 boards run 1.1.0");
    expect(releaseImages(fleet.upgrades[0], () => true)).not.toEqual([]);
    fleet.steer("back");
    expect(releaseImages(fleet.upgrades[0], () => true)).toEqual([]);
  });

  it("upgrades a fleet of one board, and takes it back", async () => {
    const fleet = new SimulatedFleet(1, 0);
    fleet.upgrade({});
    await fleet.untilPhase("Complete");
    fleet.board("v1").blobs.clear();
    fleet.steer("back");
    await fleet.untilPhase("Undone");
    expect(fleet.board("v1").started).toEqual(["1.1.0", "1.0.0"]);
    expect(fetched(fleet)).toEqual([]);
  });

  it("tries each architecture's file on one board alone, and then on a quarter of the boards at a time", async () => {
    const fleet = new SimulatedFleet(1, 12);
    for (const name of ["p7", "p8", "p9"]) fleet.board(name).architecture = "amd64";
    fleet.upgrade({});
    await fleet.untilPhase("Complete");
    const together = (board: string) => {
      const own = fleet.restarts.find((restart) => restart.board === board)?.atMs ?? 0;
      return fleet.restarts.filter(({ atMs }) => Math.abs(atMs - own) < 60_000).length;
    };
    expect([together("p1"), together("p7"), together("p3")]).toEqual([1, 1, 3]);
  });

  it("reaches a board that was away when it returns", async () => {
    const fleet = new SimulatedFleet(1, 2);
    await fleet.run(5);
    fleet.board("p1").hasLink = false;
    await fleet.run(10);
    fleet.upgrade({});
    await fleet.untilPhase("Complete");
    expect(fleet.status.message).toBe("2 of 3 boards run 1.1.0; to follow when they return: p1");
    expect(releaseImages(fleet.upgrades[0], () => true)).not.toEqual([]);
    fleet.board("p1").hasLink = true;
    await fleet.until(() => fleet.status.message === "3 of 3 boards run 1.1.0");
  });

  it("keeps its files for the boards that were left out, which follow when they are taken in", async () => {
    const fleet = new SimulatedFleet(1, 3);
    const skip = (...names: string[]) => {
      fleet.upgrades = fleet.upgrades.map((upgrade) => ({ ...upgrade, spec: { ...upgrade.spec, skip: names } }));
    };
    fleet.upgrade({ skip: ["p2", "p3", "v1"] });
    await fleet.untilPhase("Complete");
    expect(releaseImages(fleet.upgrades[0], () => true)).not.toEqual([]);
    expect(releaseImages(fleet.upgrades[0], () => false)).toEqual([]);
    skip("p2", "v1");
    await fleet.until(() => fleet.status.message === "2 of 4 boards run 1.1.0; skipped: p2, v1");
    skip();
    await fleet.until(() => fleet.status.message === "4 of 4 boards run 1.1.0");
    expect(order(fleet)).toBe("p1 p3 p2 v1");
  });

  it("takes in a whole fleet by quarters, and its voters last and one at a time", async () => {
    const fleet = new SimulatedFleet(3, 8);
    fleet.setPolicy({ stages: [{ name: "canary", count: 1 }, { name: "rest" }] });
    fleet.upgrade({ skip: fleet.boards.map(({ name }) => name).filter((name) => name !== "p1") });
    await fleet.untilPhase("Complete");
    fleet.upgrades = fleet.upgrades.map((upgrade) => ({ ...upgrade, spec: { ...upgrade.spec, skip: [] } }));
    const restarting: string[][] = [];
    await fleet.until(() => {
      restarting.push(fleet.boards.filter(({ isRestarting }) => isRestarting).map(({ name }) => name));
      return fleet.status.message === "11 of 11 boards run 1.1.0";
    });
    expect(Math.max(...restarting.map(({ length }) => length))).toBe(2);
    expect(restarting.filter((names) => names.length > 1 && names.join().includes("v"))).toEqual([]);
    expect(order(fleet)).toMatch(/^(p\d ){8}v2 v3 v1$/);
    expect(fleet.restarts.filter(({ wasLeader }) => wasLeader)).toEqual([]);
  });

  it("restarts no voter while another one is down, also one without a Node", async () => {
    const fleet = new SimulatedFleet(2, 1);
    fleet.voterOnly.set("nas", true);
    fleet.upgrade({});
    await fleet.untilPhase("Running");
    fleet.voterOnly.set("nas", false);
    await fleet.run(600);
    expect(order(fleet)).toBe("p1");
    expect(fleet.status.message).toBe("v2: the other voters must be Ready and caught up first: nas");
    fleet.voterOnly.set("nas", true);
    await fleet.untilPhase("Complete");
  });

  it("begins no further board while it is paused", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.upgrade({});
    await fleet.until(() => order(fleet) === "p1");
    fleet.steer("pause");
    await fleet.run(600);
    expect([fleet.status.phase, fleet.versions]).toEqual(["Paused", "1.0.0 1.1.0 1.0.0"]);
    fleet.steer("resume");
    await fleet.untilPhase("Complete");
  });

  it("follows the stages, waits and approvals of a policy", async () => {
    const fleet = new SimulatedFleet(1, 4);
    fleet.labels.set("p3", { site: "lab" }).set("p4", { site: "never" });
    const others = { matchExpressions: [{ key: "site", operator: "DoesNotExist" }] };
    const lab = { name: "lab", nodeSelector: { matchLabels: { site: "lab" } }, waitSeconds: 500 };
    fleet.setPolicy({ stages: [lab, { name: "rest", nodeSelector: others, approval: true }] });
    fleet.upgrade({});
    await fleet.until(() => fleet.status.approval === "rest");
    expect(fleet.nowMs).toBeGreaterThan(570_000);
    await fleet.run(100);
    expect(order(fleet)).toBe("p3");
    fleet.steer("approve");
    await fleet.untilPhase("Complete");
    expect(order(fleet)).toBe("p3 p1 p2 v1");
    expect(fleet.status.message).toContain("skipped: p4");
  });

  it("takes its canary from the boards that were chosen", async () => {
    const fleet = new SimulatedFleet(1, 6);
    fleet.setPolicy({ stages: [{ name: "canary", count: "25%", waitSeconds: 500 }, { name: "rest" }] });
    fleet.upgrade({ skip: ["p1", "p2", "p3", "v1"] });
    await fleet.run(450);
    expect(order(fleet)).toBe("p4");
    await fleet.untilPhase("Complete");
    expect(order(fleet)).toBe("p4 p5 p6");
  });

  it("keeps to the hours, and waits while the clock may be wrong", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.setPolicy({ hours: { fetch: ["00:05-00:10"], switch: ["00:15-01:00"] } });
    fleet.upgrade({});
    await fleet.run(290);
    expect([fetched(fleet), fleet.status.message]).toEqual([[], "p1: outside the hours for fetching (00:05-00:10)"]);
    await fleet.run(600);
    expect([fetched(fleet), order(fleet)]).toEqual([["v1", "p1"], ""]);
    fleet.isClockTrusted = false;
    await fleet.run(200);
    expect([order(fleet), fleet.status.message]).toEqual(["", expect.stringContaining("the clock may be wrong")]);
    fleet.isClockTrusted = true;
    await fleet.untilPhase("Complete");
  });

  it("waits for a slow board whose trial is longer than a restart may take", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.board("p1").trialMs = 900_000;
    fleet.upgrade({});
    await fleet.until(() => ["Stopped", "Complete"].includes(fleet.status.phase ?? ""));
    expect(fleet.status.message).toBe("2 of 2 boards run 1.1.0");
  });

  it("is refused with the cause while the trial of a cancelled upgrade goes on", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.upgrade({});
    await fleet.until(() => order(fleet) === "p1");
    await fleet.run(10);
    fleet.upgrade({}, "check");
    await fleet.untilPhase("Refused");
    expect(fleet.status.message).toBe("an earlier upgrade is still on trial on p1: try again in a few minutes");
  });

  it("replaces the system of those boards that have slots for one", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.board("p2").target = "system";
    fleet.upgrade({ target: "system" });
    await fleet.untilPhase("Complete");
    expect([fleet.versions, fleet.board("p2").boots]).toEqual(["1.0.0 1.0.0 1.1.0", 2]);
  });

  it("passes a later stage in which no board has slots for a system", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.board("p1").target = "system";
    fleet.setPolicy({ stages: [{ name: "canary", count: 1 }, { name: "rest" }] });
    fleet.upgrade({ target: "system" });
    await fleet.untilPhase("Complete");
    expect(fleet.versions).toBe("1.0.0 1.1.0 1.0.0");
  });

  it("chooses another canary if the first goes away before its turn", async () => {
    const fleet = new SimulatedFleet(1, 3);
    fleet.setPolicy({ stages: [{ name: "canary", count: 1 }, { name: "rest" }] });
    fleet.upgrade({});
    await fleet.until(() => fleet.status.boards !== undefined);
    fleet.board("p1").hasLink = false;
    await fleet.untilPhase("Complete");
    expect(fleet.versions).toBe("1.1.0 1.0.0 1.1.0 1.1.0");
  });

  it("ends with a policy while one board of the last stage is off", async () => {
    const fleet = new SimulatedFleet(1, 3);
    fleet.board("p3").hasLink = false;
    await fleet.run(60);
    fleet.setPolicy({ stages: [{ name: "canary", count: 1 }, { name: "rest" }] });
    fleet.upgrade({});
    await fleet.untilPhase("Complete");
    expect(fleet.versions).toBe("1.1.0 1.1.0 1.1.0 1.0.0");
  });
});

describe("a broken release", () => {
  it.each<[Flaw, string]>([
    ["exits", "the program ended"],
    ["hangs", "the program hung"],
    ["findsNoSlots", "the program hung"],
    ["crashesLate", "the program ended"],
    ["hasFault", "it had the new fault NamesDown: no name is resolved"],
    ["isDeaf", "it did not reach the fleet's voters"],
  ])("%s: is undone within 90 s, reaches no second board, and raises a problem", async (flaw, cause) => {
    const fleet = new SimulatedFleet(3, 8);
    fleet.flaws.set("1.1.0", flaw);
    fleet.upgrade({});
    await fleet.until(() => fleet.restarts.length > 0);
    await fleet.until(() => !fleet.board("p1").isRestarting, 90);
    await fleet.run(200);
    expect([order(fleet), fetched(fleet)]).toEqual(["p1", ["p1"]]);
    expect(troubleOf(fleet)).toMatchObject({
      title: "The upgrade to 1.1.0 has stopped",
      advice: expect.stringContaining(`p1: 1.1.0 was undone, and 1.0.0 runs again: ${cause}`),
    });
  });

  it.each<[Flaw, string]>([
    ["losesPod", "the pod default/web did not become Ready again"],
    ["hasNoEngine", "its container engine did not answer"],
    ["doesNotRun", "it does not run on this board"],
  ])("%s: a system is undone or not started", async (flaw, cause) => {
    const fleet = new SimulatedFleet(1, 2);
    for (const board of fleet.boards) board.target = "system";
    fleet.flaws.set("1.1.0", flaw);
    fleet.upgrade({ target: "system" });
    await fleet.untilPhase("Stopped");
    expect([fleet.versions, fleet.status.message]).toEqual(["1.0.0 1.0.0 1.0.0", expect.stringContaining(cause)]);
  });

  it("is tried once more by each resume, and on the next board if the first is skipped", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.flaws.set("1.1.0", "exits");
    fleet.upgrade({});
    for (const skip of [[], ["p1"]]) {
      await fleet.untilPhase("Stopped");
      fleet.steer("resume", skip);
      await fleet.untilPhase("Running");
    }
    await fleet.untilPhase("Stopped");
    expect(order(fleet)).toBe("p1 p1 p2");
  });

  it("stops at a board that does not come back, and goes on when it does", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.upgrade({});
    await fleet.until(() => fleet.status.boards?.[0]?.state === "Switching");
    fleet.board("p1").hasLink = false;
    await fleet.untilPhase("Stopped");
    expect(troubleOf(fleet)).toMatchObject({ severity: "critical", advice: expect.stringContaining("not come back") });
    fleet.board("p1").hasLink = true;
    await fleet.untilPhase("Complete");
  });

  it.each([
    ["while its stage is watched", 600],
    ["after its stage has passed", 1_010],
  ])("stops at a board that dies %s, until a person skips it", async (_, seconds) => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.setPolicy({
      stages: [
        { name: "canary", count: 1, waitSeconds: 1_000 },
        { name: "rest", waitSeconds: 200 },
      ],
    });
    fleet.upgrade({});
    await fleet.until(() => fleet.status.boards?.[0]?.state === "Done");
    await fleet.run(seconds);
    fleet.board("p1").hasLink = false;
    const begun = order(fleet);
    await fleet.untilPhase("Stopped");
    expect(troubleOf(fleet)?.advice).toMatch(/^p1: not Ready any more .* bramble upgrade resume --skip p1\./);
    fleet.steer("resume");
    await fleet.run(2_000);
    expect([fleet.status.phase, order(fleet)]).toEqual(["Stopped", begun]);
    fleet.steer("resume", ["p1"]);
    await fleet.untilPhase("Complete");
    expect(order(fleet)).toBe("p1 p2 v1");
    fleet.board("p2").hasLink = false;
    await fleet.run(400);
    expect(fleet.status.phase).toBe("Complete");
  });

  it("passes no stage whose only board is away, and watches that board for the whole wait when it returns", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.labels.set("p1", { site: "lab" });
    const lab = { name: "lab", nodeSelector: { matchLabels: { site: "lab" } }, waitSeconds: 500 };
    fleet.setPolicy({ stages: [lab, { name: "rest" }] });
    await fleet.run(5);
    fleet.board("p1").hasLink = false;
    await fleet.run(10);
    fleet.upgrade({});
    await fleet.run(600);
    expect([order(fleet), fleet.status.message]).toEqual(["", expect.stringContaining("bring back p1, or run")]);
    fleet.board("p1").hasLink = true;
    await fleet.run(550);
    expect(order(fleet)).toBe("p1");
    await fleet.untilPhase("Complete");
  });

  it("is given up at once by a board in its trial when the upgrade is taken back", async () => {
    const fleet = new SimulatedFleet(1, 2);
    fleet.upgrade({});
    await fleet.until(() => order(fleet) === "p1");
    fleet.steer("back");
    await fleet.untilPhase("Undone", 40);
    expect([order(fleet), fleet.versions]).toEqual(["p1", "1.0.0 1.0.0 1.0.0"]);
  });
});

describe("a canary", () => {
  async function upgradeCanary(flaw?: Flaw, target: UpgradeTarget = "program"): Promise<SimulatedFleet> {
    const fleet = new SimulatedFleet(1, 2);
    for (const board of fleet.boards) board.target = target;
    if (flaw !== undefined) fleet.flaws.set("1.1.0", flaw);
    fleet.setPolicy({
      stages: [
        { name: "canary", count: 1, waitSeconds: 400 },
        { name: "rest", approval: true },
      ],
    });
    fleet.upgrade({ target });
    await fleet.until(() => fleet.status.boards?.[0]?.state === "Done");
    return fleet;
  }

  it.each<[Flaw, UpgradeTarget]>([
    ["crashLoop", "program"],
    ["crashesOften", "program"],
    ["crashLoop", "system"],
  ])("with the flaw %s after the trial of its %s goes back, and stops the upgrade", async (flaw, target) => {
    const fleet = await upgradeCanary(flaw, target);
    await fleet.run(600);
    expect([fleet.status.phase, fleet.versions]).toEqual(["Stopped", "1.0.0 1.0.0 1.0.0"]);
    expect(fleet.status.message).toMatch(/^p1: 1.1.0 was undone, and 1.0.0 runs again: after its trial/);
    fleet.flaws.clear();
    fleet.steer("resume");
    await fleet.until(() => fleet.status.approval === "rest");
  });

  it("begins its wait again after a quick restart, and keeps the release once its stage has passed", async () => {
    const fleet = await upgradeCanary();
    await fleet.run(300);
    fleet.board("p1").restart();
    await fleet.run(390);
    expect(fleet.status.message).toBe("the stage canary is being watched: p1");
    await fleet.until(() => fleet.status.approval === "rest", 30);
    for (let restarts = 0; restarts < 4; restarts += 1) {
      await fleet.run(20);
      fleet.board("p1").restart();
    }
    expect(fleet.versions).toBe("1.0.0 1.1.0 1.0.0");
  });

  it.each([
    ["in its wait", 100],
    ["while the next stage waits for approval", 500],
  ])("that is removed %s proves nothing, until a person gives its stage up", async (_, seconds) => {
    const fleet = await upgradeCanary();
    await fleet.run(seconds);
    fleet.remove("p1");
    await fleet.run(500);
    expect([fleet.status.phase, fleet.status.approval]).toEqual(["Stopped", undefined]);
    expect(troubleOf(fleet)?.advice).toContain("the stage canary cannot test the release");
    fleet.steer("resume");
    await fleet.until(() => fleet.status.approval === "rest", 10);
  });

  it("is not watched because of a dry run", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.board("p1").installed = { running: "1.1.0", previous: "1.0.0" };
    fleet.upgrade({}, "check");
    for (let restarts = 0; restarts < 4; restarts += 1) {
      await fleet.run(20);
      fleet.board("p1").restart();
    }
    expect(fleet.versions).toBe("1.0.0 1.1.0");
  });

  it("does not pass while the policy is missing, also in a pause", async () => {
    const fleet = await upgradeCanary();
    fleet.steer("pause");
    fleet.deletePolicy();
    await fleet.run(10);
    expect(fleet.status.stages).toEqual([{ name: "canary" }, { name: "rest" }]);
  });

  it("goes on from the status of an earlier release, in which a board that is done has no order", async () => {
    const fleet = await upgradeCanary();
    const boards = fleet.status.boards?.map(({ step, ...board }) =>
      board.state === "Done" ? board : { ...board, step },
    );
    fleet.upgrades = fleet.upgrades.map((upgrade) => ({ ...upgrade, status: { ...upgrade.status, boards } }));
    fleet.elect("v1");
    await fleet.until(() => fleet.status.approval === "rest", 420);
    fleet.steer("approve");
    await fleet.untilPhase("Complete");
    expect(order(fleet)).toBe("p1 p2 v1");
  });
});

describe("boards check for themselves", () => {
  const good = signedRelease("1.1.0");
  it.each<[string, object, (fleet: SimulatedFleet) => unknown, string]>([
    ["another key", signedRelease("1.1.0", newKey()), () => {}, "is signed with the key"],
    ["a changed list", { list: good.list.replace("1111", "1112") }, () => {}, "was changed"],
    ["no signature", { signature: " " }, () => {}, "is not signed"],
    ["an older release", signedRelease("0.9.0"), () => {}, "installs only newer releases"],
    ["an older release under a newer name", { ...signedRelease("0.9.0"), version: "2.0.0" }, () => {}, "is of 0.9.0"],
    [
      "another architecture",
      {},
      (fleet) => Object.assign(fleet.board("p2"), { architecture: "arm" }),
      "p2: the release has no program for arm",
    ],
    [
      "a full disk",
      {},
      (fleet) => Object.assign(fleet.board("p2"), { freeBytes: 200e6 }),
      "p2: its disk has too little space",
    ],
    [
      "a board without slots",
      {},
      (fleet) => Object.assign(fleet.board("p2"), { target: "system" }),
      "p2: it has no such slots",
    ],
    [
      "a release that cannot fetch through a voter",
      {},
      (fleet) => Object.assign(fleet.board("p2"), { installed: { running: "0.8.0" } }),
      "p2: its release 0.8.0 cannot fetch this one: run the current release's install.sh on it",
    ],
    ["a voter that is away", {}, (fleet) => Object.assign(fleet.board("v3"), { hasLink: false }), "these are not: v3"],
    ["a policy that does not exist", { policy: "nights" }, () => {}, "there is no RolloutPolicy nights"],
  ])("%s is refused before anything changes", async (_, spec, prepare, cause) => {
    const fleet = new SimulatedFleet(3, 2);
    prepare(fleet);
    await fleet.run(10);
    fleet.upgrade(spec);
    await fleet.run(100);
    expect(fleet.status).toMatchObject({ phase: "Refused", message: expect.stringContaining(cause) });
    expect([order(fleet), fetched(fleet)]).toEqual(["", []]);
  });

  it("a system that would hide a pod's data is refused, also if the pod comes after the checks", async () => {
    const fleet = new SimulatedFleet(1, 2);
    for (const board of fleet.boards) board.target = "system";
    fleet.board("p1").unsharedPath = "/etc/mosquitto";
    fleet.upgrade({ target: "system" });
    await fleet.untilPhase("Refused");
    expect(fleet.status.message).toBe("p1: /etc/mosquitto would stay behind");
    fleet.board("p1").unsharedPath = undefined;
    fleet.steer("resume");
    await fleet.until(() => order(fleet) === "p1");
    fleet.board("p2").unsharedPath = "/etc/mosquitto";
    await fleet.untilPhase("Complete");
    expect([order(fleet), troubleOf(fleet)?.title]).toEqual(["p1 v1", "The upgrade to 1.1.0 waits for p2"]);
  });

  it("a refusal lasts until a person resumes", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.board("p1").freeBytes = 0;
    fleet.upgrade({});
    await fleet.untilPhase("Refused");
    fleet.board("p1").freeBytes = 2 ** 30;
    await fleet.run(200);
    expect(fleet.status.phase).toBe("Refused");
    fleet.steer("resume");
    await fleet.untilPhase("Complete");
  });

  it("the upgrade named check ends after its checks", async () => {
    const fleet = new SimulatedFleet(1, 1);
    fleet.upgrade({}, "check");
    await fleet.run(200);
    expect([fleet.status.phase, order(fleet), fetched(fleet)]).toEqual(["Complete", "", []]);
  });

  it("going back leads to the previous version, and no further", async () => {
    const fleet = new SimulatedFleet(1, 0);
    fleet.board("v1").installed = { running: "1.1.0", previous: "1.0.0" };
    for (const version of ["1.1.0", "1.0.0"]) {
      fleet.upgrade({ version, back: true });
      await fleet.run(200);
    }
    expect(fleet.board("v1").started).toEqual(["1.0.0"]);
  });

  it("a board takes a change of its keys only if one of them has signed it, and never an earlier one", async () => {
    const fleet = new SimulatedFleet(1, 0);
    const board = fleet.board("v1");
    const second = newKey();
    const third = newKey();
    const announce = async (...changes: ReturnType<typeof keyChange>[]) => {
      fleet.trust = { ...fleet.trust, spec: { changes } };
      await fleet.run(10);
      return [board.keys?.keys[0], ...board.faults.map(({ reason }) => reason)];
    };
    await fleet.run(10);
    for (const signer of [undefined, second])
      expect(await announce(keyChange(2, second, signer))).toEqual([ownerKey.publicKey.text, "ReleaseKeysDiffer"]);
    expect(await announce(keyChange(2, second, ownerKey), keyChange(3, third, second))).toEqual([third.publicKey.text]);
    expect(await announce(keyChange(2, second, third))).toEqual([third.publicKey.text, "ReleaseKeysDiffer"]);
  });
});
