/** Carries out the requests to restore paths (`contract/path-restore.ts`). Each is tried once. */

import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { epochMs } from "#lib/dates.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { pathKey } from "../contract/path-key.ts";
import { pathRestoreOrder, pathRestoreReport, restorePathsAnnotation } from "../contract/path-restore.ts";
import { Cancellations } from "./cancellations.ts";
import type { JobPorts } from "./ports.ts";

export function pathRestoreController(context: ControllerContext, ports: JobPorts): Controller {
  const { client, informers, clock } = context;
  const schedules = informers.for(backupScheduleResource);
  const recorder = new EventRecorder(context, "backup-controller");
  const restores = new Cancellations();

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const schedule = schedules.cache.get(name);
    const request = schedule && pathRestoreOrder.read(schedule).value;
    if (schedule === undefined || request === undefined) return done;
    const order = { ...request, schedule, nowMs: epochMs(clock.now()) };
    const outcome = await restores.run(name, signal, async (ended) =>
      (await import("./restore-paths.ts")).restorePaths(client, ports, order, ended),
    );
    if (outcome === undefined) return done;
    const restored =
      outcome.failure === undefined ? request.paths.map((path) => pathKey({ board: request.to, path })) : [];
    const annotations = {
      [restorePathsAnnotation]: null,
      ...pathRestoreReport.entry({ id: request.id, ...outcome, restored }),
    };
    const patch = { metadata: { uid: schedule.metadata.uid, annotations } };
    const written = await client.mergePatch(backupScheduleResource, { name }, patch, signal);
    await schedules.whenCaughtUp(written.metadata.resourceVersion, signal);
    const { message, failure } = outcome;
    if (failure === undefined) recorder.record(schedule, { type: "Normal", reason: "Restored", message });
    else recorder.record(schedule, { type: "Warning", reason: "RestoreFailed", message });
    return done;
  }

  return defineController(context, {
    name: "path-restore",
    concurrency: 1,
    watches: [
      watch(schedules, (change) => {
        if (
          change.type === "updated" &&
          pathRestoreOrder.read(change.old).value?.id === pathRestoreOrder.read(change.object).value?.id
        )
          return [];
        restores.cancel(change.key);
        return [change.key];
      }),
    ],
    reconcile,
  });
}
