/** `bramble volume trash restore app/NAME`. */

import type { ApplicationRestoreFlags } from "#capabilities/volumes/contract/volume-additions.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { findDeletedApplication } from "../contract/deleted/locate-data.ts";
import { prepareApplicationRestore } from "../contract/deleted/restore-application.ts";
import { printWarnings } from "./named-applications.ts";

export async function restoreApplication(
  session: ObjectSession,
  name: string,
  flags: ApplicationRestoreFlags,
): Promise<void> {
  const { io } = session;
  const record = await findDeletedApplication(session, name, flags.namespace);
  const { questions, warnings, run } = await prepareApplicationRestore(session, record, flags);
  for (const question of questions) io.out(`${question}\n`);
  printWarnings(session, warnings);
  if (questions.length > 0 && !flags.replace && (await io.ask?.(`Restore ${record.deleted.name}?`)) !== true)
    throw new UsageError("nothing was changed: answer yes at a terminal, or add --replace");
  const advice = await run();
  io.out(`The application ${record.deleted.name} in the namespace ${record.deleted.namespace} is restored.\n`);
  if (advice !== undefined) io.out(`${advice}\n`);
}
