/** `bramble create job` runs a CronJob now; `bramble suspend` and `resume` pause jobs of all kinds. */

import { buildManualJob } from "#api/rules/cron-job/manual-job.ts";
import { UsageError } from "#lib/errors.ts";
import { findTarget, type WorkloadNeed } from "./application-targets.ts";
import { findKindCommands, type KindCommands, nameScheduledKinds } from "./kind-commands.ts";
import type { PlaceFlags } from "./object-options.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { parseTargets } from "./targets.ts";

export async function createJob(
  session: ObjectSession,
  name: string,
  flags: PlaceFlags & { readonly from: string },
): Promise<void> {
  const need: WorkloadNeed = { what: "CronJob", suits: ({ plural }) => plural === "cronjobs" };
  const target = await findTarget(session, [flags.from], flags, need);
  if (target.kind.plural !== "cronjobs") throw new UsageError("--from needs a CronJob, as in `--from=cronjob/backup`");
  const cronJob = await session.request({ method: "GET", path: session.pathOf(target) });
  const kind = session.kinds.kindOfObject("batch/v1", "Job");
  const path = session.pathOf({ kind, name: undefined }, target.namespace);
  await session.request({ method: "POST", path, body: buildManualJob(cronJob, { name }) });
  session.io.out(`${formatObjectName(kind, name)} created\n`);
}

export async function setSuspended(
  session: ObjectSession,
  words: readonly string[],
  isSuspended: boolean,
  kinds: readonly KindCommands[],
): Promise<void> {
  const verb = isSuspended ? "suspended" : "resumed";
  for (const { kind, name } of parseTargets(session.kinds, words)) {
    if (kind.group !== "batch" && findKindCommands(kinds, kind)?.job === undefined)
      throw new UsageError(`a ${kind.singular} cannot be ${verb}: only a Job, ${nameScheduledKinds(kinds)} can`);
    if (name === undefined) throw new UsageError(`name the ${kind.singular}, as in \`${kind.singular}/backup\``);
    await session.request({
      method: "PATCH",
      path: session.pathOf({ kind, name }),
      contentType: "application/merge-patch+json",
      body: { spec: { suspend: isSuspended } },
    });
    session.io.out(`${formatObjectName(kind, name)} ${verb}\n`);
  }
}
