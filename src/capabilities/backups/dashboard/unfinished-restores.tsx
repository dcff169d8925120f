/**
 * Notices for claims whose pods wait for a restore. They are read from the claims, so they also appear after the tab or
 * command that began the restore has ended.
 */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { holdOwnerSchema } from "#api/kinds/claim-operation.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { listAll } from "#dashboard/link/list-objects.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Command } from "#dashboard/parts/command.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { ClaimState } from "#dashboard/state/fleet-state.ts";
import { seenNamespaces, session } from "#dashboard/store.ts";
import {
  findUnfinishedRestore,
  formatBesideName,
  formatRestoreOptions,
  type UnfinishedRestore,
} from "../contract/restoring.ts";
import { administratorRight, backupsHref, restoreHref } from "./backup-links.ts";
import { dismissRestoreRun, findRestoreRun } from "./restore-runs.ts";

const askEveryMs = 3_000;

const claimSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    name: z.string(),
    resourceVersion: z.string(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
  spec: z.object({ hold: holdOwnerSchema.optional() }).default({}),
});
type AnnotatedClaim = z.infer<typeof claimSchema>;

/** Reads a claim while the view is open. Undefined if it does not exist, or is not read yet. */
export function useAnnotatedClaim({ namespace, name }: ClaimName): AnnotatedClaim | undefined {
  const query = { fieldSelector: `metadata.name=${name}` };
  const read = (api: KubeApi) => listAll(api, "persistentvolumeclaims", [namespace], claimSchema, query);
  const { value } = useAnswer(read, `${namespace}/${name}`, askEveryMs);
  return value?.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
}

export function UnfinishedRestores() {
  const namespaces = seenNamespaces.value;
  const read = (api: KubeApi) => listAll(api, "persistentvolumeclaims", namespaces, claimSchema);
  const { value = [] } = useAnswer(read, String(namespaces), askEveryMs);
  return (
    <>
      {value.map((claim) => (
        <RestoreNotice key={`${claim.metadata.namespace}/${claim.metadata.name}`} claim={claim} />
      ))}
    </>
  );
}

/** The part of a claim's safety that concerns backups. */
export function ClaimBackups({ claim }: { readonly claim: ClaimState }) {
  const annotated = useAnnotatedClaim(claim);
  const isAdministrator = useIsAllowed(administratorRight) === true;
  if (annotated !== undefined && findUnfinishedRestore(annotated) !== undefined)
    return <RestoreNotice claim={annotated} />;
  if (!isAdministrator) return null;
  if (claim.isMissing === true)
    return (
      <a class="button primary" href={restoreHref({ key: claim.key })}>
        Restore
      </a>
    );
  return (
    <a class="button" href={claim.backupTime === undefined ? backupsHref() : restoreHref({ key: claim.key })}>
      {claim.backupTime === undefined ? "Set up a backup" : "Restore"}
    </a>
  );
}

/** Shows nothing unless the claim waits for a restore. `isInForm` leaves out the link to the form. */
export function RestoreNotice({
  claim,
  isInForm = false,
}: {
  readonly claim: AnnotatedClaim;
  readonly isInForm?: boolean;
}) {
  const restore = findUnfinishedRestore(claim);
  return restore === undefined ? null : <WaitingClaim claim={claim} restore={restore} isInForm={isInForm} />;
}

interface WaitingClaimProps {
  readonly claim: AnnotatedClaim;
  readonly restore: UnfinishedRestore;
  readonly isInForm: boolean;
}

function WaitingClaim({ claim, restore, isInForm }: WaitingClaimProps) {
  const { namespace, name } = claim.metadata;
  const { request, failure, isPreparing } = restore;
  const key = `${namespace}/${name}`;
  const isAdministrator = useIsAllowed(administratorRight);
  const isRunningHere = findRestoreRun(key)?.state === "running";
  // A user may also name a source on a claim that has data of its own. Giving up must not delete that claim.
  const isBeside = request?.source !== undefined && name === formatBesideName(request.source, request.backup);
  const isStuck = !isRunningHere && (isPreparing || failure !== undefined);
  const mayContinue = !isRunningHere && request?.source === undefined && !isInForm;
  const flags = request === undefined ? "" : ` ${formatRestoreOptions(request)}`;
  return (
    <div class={isStuck ? "banner restore tone-warning" : "banner restore tone-busy"} role="status">
      <p>{describeRestore(key, restore, isRunningHere)}</p>
      {mayContinue && isStuck && isAdministrator === false && (
        <Command text={`bramble backup restore claim ${name} -n ${namespace}${flags}`} />
      )}
      <div class="actions">
        {mayContinue && isAdministrator === true && (
          <a class="button" href={restoreHref({ key, ...request })} onClick={() => dismissRestoreRun(key)}>
            Continue
          </a>
        )}
        {!isRunningHere && <CancelButton claim={claim} isBeside={isBeside} />}
      </div>
    </div>
  );
}

function describeRestore(
  key: string,
  { request, failure, isPreparing }: UnfinishedRestore,
  isRunningHere: boolean,
): string {
  const subject = `The restore of ${key}${request === undefined ? "" : ` from the backup ${request.backup}`}`;
  const pods = request?.source === undefined ? " Its application cannot start until the restore has ended." : "";
  if (failure !== undefined) return `${subject} has failed, and the fleet keeps trying: ${failure}.${pods}`;
  if (isPreparing && !isRunningHere)
    return `${subject} is not finished.${pods} Unless it still runs in another tab or a terminal, continue it or give it up.`;
  return `${subject} is under way.${pods}`;
}

function CancelButton({ claim, isBeside }: { readonly claim: AnnotatedClaim; readonly isBeside: boolean }) {
  const { namespace, name, resourceVersion } = claim.metadata;
  const resource = "persistentvolumeclaims";
  const path = apiPath({ namespace, resource, name });
  // The request fails if the restore has gone on since the user saw it.
  const cancel = async () => {
    const api = session.value?.api;
    if (isBeside) await api?.request({ method: "DELETE", path, body: { preconditions: { resourceVersion } } });
    else await api?.mergePatch(path, { metadata: { resourceVersion, annotations: { [holdAnnotation]: null } } });
  };
  const text = isBeside
    ? "The new claim is deleted. The backup and the present data stay as they are."
    : "The application starts with the data that the claim has now. If the claim had lost its data, it starts empty. If other claims or folders of the application are restored already, their data may not fit.";
  return (
    <ActionButton
      label="Give up"
      action={{ verb: isBeside ? "delete" : "patch", group: "", resource, namespace, name }}
      run={cancel}
      done={`The restore of ${name} is given up.`}
      confirm={{ title: `Give up the restore of ${name}?`, text }}
      isDestructive
    />
  );
}
