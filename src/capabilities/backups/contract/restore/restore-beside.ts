/** Restores a claim's saved data into a new claim. No pod is stopped, and the present data is not touched. */
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { createUnlessExists, type RequestSession, requireReady } from "#api/typed-requests.ts";
import { boardLabel, selectedNodeAnnotation } from "#api/volume-names.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { OptionNeededError, readVolumeOf } from "#capabilities/volumes/contract/claim-operations.ts";
import { copiesAnnotation } from "#capabilities/volumes/contract/copy-settings.ts";
import { UsageError } from "#lib/errors.ts";
import { formatBesideName, readRestoreRequest, restoreAnnotations } from "../restoring.ts";
import type { RestoreChoice } from "./choose-restore.ts";
import { allowBackup } from "./open-earlier-backups.ts";
import { isConnected, waitForClaimData } from "./replace-data.ts";
import { fetchClaimManifest, findClaim } from "./restore-group.ts";

export interface PreparedBeside {
  /** The name of the new claim. */
  readonly name: string;
  readonly board: string;
  /** Creates the claim in one request, and waits for its data. Throws `UsageError`. */
  run(): Promise<void>;
}

/** Chooses the new claim's name and board: by default the board of `source`. Changes nothing. Throws `UsageError`. */
export async function prepareRestoreBeside(
  session: RequestSession,
  source: ClaimName,
  choice: RestoreChoice,
  to: string | undefined,
): Promise<PreparedBeside> {
  const { namespace } = source;
  const request = { schedule: choice.schedule, backup: choice.backup.id };
  const name = formatBesideName(source.name, request.backup);
  const earlier = await findClaim(session, { namespace, name });
  if (earlier !== undefined && readRestoreRequest(earlier)?.source !== source.name)
    throw new UsageError(`the claim ${name} exists already: use its data, or delete it first`);
  const present = await findClaim(session, source);
  const volume = present?.spec.volumeName === undefined ? undefined : await readVolumeOf(session, present);
  const board = to ?? volume?.metadata.labels?.[boardLabel];
  if (board === undefined || (to === undefined && !(await isConnected(session, board))))
    throw new OptionNeededError("to", `${source.name} is on no connected board`, "name a board with --to");
  await requireReady(session, board);
  const { spec } =
    present ?? persistentVolumeClaimResource.schema.parse(await fetchClaimManifest(session, request, source));
  const annotations = {
    ...restoreAnnotations({ ...request, source: source.name }),
    [selectedNodeAnnotation]: board,
    [copiesAnnotation]: "0",
  };
  const claim = persistentVolumeClaimResource.schema.parse({
    apiVersion: "v1",
    kind: persistentVolumeClaimResource.kind,
    metadata: { name, namespace, annotations },
    spec: {
      accessModes: spec.accessModes,
      resources: spec.resources,
      storageClassName: spec.storageClassName || undefined,
    },
  });

  async function run(): Promise<void> {
    await allowBackup(session, namespace, choice);
    await createUnlessExists(session, persistentVolumeClaimResource, claim);
    await waitForClaimData(session, claim, {});
  }

  return { name, board, run };
}
