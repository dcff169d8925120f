/** A site without an uplink runs a job each minute, through a power cut, and hands the results in afterwards. */

import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { listBoardsIn } from "#capabilities/board-jobs/contract/board-job-status.ts";
import { testEngine } from "#test/support/test-engine.ts";
import { readRunTable, sampleBoardJob } from "./board-job-runs.ts";
import { type Lab, upLab } from "./lab.ts";
import { labDirectory } from "./lab-names.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleService, sampleWorkload } from "./sample-manifests.ts";
import { eventually, waitUntil } from "./wait-until.ts";

const name = "test-board-jobs";
const barn = ["b2", "b3"];
const minuteMs = 60_000;
/** Each run notes its start in a folder of the lab, where the test can count them without Bramble. */
const script = `
  echo "$HOSTNAME" >>/notes/$BOARD.runs; busybox sync
  echo "$HOSTNAME opens with $KEY"
  if [ -e /notes/$BOARD.slow ]; then busybox rm /notes/$BOARD.slow; busybox sync; busybox sleep 50; fi`;
let lab: Lab;

describe("a barn of two boards", { tags: ["long"], timeout: 900_000 }, () => {
  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({
      name,
      boards: 3,
      voters: 1,
      bramble: true,
      engines: [testEngine, "b3=podman"],
      shared: [join(labDirectory(name), "laptops")],
      say: () => {},
    });
    await lab.kubectl(["label", "node", ...barn, "bramble.io/site=barn"]);
  });
  afterAll(() => removeLab(name));

  it("runs a job each minute while it is cut off, and its table is complete after its return", async () => {
    const user = await addLabUser(lab, "farm");
    const job = { namespace: user.namespace, name: "water" };
    const note = (board: string, what: "runs" | "slow") => join(user.folder, `${board}.${what}`);
    const listStarts = async (board: string) =>
      (await readFile(note(board, "runs"), "utf8").catch(() => "")).split("\n").filter((line) => line !== "");
    const waitForStarts = (board: string, count: number) =>
      waitUntil(
        `${board} has ${count} runs`,
        3 * minuteMs,
        async () => (await listStarts(board)).length >= count,
        1_000,
      );
    await user.create(
      { apiVersion: "v1", kind: "Secret", metadata: { name: "valve" }, stringData: { KEY: "key-7" } },
      sampleBoardJob("water", script, {
        spec: { schedule: "* * * * *", nodeSelector: { matchLabels: { "bramble.io/site": "barn" } } },
        container: {
          env: [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
          envFrom: [{ secretRef: { name: "valve" } }],
          volumeMounts: [{ name: "notes", mountPath: "/notes" }],
        },
        pod: { volumes: [{ name: "notes", hostPath: { path: user.folder } }] },
      }),
    );
    await eventually(async () => {
      expect(listBoardsIn((await user.client.get(boardJobResource, job)).status, "Ready")).toEqual(barn);
    });
    for (const board of barn) await waitForStarts(board, 1);

    await lab.partition(["b1"], barn);
    // The power fails during a slow run on both boards.
    await waitUntil("a minute is half over", 2 * minuteMs, () => Math.abs(new Date().getSeconds() - 30) < 10, 500);
    for (const board of barn) await writeFile(note(board, "slow"), "");
    const interrupted = new Map<string, number>();
    for (const board of barn) {
      const isSlow = () => !existsSync(note(board, "slow"));
      await waitUntil("a slow run is under way", 2 * minuteMs, isSlow, 500);
      interrupted.set(board, (await listStarts(board)).length);
    }
    for (const board of barn) await lab.kill(board);
    for (const board of barn) await lab.start(board);
    for (const board of barn) await waitForStarts(board, (interrupted.get(board) ?? 0) + 2);
    // The voter has forgotten what it had, and must not call that "no runs".
    await lab.kill("b1");
    await lab.start("b1");
    const away = await eventually(() => readRunTable(lab, job));
    expect(away.boards.map(({ isOnline, report }) => [isOnline, report])).toEqual(barn.map(() => [false, undefined]));

    await lab.heal();
    await eventually(async () => {
      for (const { board, report } of (await readRunTable(lab, job)).boards) {
        const runs = report?.runs ?? [];
        expect(
          runs.map(({ number }) => `water-${number}`),
          board,
        ).toEqual(await listStarts(board));
        const firstMs = runs[0]?.scheduledMs ?? 0;
        expect(runs.map(({ scheduledMs }) => scheduledMs)).toEqual(runs.map((_, index) => firstMs + index * minuteMs));
        for (const { number, outcome, log } of runs) {
          if (number === interrupted.get(board)) expect(outcome).toBe("Interrupted");
          else expect([outcome, log]).toEqual(["Succeeded", `water-${number} opens with key-7\n`]);
        }
      }
    });
    await user.leave();
  });

  it("a run finds a Service on another board by its name, and passes the policy that names its labels", async () => {
    const user = await addLabUser(lab, "shop");
    const from = [{ podSelector: { matchLabels: { app: "friend" } } }];
    const spec = { podSelector: { matchLabels: { app: "pantry" } }, ingress: [{ from }] };
    await user.create(sampleWorkload("Deployment", "pantry", { board: "b2" }), sampleService("pantry"), {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "pantry" },
      spec,
    });
    await user.readyPods(1);
    const fetching =
      "for turn in 1 2 3 4 5 6; do busybox timeout 3 wget -qO- http://pantry && exit; busybox sleep 1; done; exit 1";
    const onB3 = { spec: { nodeSelector: { matchLabels: { "kubernetes.io/hostname": "b3" } } } };
    await user.create(sampleBoardJob("friend", fetching, onB3), sampleBoardJob("stranger", fetching, onB3));
    await eventually(async () => {
      const { items } = await user.client.list(boardJobResource, { namespace: user.namespace });
      expect(items.map(({ status }) => status.phase)).toEqual(["Complete", "Failed"]);
    });
  });
});
