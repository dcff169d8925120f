/** Reads the applications that a command names, and asks before it changes them. */

import { borrowedRightsQuestion } from "#capabilities/compose/contract/apply/borrowed-rights.ts";
import type { NamedApplications } from "#cli/objects/application-words.ts";
import { findNamed } from "#cli/objects/find-named-applications.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { type ReadApplication, readApplication } from "../contract/read-application.ts";

/** Like `findNamed`, but yields each with its parts, as they are when its turn comes. */
export async function* readNamed(named: NamedApplications, ignoreNotFound = false): AsyncIterable<ReadApplication> {
  for (const found of await findNamed(named, ignoreNotFound)) {
    const application = await readApplication(named.session.request, found);
    if (application === undefined) throw new UsageError(`${found.name} was deleted meanwhile`);
    yield application;
  }
}

export function printWarnings({ io }: ObjectSession, warnings: readonly string[]): void {
  for (const warning of warnings) io.err(`Warning: ${warning}\n`);
}

/** Throws `UsageError` unless the user agrees, or has given `--yes`. */
export async function confirm({ session, flags }: NamedApplications, question: string): Promise<void> {
  if (flags.yes !== true && (await session.io.ask?.(question)) !== true)
    throw new UsageError("this needs your consent: answer yes at a terminal, or add --yes");
}

/** Takes the warnings of `findBorrowedRights`, and asks if there are any. */
export async function confirmBorrowedRights(named: NamedApplications, warnings: readonly string[]): Promise<void> {
  printWarnings(named.session, warnings);
  if (warnings.length > 0) await confirm(named, borrowedRightsQuestion);
}
