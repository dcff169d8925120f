/** What three boards keep doing while power and cables fail. */

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { fileStamps } from "#test/support/changing-files.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { testRandom } from "#test/support/test-random.ts";
import { brambleProcess, bytesToStorage } from "./bramble-process.ts";
import { FleetApi } from "./fleet-api.ts";
import { containersOn, podsOf, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed, type LabBoard } from "./lab-record.ts";
import { addLabSource, sourceIntervalSeconds } from "./lab-source.ts";
import { leaderOf, leadershipOf } from "./leader.ts";
import { emptyNames, holdersOf, holdingStatefulSet } from "./name-holders.ts";
import { removeLab } from "./remove-lab.ts";
import { restoreFleet } from "./restore-fleet.ts";
import { waitUntil } from "./wait-until.ts";

const random = testRandom("cuts");
const name = "test-faults";
const boards = ["b1", "b2", "b3"];
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");
/** A minute finds what writes by the clock. */
const idleSeconds = repetitions({ usual: 60, long: 300, variable: "BRAMBLE_LAB_IDLE_SECONDS" });
/** A voter marks the end of its log 5 s after its last write, and a fault reaches its Node after 10 s. */
const settledMs = 15_000;
/** How often the board of a StatefulSet's pod is cut off. */
const cuts = repetitions({ usual: 2, long: 50, variable: "BRAMBLE_LAB_CUTS" });
/** How often a board without a network loses its power. */
const powerCuts = repetitions({ usual: 2, long: 100, variable: "BRAMBLE_LAB_POWER_CUTS" });
/** It takes 1 to 2 s. */
const writeMsMax = 10_000;
let lab: Lab;

/** Pods of all boards note here when they run. */
const names = join(labDirectory(name), "names");

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, shared: [names], say: () => {} });
  await lab.kubectl(["apply", "-f", sample]);
  await podsOn(lab, "hello", boards);
});
afterAll(() => removeLab(name));

/** What a person can do at a board that is cut off, whose only pod is that of `hello`. */
async function usePodsAt(board: string): Promise<void> {
  const bramble = (line: string, input?: string) =>
    lab.on(board)(["sh", "-c", `${brambleProgram} ${line} 2>&1; echo "exit $?"`], input);
  const notice = `Showing this board only (${board}), not the whole fleet.\n`;
  // These wait for the fleet first, so they run beside the others.
  const fallback = bramble("get pods");
  const forScript = bramble("get pods -o json");
  const pod = /hello-\w+/.exec(await bramble("local pods -l app=hello"))?.[0] ?? "";
  const typed = await bramble(`local exec -i ${pod} -- sh -c 'tee /proc/1/fd/1; exit 3'`, "typed\n");
  expect(typed).toBe(`${notice}typed\ncommand terminated with exit code 3\nexit 3\n`);
  expect(await bramble(`local restart ${pod}`)).toContain(`Pod default/${pod} runs again.\nexit 0`);
  expect(await bramble(`local logs ${pod} --previous`)).toContain("typed\n");
  expect(await fallback).toContain(`${notice}NAME `);
  expect(await fallback).toContain(`\n${pod} `);
  expect(await forScript).toMatch(/^bramble: .*`bramble local pods`.*\nexit 1\n$/);
}

const configMaps = "/api/v1/namespaces/default/configmaps";
const configMap = (of: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: of },
  data: { written: "yes" },
});

/** Three pods that leave a board as soon as it is lost, and a Service in front of them. */
const replicas = {
  apiVersion: "v1",
  kind: "List",
  items: [
    {
      apiVersion: "v1",
      kind: "ReplicationController",
      metadata: { name: "web" },
      spec: {
        replicas: 3,
        template: {
          metadata: { labels: { app: "web" } },
          spec: {
            terminationGracePeriodSeconds: 1,
            tolerations: [
              { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: 0 },
            ],
            containers: [{ name: "web", image: "bramble/hello:1" }],
          },
        },
      },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "web" },
      spec: { selector: { app: "web" }, ports: [{ port: 8080 }] },
    },
  ],
};

