/** Keeps commands from taking a stray directory away from a pod that uses it. */
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { hasMountedVolumes } from "#api/rules/volumes/host-path-boards.ts";
import { find, list, type RequestSession } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import type { OnBoard } from "./loose-directories.ts";

/** Throws `UsageError` if a pod uses the directory. Looks at the pods first, because the board's report names none. */
export async function requireUnusedStray(session: RequestSession, stray: OnBoard): Promise<void> {
  const { id, board } = stray;
  const [pod] = await listPodsOfSecondDirectory(session, stray);
  if (pod !== undefined) {
    const { name, namespace } = pod.metadata;
    throw new UsageError(
      `the pod ${namespace}/${name} uses the directory ${id} on ${board}: end it first, with \`bramble delete pod ${name} -n ${namespace}\``,
    );
  }
  if (stray.isUsed === true)
    throw new UsageError(
      `a pod uses the directory ${id} on ${board}: find it with \`bramble get pods -A --field-selector spec.nodeName=${board}\`, and end it first`,
    );
}

/** The pods that have started on the directory's board with the volume of its name, which is on another board. */
async function listPodsOfSecondDirectory(
  session: RequestSession,
  { name, board, isCopy }: OnBoard,
): Promise<readonly Pod[]> {
  const claim = isCopy ? undefined : (await find(session, persistentVolumeResource, name))?.spec.claimRef;
  if (claim?.namespace === undefined) return [];
  return (await list(session, podResource, { fieldSelector: `spec.nodeName=${board}` }, claim.namespace))
    .filter((pod) => !isPodFinished(pod) && hasMountedVolumes(pod))
    .filter((pod) => claimsOfPod(pod).some((each) => each.name === claim.name));
}
