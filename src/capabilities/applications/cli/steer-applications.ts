/** `rollout restart`, `rollout undo`, `suspend`, `resume` and `backup now` for applications. */

import { resourceOfKind } from "#api/api-path.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { revisionResource } from "#api/rules/workload-revisions.ts";
import { readTiesOfNamespace } from "#capabilities/backups/contract/restore/restore-group.ts";
import type { ApplicationData, NamedApplications } from "#cli/objects/application-words.ts";
import { findNamed } from "#cli/objects/find-named-applications.ts";
import { UsageError } from "#lib/errors.ts";
import { backUpApplication, listDataClaims, listDataFolders, locateDataFolders } from "../contract/backup.ts";
import {
  listRestartWarnings,
  listStopWarnings,
  replaceApplicationPods,
  requireWorkloads,
  startApplication,
  stopApplication,
} from "../contract/steer.ts";
import { planUndo } from "../contract/undo.ts";
import { confirm, confirmBorrowedRights, printWarnings, readNamed } from "./named-applications.ts";
import { type ReadAgeKeys, unlockInputs } from "./unlock-inputs.ts";

export async function restartApplications(named: NamedApplications): Promise<void> {
  for await (const application of readNamed(named)) {
    await confirmLosses(named, listRestartWarnings(application));
    await replaceApplicationPods(named.session, application);
    named.session.io.out(`application/${application.name} restarted\n`);
  }
}

export async function setApplicationsStopped(named: NamedApplications, isStopped: boolean): Promise<void> {
  for await (const application of readNamed(named)) {
    if (isStopped) await confirmLosses(named, listStopWarnings(application));
    await (isStopped ? stopApplication : startApplication)(named.session, application);
    named.session.io.out(`application/${application.name} ${isStopped ? "stopped" : "started"}\n`);
  }
}

export async function undoApplications(
  named: NamedApplications,
  toRevision: number,
  readAgeKeys: ReadAgeKeys,
): Promise<void> {
  const { session } = named;
  for await (const application of readNamed(named)) {
    const { changes, warnings, losses, borrowed, goal, run } = await planUndo(session, application, {
      toRevision,
      unlock: (inputs) => unlockInputs(inputs, readAgeKeys),
    });
    for (const change of changes) session.io.out(`${change}\n`);
    printWarnings(
      session,
      warnings.filter((warning) => !losses.includes(warning)),
    );
    await confirmLosses(named, losses);
    await confirmBorrowedRights(named, borrowed);
    await run();
    session.io.out(`application/${application.name} rolled back${goal === undefined ? "" : ` to ${goal}`}\n`);
  }
}

export async function backUpApplications(named: NamedApplications, schedule: string | undefined): Promise<void> {
  for await (const application of readNamed(named)) {
    if (listDataClaims(application).length + listDataFolders(application).length === 0)
      printWarnings(named.session, [`${application.name} has no claim, so the backup has only its settings`]);
    printWarnings(named.session, listRestartWarnings(application));
    await backUpApplication(named.session, application, schedule);
  }
}

export async function listApplicationData(named: NamedApplications): Promise<readonly ApplicationData[]> {
  const found: ApplicationData[] = [];
  for await (const application of readNamed(named)) {
    const { namespace, name } = application;
    // A template may use a claim that was deleted, which a restore creates again.
    const claims = (await readTiesOfNamespace(named.session, namespace)).ofApplication(application);
    found.push({ namespace, name, claims, folders: await locateDataFolders(named.session, application) });
  }
  return found;
}

export async function listRolledOutWorkloads(named: NamedApplications): Promise<readonly PlainObject[]> {
  return (await findNamed(named)).flatMap((application) => {
    const workloads = requireWorkloads(application).filter(({ kind }) => revisionResource(resourceOfKind(kind)));
    if (workloads.length === 0)
      throw new UsageError(
        `${application.name} has only Jobs, which have no rollout: see \`bramble get app ${application.name}\``,
      );
    return workloads;
  });
}

async function confirmLosses(named: NamedApplications, losses: readonly string[]): Promise<void> {
  printWarnings(named.session, losses);
  if (losses.length > 0) await confirm(named, "Go on, and lose this data?");
}
