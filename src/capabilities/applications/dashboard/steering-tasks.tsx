/** The questions and answers of Restart, Stop, Start, Undo and Back up. */

import { setStopped } from "#api/requests/steer-workload.ts";
import { stopWorkload } from "#capabilities/compose/contract/stop-service.ts";
import type { Task } from "#dashboard/parts/actions.tsx";
import { backUpApplication } from "../contract/backup.ts";
import { listStopWarnings, restartApplication, startApplication, stopApplication } from "../contract/steer.ts";
import { planUndo } from "../contract/undo.ts";
import { DialogList } from "./dialog-list.tsx";
import type { Subject } from "./subject.ts";

export function planRestart({ session, application }: Subject): Task {
  const { name } = application;
  const text = "Its containers restart. The data in its claims stays.";
  return {
    confirm: { title: `Restart ${name}?`, text, warnings: listStopWarnings(application) },
    run: () => restartApplication(session, application),
    done: `${name} is restarting.`,
  };
}

export function planStop(subject: Subject): Task {
  const { session, application, isOwned } = subject;
  const { name } = application;
  const text = "Its containers stop. Its settings and claims stay, and Start brings it back as it was.";
  return {
    confirm: { title: `Stop ${name}?`, text, warnings: listStopWarnings(application) },
    run: () => (isOwned ? setOwnedStopped(subject, true) : stopApplication(session, application)),
    done: `${name} is stopping.`,
  };
}

export function planStart(subject: Subject): Task {
  const { session, application, isOwned } = subject;
  return {
    run: () => (isOwned ? setOwnedStopped(subject, false) : startApplication(session, application)),
    done: `${application.name} is starting.`,
  };
}

/** The commands refuse what git or Helm owns. The page can ask instead, and its button has done that. */
async function setOwnedStopped({ api, application }: Subject, isStopped: boolean): Promise<void> {
  const lasting = application.workloads.filter(({ kind }) => kind !== "Job" && kind !== "CronJob");
  for (const workload of lasting)
    await (isStopped ? stopWorkload(api.send, workload) : setStopped(api.send, workload, false));
}

export async function planUndoTask(
  { session, application }: Subject,
  { toRevision, title }: { readonly toRevision?: number; readonly title?: string } = {},
): Promise<Task> {
  const { name } = application;
  const plan = await planUndo(session, application, { toRevision });
  const { goal = "its earlier settings" } = plan;
  return {
    confirm: {
      title: title ?? `Undo the last change of ${name}?`,
      text: `It returns to ${goal}. The data in its claims stays as it is now.`,
      details: <DialogList label="Changes" lines={plan.changes} />,
      warnings: [...plan.warnings, ...plan.borrowed],
    },
    run: () => plan.run(),
    done: `${name} returns to ${goal}.`,
  };
}

export function planBackup({ session, application }: Subject): Task {
  return {
    run: () => backUpApplication(session, application),
    begun: `The backup of ${application.name} is requested. It goes on if you close this page.`,
    done: `The data of ${application.name} is backed up.`,
  };
}
