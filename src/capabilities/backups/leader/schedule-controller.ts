/** Runs each BackupSchedule when it is due. The backup code is loaded on the first run. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import { joinDataUsers, type RunReader } from "#capabilities/volumes/contract/data-users.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { cacheClaimTies } from "#controllers/cached-claim-ties.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  type BackupSchedule,
  backedUpCondition,
  backupNowAnnotation,
  backupScheduleResource,
  exposedReason,
  isBackupRequested,
} from "../contract/backup-schedule.ts";
import { isSearching } from "../contract/data-search.ts";
import { Cancellations } from "./cancellations.ts";
import { withOlderBackupsCondition } from "./older-backups-condition.ts";
import { backupStaleAtMs, type Failures, isCatchUpDue, planRun, type Scope } from "./plan.ts";
import type { BackupPorts, FindExposure } from "./ports.ts";

type Status = BackupSchedule["status"];

/** Polls, because no timer fires when the wall clock is set. */
const recheck: Outcome = { kind: "after", delayMs: 10_000 };
/** A board that has just started may need this long to synchronize its clock. */
const clockMsMax = 120_000;
/** How long a run waits for a restored fleet to find its claims' data. */
const searchMsMax = 180_000;
/** The earliest plausible time. A clock that shows less has been reset, even if it was synchronized before. */
const earliestMs = Date.UTC(2020, 0, 1);

