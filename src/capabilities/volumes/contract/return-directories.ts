/** Gives several claims of one namespace their directories from the trash, so that no pod starts on a mixture. */
import type { PersistentVolumeClaim } from "../../../api/kinds/persistent-volume-claim.ts";
import type { RequestSession } from "../../../api/typed-requests.ts";
import { UsageError } from "../../../lib/errors.ts";
import {
  createFromDirectory,
  type PlacedDirectory,
  prepareReplacement,
  requireNewVolumeName,
  requireUsableBoard,
} from "./claim-from-directory.ts";
import { giveClaimsDirectories } from "./give-directories.ts";
import { explainRefusedHold } from "./operations/claim-holds.ts";
import { listDataOfVolume, listFullTrashWarnings } from "./trash-space.ts";
import { beginWithAnnotation } from "./volume-names.ts";

export interface WantedReturn {
  readonly namespace: string;
  readonly name: string;
  readonly directory: PlacedDirectory;
  /** The claim, if it exists. */
  readonly present: PersistentVolumeClaim | undefined;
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
  wanted: readonly WantedReturn[],
  { force }: { readonly force: boolean },
): Promise<PreparedReturn> {
  const replacements: Awaited<ReturnType<typeof prepareReplacement>>[] = [];
  const additions: WantedReturn[] = [];
  for (const each of wanted) {
    const { directory, present } = each;
    await requireUsableBoard(session, directory.board);
    const refusal =
      present && explainRefusedHold(present, { action: "UseDirectory", claims: wanted.map(({ name }) => ({ name })) });
    if (refusal !== undefined) throw new UsageError(refusal);
    // True if an interrupted run has created the claim.
    const isOwn = present?.metadata.annotations?.[beginWithAnnotation] === directory.id;
    if (isOwn) await requireNewVolumeName(session, present);
    if (present?.spec.volumeName === undefined || isOwn) additions.push(each);
    else replacements.push(await prepareReplacement(session, present, directory));
  }
  return {
    replaced: replacements.map(({ claim }) => claim.metadata.name),
    warnings: await listFullTrashWarnings(
      session,
      replacements.flatMap(({ volume }) => listDataOfVolume(volume)),
    ),
    async run() {
      // The empty data goes first: a pod that waits for a further claim would otherwise start with it.
      if (replacements.length > 0) await giveClaimsDirectories(session, replacements, { force });
      for (const each of additions) await createFromDirectory(session, each, each.present, each.directory);
    },
  };
}