/** Tries voters in turn until one has accepted the write. */
async function writeSomewhere(voters: readonly LabBoard[], of: string): Promise<void> {
  await waitUntil(`${of} is written`, 30_000, async () => {
    for (const voter of voters) {
      try {
        await new FleetApi(name, voter).send("POST", configMaps, configMap(of));
        return true;
      } catch (error) {
        // An earlier try that looked lost was not.
        if (String(error).includes("AlreadyExists")) return true;
      }
    }
    return false;
  });
}

const containersOf = async (these: readonly string[]) => Promise.all(these.map((board) => containersOn(lab, board)));

describe("a fleet of three voters", () => {
  it("has every acknowledged write after all boards lost power in the middle of writing", async () => {
    const acknowledged: string[] = [];
    let writing = true;
    const writers = lab.record.boards.map(async (voter, writer) => {
      for (let count = 0; writing; count += 1) {
        const of = `loop-${writer}-${count}`;
        try {
          await new FleetApi(name, voter).send("POST", configMaps, configMap(of));
          acknowledged.push(of);
        } catch {
          // Not acknowledged: it may be there or not.
        }
      }
    });
    await waitUntil("the writers are at work", 30_000, () => acknowledged.length >= 200);
    await Promise.all(boards.map((board) => lab.kill(board)));
    writing = false;
    await Promise.all(writers);

    await restoreFleet(lab, "hello");
    const kept = new Set((await lab.kubectl(["get", "configmaps", "-o", "name"])).split("\n"));
    expect(acknowledged.filter((of) => !kept.has(`configmap/${of}`))).toEqual([]);
  });

  // Before the other faults: after many changes, a voter makes one more checkpoint a minute later (docs/design/store.md).
  it("writes nothing while nothing happens, and holds no election", {
    timeout: (idleSeconds + 300) * 1_000,
  }, async () => {
    // Also while the leader asks a repository, and looks for changes by hand.
    await using source = await addLabSource(lab, { "map.json": JSON.stringify(configMap("from-git")) });
    const leadership = await leadershipOf(lab);
    const written = await writtenWhenSettled();
    const { requests } = source.traffic;
    await pause(idleSeconds * 1_000);
    expect(await leadershipOf(lab)).toEqual(leadership);
    expect(writtenSoFar()).toBe(written);
    expect(source.traffic.requests - requests).toBeGreaterThan(idleSeconds / sourceIntervalSeconds);
  });

  it("soon accepts a write after its leader lost power, and restarts nothing", async () => {
    await restoreFleet(lab, "hello");
    const leader = await leaderOf(lab);
    const others = boards.filter((board) => board !== leader);
    const before = await containersOf(others);
    await lab.kill(leader);
    const killedMs = performance.now();
    await writeSomewhere(
      others.map((board) => boardNamed(lab.record, board)),
      "after-the-leader",
    );
    console.log(
      `a write was accepted ${((performance.now() - killedMs) / 1_000).toFixed(1)} s after the leader lost power`,
    );
    expect(performance.now() - killedMs).toBeLessThan(writeMsMax);
    expect(await containersOf(others)).toEqual(before);

    await restoreFleet(lab, "hello");
    await waitUntil(`${leader} has caught up`, 30_000, () =>
      new FleetApi(name, boardNamed(lab.record, leader)).send("GET", `${configMaps}/after-the-leader`).then(
        () => true,
        () => false,
      ),
    );
    expect(await containersOf(others)).toEqual(before);
  });

  it("replaces the pods of a board that lost power, and removes them when it is back", async () => {
    await restoreFleet(lab, "hello");
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify(replicas));
    onTestFinished(async () => {
      await lab.kubectl(["delete", "rc,svc", "web"]);
      await podsOn(lab, "web", []);
    });
    await podsOn(lab, "web", boards);
    const board = boards.find((each) => each !== "b1") ?? "";
    const others = boards.filter((each) => each !== board);
    await lab.kill(board);
    await waitUntil("the Service leads to three pods on the others", 60_000, async () => {
      const path = "jsonpath={.subsets[*].addresses[*].nodeName}";
      const nodes = (await lab.kubectl(["get", "endpoints", "web", "-o", path])).split(" ");
      return nodes.length === 3 && nodes.every((node) => others.includes(node));
    });
    const table = () => lab.kubectl(["get", "pods", "-l", "app=web"]);
    expect(await table()).toContain(" Terminating ");

    await lab.start(board);
    await waitUntil("the old pod is gone", 60_000, async () => !(await table()).includes(" Terminating "));
    await waitUntilReady(lab.record, lab.record.boards);
    expect((await podsOf(lab, "web")).map((pod) => others.includes(pod.board))).toEqual([true, true, true]);
  });

  it(`never runs two containers of one name while a StatefulSet's pod is deleted and its board cut off, ${cuts} times`, {
    timeout: cuts * 30_000 + 240_000,
  }, async () => {
    emptyNames(names);
    const set = holdingStatefulSet("solo", names, ["b2", "b3"]);
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify(set));
    onTestFinished(async () => {
      await lab.kubectl(["delete", "statefulset", "solo"]);
      // Also from its board, which the next test cuts off.
      const left = () => lab.kubectl(["get", "pods", "-l", "app=solo", "-o", "name"]);
      await waitUntil("it is gone", 60_000, async () => (await left()).trim() === "");
    });
    const untilReady = () =>
      waitUntil("the pod is ready", 60_000, async () => (await podsOf(lab, "solo")).some(({ ready }) => ready));
    const boardOfPod = () => lab.kubectl(["get", "pod", "solo-0", "-o", "jsonpath={.spec.nodeName}"]).catch(() => "");
    const deletePod = () =>
      waitUntil("the pod is to go", 30_000, () =>
        lab.kubectl(["delete", "pod", "solo-0", "--wait=false", "--ignore-not-found"]).then(
          () => true,
          () => false,
        ),
      );
    // The first pod must run: later pods may be deleted before they start, and the check needs two that ran.
    await untilReady();
    for (let cut = 0; cut < cuts; cut += 1) {
      let board = "";
      await waitUntil("the pod has a board", 60_000, async () => {
        board = await boardOfPod();
        return board !== "";
      });
      await pause(random.next() * 5_000);
      const isDeletedFirst = random.next() < 0.5;
      if (isDeletedFirst) await deletePod();
      await lab.unplug(board);
      if (!isDeletedFirst) await deletePod();
      await pause(random.next() * 15_000);
      await lab.plug(board);
    }
    await waitUntilReady(lab.record, lab.record.boards);
    await untilReady();
    const holders = holdersOf(names, "solo-0");
    expect(holders.length).toBeGreaterThan(1);
    for (const [index, { firstSeconds }] of holders.entries())
      expect(firstSeconds, JSON.stringify(holders)).toBeGreaterThan(holders[index - 1]?.lastSeconds ?? 0);
  });

  it("runs its pods on a board that boots without a network, and keeps them when the network is back", {
    timeout: powerCuts * 60_000 + 300_000,
  }, async () => {
    const board = boards.find((each) => each !== "b1") ?? "";
    await lab.unplug(board);
    const backSeconds: number[] = [];
    for (let cut = 0; cut < powerCuts; cut += 1) {
      await lab.kill(board);
      // The engine answers once this resolves.
      await lab.start(board);
      if (cut % 3 === 2) {
        // In the middle of its start.
        await pause(random.next() * 4_000);
        await lab.kill(board);
        await lab.start(board);
      }
      const startMs = performance.now();
      await waitUntil(
        `the pod runs again on ${board}, alone`,
        60_000,
        async () => (await containersOn(lab, board)).length === 2,
      );
      backSeconds.push((performance.now() - startMs) / 1_000);
      await pause(random.next() * 2_000);
    }
    console.log(`pods were back after at most ${Math.max(...backSeconds).toFixed(1)} s, in ${powerCuts} power cuts`);
    await usePodsAt(board);
    const alone = await containersOn(lab, board);

    await lab.plug(board);
    await waitUntilReady(lab.record, lab.record.boards);
    await podsOn(lab, "hello", boards);
    expect(await containersOn(lab, board)).toEqual(alone);

    await lab.unplug(board);
    await waitUntil(`${board} is missed`, 30_000, async () =>
      / NotReady /.test(await lab.kubectl(["get", "node", board])),
    );
    const sinceSeconds = String(Math.floor(Date.now() / 1_000));
    await lab.kubectl(["set", "env", "daemonset/hello", `GREETING=since-${sinceSeconds}`]);
    await lab.plug(board);
    // A rollout does not wait for boards that are away, so its end does not show that this one has the new pod.
    await waitUntil(`${board} runs the new pod alone`, 120_000, async () => {
      const running = await containersOn(lab, board);
      return running.length === 2 && !running.some((container) => alone.includes(container));
    });
    await lab.kubectl(["rollout", "status", "daemonset/hello", "--timeout=120s"]);
    await podsOn(lab, "hello", boards);
    // Applied once: one sandbox and one container were made, and the old two are gone.
    const until = String(Math.floor(Date.now() / 1_000) + 1);
    const made = await lab.docker(
      board,
      "events",
      "--since",
      sinceSeconds,
      "--until",
      until,
      "--filter",
      "event=create",
    );
    expect(made.split("\n").filter((line) => line.includes("container create"))).toHaveLength(2);
    expect(await containersOn(lab, board, "--all")).toHaveLength(2);
  });

  // The last one: the lab goes by the addresses that it gave.
  it("is whole within a minute after all boards got other addresses while bramble was off, its pods untouched", async () => {
    const running = () => Promise.all(boards.map((board) => startsOn(board)));
    const before = await running();
    const moved = lab.record.boards.map((board) => ({ ...board, address: `${board.address}0` }));
    await Promise.all(
      moved.map((board) =>
        lab.on(board.name)(["ip", "-batch", "-"], `address flush dev eth0\naddress add ${board.address}/24 dev eth0\n`),
      ),
    );
    // Before any of them has noticed: each starts again at an address that no other one knows.
    for (const board of boards) process.kill(brambleProcess(name, board), "SIGKILL");
    await waitUntil("each voter knows where all are", 60_000, async () => {
      const lists = await Promise.all(
        boards.map((board) =>
          lab
            .on(board)([brambleProgram, "voters", "list"])
            .catch(() => ""),
        ),
      );
      return lists.every((list) => moved.every(({ address }) => list.includes(`${address}:8883`)));
    });
    expect(await running()).toEqual(before);
  });
});