export function backupScheduleController<T extends ApiObject>(
  context: ControllerContext,
  ports: BackupPorts,
  findExposure: FindExposure,
  runReader: RunReader<T>,
): Controller {
  const { client, informers, clock } = context;
  const schedules = informers.for(backupScheduleResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const owners = informers.for(runReader.resource).cache;
  const pods = joinDataUsers(runReader, { pods: informers.for(podResource).cache, claims: claims.cache, owners });
  const ties = cacheClaimTies(informers);
  const nodes = informers.for(nodeResource);
  const namespaces = informers.for(namespaceResource);
  const secrets = informers.for(secretResource);
  const recorder = new EventRecorder(context, "backup-controller");
  const failures = new Map<string, Failures>();
  const catchUps = new Map<string, Failures>();
  const runs = new Cancellations();
  const ledSinceMs = clock.monotonicMs();

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const schedule = schedules.cache.get(name);
    if (schedule === undefined) return done;
    const shownMs = ports.timeMs();
    const nowMs = shownMs !== undefined && shownMs >= earliestMs ? shownMs : undefined;
    const scope = nowMs === undefined ? undefined : findDueScope(schedule, nowMs);
    if (nowMs !== undefined && scope !== undefined)
      await runs.run(name, signal, (ended) => runBackup(schedule, scope, nowMs, ended));
    else {
      const lacksTime = nowMs === undefined && clock.monotonicMs() - ledSinceMs > clockMsMax;
      await writeStatus(
        schedule,
        {
          ...(lacksTime ? withClockNotSetCondition(schedule.status, epochMs(clock.now())) : schedule.status),
          running: undefined,
        },
        signal,
      );
    }
    return recheck;
  }

  /** Returns what to back up now. If the fleet's state was skipped, all is due once the repository is safe again. */
  function findDueScope(schedule: BackupSchedule, nowMs: number): Scope | undefined {
    const { metadata, spec, status } = schedule;
    // A restored fleet's claims are held at first, so a run would leave them out.
    const isEarly = clock.monotonicMs() - ledSinceMs < searchMsMax && !isBackupRequested(schedule);
    if (isEarly && Array.from(claims.cache.values()).some(isSearching)) return undefined;
    const lacksState = findCondition(status.conditions, backedUpCondition)?.reason === exposedReason;
    if (lacksState && spec.suspend !== true && findExposure(schedule, secrets.cache) === undefined) return "all";
    const scope = planRun(schedule, failures.get(metadata.name), nowMs, ports.rekey);
    return scope ?? (isCatchUpDue(schedule, isConnected, catchUps.get(metadata.name), nowMs) ? "rest" : undefined);
  }

  function isConnected(board: string): boolean {
    const node = nodes.cache.get(board);
    return node !== undefined && isNodeReady(node);
  }

  async function runBackup(schedule: BackupSchedule, scope: Scope, nowMs: number, signal: AbortSignal): Promise<void> {
    const { name, generation, annotations } = schedule.metadata;
    const { BackupRun } = await import("./backup-run.ts");
    const report = (status: Status) => writeStatus(schedule, status, signal);
    const caches = {
      claims: claims.cache,
      volumes: volumes.cache,
      pods,
      nodes: nodes.cache,
      namespaces: namespaces.cache,
    };
    const runContext = {
      ...caches,
      ties,
      client,
      clock,
      ports,
      report,
      signal,
      current: () => schedules.cache.get(name),
      findExposure: () => findExposure(schedule, secrets.cache),
    };
    // Counts the run as failed in advance, so that a fix made during the run can clear the count.
    failures.set(name, { count: (failures.get(name)?.count ?? 0) + 1, lastMs: nowMs });
    if (scope === "all") catchUps.delete(name);
    else catchUps.set(name, { count: (catchUps.get(name)?.count ?? 0) + 1, lastMs: nowMs });
    const status = await new BackupRun(runContext, schedule, scope, nowMs).run();
    await report({ ...status, observedGeneration: generation, request: annotations?.[backupNowAnnotation] });
    const { status: isSaved, reason = "", message = "" } = findCondition(status.conditions, backedUpCondition) ?? {};
    const counted = failures.get(name);
    if (isSaved === "True") failures.delete(name);
    else if (counted !== undefined) failures.set(name, { ...counted, lastMs: epochMs(clock.now()) });
    recorder.record(schedule, { type: isSaved === "True" ? "Normal" : "Warning", reason, message });
  }

  async function writeStatus(schedule: BackupSchedule, given: Status, signal: AbortSignal): Promise<void> {
    const { name, uid } = schedule.metadata;
    const current = { ...(schedules.cache.get(name) ?? schedule), status: given };
    const wanted = withOlderBackupsCondition(current, (key) => claims.cache.get(key), formatTime(clock.now()));
    const fromMs = backupStaleAtMs({ ...schedule, status: wanted });
    const status = Object.entries({ ...wanted, staleTime: fromMs === undefined ? undefined : formatTime(fromMs) });
    const present = Object.fromEntries(status.filter(([, value]) => value !== undefined));
    if (sameJson(present, schedules.cache.get(name)?.status)) return;
    // Patch the status instead of replacing it, because the schedule may be annotated during a run.
    const patch = { metadata: { uid }, status: Object.fromEntries(status.map(([key, value]) => [key, value ?? null])) };
    const written = await client.mergePatchStatus(backupScheduleResource, { name }, patch, signal);
    await schedules.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  /** Clears the failure count of matching schedules and returns their names, so that they are retried at once. */
  function resetFailedSchedules(isConcerned: (schedule: BackupSchedule) => boolean): string[] {
    const names = Array.from(schedules.cache.values())
      .filter(isConcerned)
      .map(({ metadata }) => metadata.name);
    return names.filter((name) => failures.delete(name));
  }

  return defineController(context, {
    name: "backup-schedule",
    // One at a time: restic needs memory, and two schedules may share a repository.
    concurrency: 1,
    watches: [
      watch(schedules, (change) => {
        const { key } = change;
        if (change.type === "updated" && change.old.metadata.generation === change.object.metadata.generation) {
          const [before, now] = [change.old, change.object].map(
            ({ metadata }) => metadata.annotations?.[backupNowAnnotation],
          );
          return before === now ? [] : [key];
        }
        runs.cancel(key);
        failures.delete(key);
        catchUps.delete(key);
        return [key];
      }),
      watch(secrets, ({ object: { metadata } }) =>
        metadata.namespace === destinationNamespace
          ? resetFailedSchedules(({ spec }) => spec.secretName === metadata.name)
          : [],
      ),
      watch(nodes, (change) =>
        change.type === "updated" && !isNodeReady(change.old) && isNodeReady(change.object)
          ? resetFailedSchedules(waitsForBoard)
          : [],
      ),
    ],
    reconcile,
  });
}

function waitsForBoard({ status }: BackupSchedule): boolean {
  return [...(status.conditions ?? []), ...(status.claims ?? []), ...(status.hostPaths ?? [])].some(
    ({ reason }) => reason === "BoardAway",
  );
}

function withClockNotSetCondition(status: Status, nowMs: number): Status {
  const message =
    "no backup is made while the clock may be wrong: connect the boards to a time server, or set the clock with date -s";
  const condition = { type: backedUpCondition, status: "False" as const, reason: "ClockNotSet", message };
  return { ...status, conditions: withCondition(status.conditions, condition, formatTime(nowMs)) };
}
