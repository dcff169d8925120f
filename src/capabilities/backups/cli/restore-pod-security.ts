/**
 * Gives a namespace that was created again the Pod Security level of its backup. The API accepts a user's workload whose
 * pods that level refuses, so without the level a restore would start those pods.
 */
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { patch, type RequestSession, read } from "#api/typed-requests.ts";
import type { Backup } from "../contract/backup-catalogue.ts";
import { isOlderThanNamespace } from "../contract/backups-since.ts";

const levelLabel = "pod-security.kubernetes.io/enforce";
const versionLabel = `${levelLabel}-version`;

export async function restorePodSecurity(session: RequestSession, saved: PlainObject, backup: Backup): Promise<void> {
  const { name = "", labels: { [levelLabel]: level, [versionLabel]: version } = {} } = saved.metadata;
  if (level === undefined) return;
  const { metadata } = await read(session, namespaceResource, name);
  // An earlier restore may have opened the backup, so only the creation tells whether this is another namespace.
  const isNewer = isOlderThanNamespace({ ...metadata, annotations: {} }, backup);
  if (!isNewer || metadata.labels?.[levelLabel] !== undefined) return;
  const labels = { [levelLabel]: level, ...(version !== undefined && { [versionLabel]: version }) };
  await patch(session, namespaceResource, { name }, { metadata: { labels } });
  session.io.err(`The namespace ${name} has the Pod Security level ${level} again, as in the backup.\n`);
}
