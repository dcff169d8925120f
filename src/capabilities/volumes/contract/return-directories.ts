/** Gives several claims of one namespace their directories from the trash, so that no pod starts on a mixture. */

import { ApiError } from "#api/api-error.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { list, type RequestSession, requireReady } from "#api/typed-requests.ts";
import { Interruption, UsageError } from "#lib/errors.ts";
import {
  createClaim,
  createFromDirectory,
  type PlacedDirectory,
  prepareReplacement,
  requireNewVolumeName,
} from "./claim-from-directory.ts";
import { explainRefusedHold, holdReasons, isReturning, releaseHold } from "./claim-holds.ts";
import { OptionNeededError } from "./claim-operations.ts";
import { giveClaimsDirectories } from "./give-directories.ts";
import { type ApplicationName, formatRestoreCommand } from "./restore-command.ts";
import { listDataOfVolume, listFullTrashWarnings } from "./trash-space.ts";
import { beginWithAnnotation } from "./volume-names.ts";

export interface WantedReturn {
  readonly namespace: string;
  readonly name: string;
  readonly directory: PlacedDirectory;
  /** The claim, if it exists. */
  readonly present: PersistentVolumeClaim | undefined;
}

export interface ReturningApplication extends ApplicationName {
  /** All its claims, also those to which an interrupted run has given their data. */
  readonly claims: readonly string[];
}

export interface PreparedReturn {
  /** The names of the claims whose present data goes to the trash. */
  readonly replaced: readonly string[];
  readonly warnings: readonly string[];
  run(): Promise<void>;
}

/** Changes nothing. Throws `UsageError`. */
export async function prepareReturn(
  session: RequestSession,
  application: ReturningApplication,
  wanted: readonly WantedReturn[],
  { force }: { readonly force: boolean },
): Promise<PreparedReturn> {
  const replacements: Awaited<ReturnType<typeof prepareReplacement>>[] = [];
  const additions: WantedReturn[] = [];
  for (const each of wanted) {
    const { directory, present } = each;
    await requireReady(session, directory.board);
    const refusal =
      present && explainRefusedHold(present, { action: "UseDirectory", claims: wanted.map(({ name }) => ({ name })) });
    // True if an interrupted run has created the claim.
    const isOwn = present?.metadata.annotations?.[beginWithAnnotation] === directory.id;
    if (refusal !== undefined && !(isOwn && isReturning(present))) throw new UsageError(refusal);
    if (isOwn) await requireNewVolumeName(session, present);
    if (present?.spec.volumeName === undefined || isOwn) additions.push(each);
    else replacements.push(await prepareReplacement(session, present, directory));
  }
  const command = formatRestoreCommand(application);
  async function run(): Promise<void> {
    // All claims exist, and are held, before the first has its data. No later apply then creates one of them empty.
    const claims: PersistentVolumeClaim[] = [];
    for (const { namespace, name, present, directory } of additions)
      claims.push(present ?? (await createClaim(session, namespace, name, directory, holdReasons.return(command))));
    // The empty data goes first: a pod that waits for a further claim would otherwise start with it.
    if (replacements.length > 0) await giveClaimsDirectories(session, replacements, { force });
    for (const [index, each] of additions.entries())
      await createFromDirectory(session, each, claims[index], each.directory);
    for (const claim of await list(session, persistentVolumeClaimResource, {}, application.namespace))
      if (application.claims.includes(claim.metadata.name)) await releaseHold(session, claim, isReturning);
  }
  function explainFailure(cause: unknown): never {
    const isForCaller = cause instanceof Interruption || cause instanceof OptionNeededError;
    if (cause instanceof UsageError && !isForCaller && additions.length > 0)
      throw new UsageError(`${cause.message}. No pod uses its claims until you go on with \`${command}\``, { cause });
    if (!(cause instanceof ApiError && cause.reason === "AlreadyExists")) throw cause;
    throw new UsageError(
      `another restore of ${application.name} is under way, or its files were applied just now: wait, and if it lacks its data then, run \`${command}\``,
      { cause },
    );
  }
  return {
    replaced: replacements.map(({ claim }) => claim.metadata.name),
    warnings: await listFullTrashWarnings(
      session,
      replacements.flatMap(({ volume }) => listDataOfVolume(volume)),
    ),
    run: () => run().catch(explainFailure),
  };
}
