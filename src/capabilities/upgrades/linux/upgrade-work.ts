/** Connects upgrades and reboots to this board's slice, slots, blobs and health table. */

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { BoardPods, MakeSpace } from "#agent/agent-services.ts";
import { listRunModels } from "#agent/slice/run-pods.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { FindBlob } from "#capabilities/images/contract/blob-service.ts";
import type { OpenRestartQuestion } from "#capabilities/rollouts/contract/not-now-names.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { PartLoop } from "#lib/parts/part-loop.ts";
import { type BoardPartContext, startLoop } from "#platform/board/board-part.ts";
import { readDiskSpace } from "#platform/host/measurements/disk-space.ts";
import { rebootSystem } from "#platform/host/restart-board.ts";
import { listDataPaths } from "../board/data-paths.ts";
import { FollowedOrders } from "../board/followed-orders.ts";
import type { BoardCondition } from "../board/trial.ts";
import { upgradeReport } from "../contract/board-report.ts";
import { findProgramSlots } from "./find-program-slots.ts";
import { readKeptKeys, writeKeptKeys } from "./kept-keys.ts";
import { findSystemSlots } from "./system-slots.ts";
import { unpackBlob } from "./unpack-blob.ts";

const failure: Fault = {
  reason: "UpgradeUnavailable",
  message: "the board cannot take part in upgrades and reboots",
  remedy: "see bramble doctor on the board; for damaged keys, run there: bramble upgrade trust --local KEY.pub",
  condition: "Degraded",
};

type Context = BoardPartContext<{
  readonly findBlob: FindBlob | undefined;
  readonly makeSpace: MakeSpace | undefined;
  readonly pods: BoardPods;
  readonly openRestartQuestion: OpenRestartQuestion;
}>;

export async function startUpgradeWork(context: Context): Promise<PartLoop> {
  const { board, desired, reporter, services, facts } = context;
  const dataDir = board.directory.path;
  const unpacked = join(dataDir, "unpacked-release");
  await rm(unpacked, { force: true }).catch(() => {});
  const orders = new FollowedOrders({
    architecture: facts.arch,
    bootId: facts.bootId,
    runId: randomUUID(),
    log: context.log.with({ room: "upgrade" }),
    slots: { program: findProgramSlots(), system: findSystemSlots() },
    slice: () => desired.slice.value.objects,
    dataPaths() {
      const { view } = desired.slice.value;
      const { pods, mirrorPods, persistentVolumes } = view;
      const own = { path: dataDir, user: "Bramble", isReadOnly: false };
      return [own, ...listDataPaths([...pods.values(), ...mirrorPods, ...listRunModels(view)], persistentVolumes)];
    },
    condition: () => readBoardCondition(context),
    report: (report) => reporter.node.annotate(upgradeReport.entry(report)),
    readKeys: () => readKeptKeys(dataDir),
    writeKeys: (list) => writeKeptKeys(dataDir, list),
    async freeBytes(needed) {
      await services.makeSpace?.(dataDir, needed);
      return (await readDiskSpace(dataDir)).freeBytes;
    },
    findBlob: async (digest) => services.findBlob?.(digest),
    unpack: (path, size, signal) => unpackBlob(path, unpacked, size, signal),
    isRebootRequired: () => existsSync("/run/reboot-required"),
    openRestartQuestion: services.openRestartQuestion,
    reboot: rebootSystem,
  });
  const reconcile = (_damage: unknown, signal: AbortSignal) => orders.reconcile(signal);
  // The timeout is an hour, because writing a system to a slow SD card takes a long time.
  const loop = startLoop({ name: "upgrade", failure, reconcile, reconcileMsMax: 3_600_000 }, context);
  desired.slice.subscribe(() => {
    if (orders.haveOrdersChanged()) loop.wake();
  });
  return loop;
}

function readBoardCondition({ desired, lacksLeader, health, reporter, services }: Context): BoardCondition {
  const { rows } = health;
  return {
    reachesFleet: desired.isInStep.value && !lacksLeader(),
    hasEngine: reporter.node.reported !== undefined && !rows.some(({ condition }) => condition === "Ready"),
    faults: rows,
    pods: Array.from(desired.slice.value.view.pods, ([uid, pod]) => ({
      uid,
      name: `${pod.metadata.namespace}/${pod.metadata.name}`,
      // The reboot ends a pod that is never restarted, whatever the new system is like.
      isReady: services.pods.isPodReady(uid) || isPodFinished(pod),
    })),
    uptimeMs: process.uptime() * 1_000,
  };
}
