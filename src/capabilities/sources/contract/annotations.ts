/** The annotations with which people steer a ManifestSource. */
import { shortRevision } from "#api/rules/manifests/short-revision.ts";

/** On a source: the revision that a person has accepted, although it is empty or rewritten, or loses objects. The applied revision converts held Compose projects again. */
export const acceptAnnotation = "bramble.io/accept";
/** On a source: any new value makes the leader check the manifests at once, and then copy the value to `status.syncRequest`. */
export const syncAnnotation = "bramble.io/sync";

export function formatAcceptCommand(
  { namespace, name }: { readonly namespace?: string | undefined; readonly name: string },
  revision: string,
): string {
  return `bramble annotate -n ${namespace} manifestsource ${name} --overwrite ${acceptAnnotation}=${shortRevision(revision)}`;
}
