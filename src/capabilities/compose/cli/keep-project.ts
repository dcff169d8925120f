/** Finds the Secret that keeps a project's applied file. */
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { nameKeptSecret } from "../contract/annotations.ts";
import { fetchLiveObjects } from "../contract/apply/live-objects.ts";
import { readKeptProject } from "../contract/kept-project.ts";

/** Returns a list with the project's Secret, or an empty one. */
export async function findKeptSecret(
  session: ObjectSession,
  { namespace, key }: { readonly namespace: string; readonly key: string },
): Promise<readonly PlainObject[]> {
  const wanted = { apiVersion: "v1", kind: "Secret", metadata: { name: nameKeptSecret(key), namespace } };
  return (await fetchLiveObjects(session, [wanted])).filter((secret) => readKeptProject(secret) !== undefined);
}