/** Running containers of a board, and since when they run. */
async function startsOn(board: string): Promise<string> {
  const format = "{{.Id}} {{.State.StartedAt}} {{.State.Running}}";
  return lab.docker(board, "inspect", "--format", format, ...(await containersOn(lab, board)));
}

/** Bytes that bramble sent to storage, and size and time of each of its files, on all boards. */
function writtenSoFar(): string {
  return boards
    .flatMap((board) => [
      `${board} ${bytesToStorage(brambleProcess(name, board))}`,
      ...fileStamps(boardPaths(name, board).bramble),
    ])
    .join("\n");
}

/** Waits until the writes that the test itself has caused have ended. */
async function writtenWhenSettled(): Promise<string> {
  let written = "";
  let wroteMs = 0;
  const hasSettled = async () => {
    const present = writtenSoFar();
    if (present !== written) wroteMs = performance.now();
    written = present;
    if (performance.now() - wroteMs < settledMs) return false;
    // After its start, a board may report for a minute that the lab has no resolver. The end of that fault is a write.
    return (
      !(await lab.kubectl(["get", "nodes", "-o", "json"])).includes("ResolverSilent") && writtenSoFar() === written
    );
  };
  await waitUntil("the fleet has stopped writing", 150_000, hasSettled, 1_000);
  return written;
}
