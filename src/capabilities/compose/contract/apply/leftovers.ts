/** Finds the objects of services that have left a project's file. */

import { pathOfObject, resourceOfKind } from "#api/api-path.ts";
import { chooseLeftovers } from "#api/requests/apply-object.ts";
import { withoutNeededValues } from "#api/requests/find-needed-values.ts";
import { formatPlainName, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isNamesake } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { projectKinds } from "../is-compose.ts";
import { findStayingObjects, retireObject } from "../retirement.ts";
import { ignoreForbidden, listKind } from "./live-objects.ts";

export interface Leftovers {
  /** The objects to delete now, in this order. */
  readonly remove: readonly PlainObject[];
  /** The objects for `retireLeftovers`, each with the manifest of its Project. */
  readonly retire: readonly { readonly object: PlainObject; readonly project: PlainObject }[];
}

/**
 * Leaves out the Secrets and ConfigMaps that pods or previous revisions use: an update may wait, or be undone. `explain`
 * gets a line for each object that stays.
 */
export async function findLeftovers(
  session: RequestSession,
  { namespace, selector, objects: wanted }: { namespace: string; selector: string; objects: readonly PlainObject[] },
  fieldManager: string,
  explain: (line: string) => void,
): Promise<Leftovers> {
  const listed = await listProjectObjects(session, namespace, selector);
  const present = listed.filter((live) => wanted.some((object) => isNamesake(live, object)));
  const leftovers = chooseLeftovers(listed, present, fieldManager, session.io);
  const { remove, retire } = await divideLeftovers(session.request, leftovers, wanted, explain);
  return { remove: await withoutNeededValues(session.request, remove, explain), retire };
}

/** Sets apart the leftovers that the boards of a project may need. `wanted` are the objects that the manifests have now. */
export async function divideLeftovers(
  send: SendRequest,
  leftovers: readonly PlainObject[],
  wanted: readonly PlainObject[],
  explain: (line: string) => void,
): Promise<Leftovers> {
  const staying = await findStayingObjects(send, leftovers, wanted);
  for (const object of staying.keys()) explain(`${formatPlainName(object)} stays while a board needs it\n`);
  return {
    remove: leftovers.filter((object) => !staying.has(object)),
    retire: Array.from(staying).flatMap(([object, project]) => (project === undefined ? [] : { object, project })),
  };
}

/** The Projects must have been applied. */
export async function retireLeftovers(send: SendRequest, { retire }: Leftovers): Promise<void> {
  for (const [project, own] of Map.groupBy(retire, (each) => each.project)) {
    const owner = await readObject(send, pathOfObject(project));
    for (const { object } of own) await retireObject(send, object, owner);
  }
}

/** Skips the kinds that the user may not list, with a warning. */
async function listProjectObjects(session: RequestSession, namespace: string, selector: string) {
  const kinds = projectKinds.toSorted();
  const lists = await Promise.all(kinds.map((kind) => ignoreForbidden(listKind(session, kind, namespace, selector))));
  // A user of one namespace cannot have given the project a Device.
  const hidden = kinds.find((kind, index) => lists[index] === undefined && kind !== "Device");
  if (hidden !== undefined)
    warn(session.io, `kinds that you may not list are not pruned, such as ${resourceOfKind(hidden)}`);
  return lists.flatMap((list) => list ?? []);
}
