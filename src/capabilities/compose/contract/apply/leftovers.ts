/** Finds the objects of services that have left a project's file. */

import { pathOfObject, resourceOfKind } from "#api/api-path.ts";
import { chooseLeftovers } from "#api/requests/apply-object.ts";
import { withoutNeededValues } from "#api/requests/find-needed-values.ts";
import { formatPlainName, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { projectKinds } from "../is-compose.ts";
import { chooseRetiring, isRetired, listUsedDevices, retireObject } from "../retirement.ts";
import { ignoreForbidden, listKind } from "./live-objects.ts";

export interface Leftovers {
  /** The objects to delete now, in this order. */
  readonly remove: readonly PlainObject[];
  /** The objects to pass to `retireLeftovers`. */
  readonly retire: readonly PlainObject[];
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
  const listed = (await listProjectObjects(session, namespace, selector)).filter((live) => !isRetired(live));
  const present = listed.filter((live) => wanted.some(({ kind, metadata }) => isNamed(live, kind, metadata.name)));
  const leftovers = chooseLeftovers(listed, present, fieldManager, session.io);
  const retire = chooseRetiring(leftovers, wanted);
  const staying = [...retire, ...(await listUsedDevices(session.request, namespace, leftovers))];
  for (const object of staying) explain(`${formatPlainName(object)} stays while a board needs it\n`);
  const going = leftovers.filter((object) => !staying.includes(object));
  return { remove: await withoutNeededValues(session.request, going, explain), retire };
}

/** `project` is the manifest of the Project, which has been applied. */
export async function retireLeftovers(send: SendRequest, project: PlainObject, { retire }: Leftovers): Promise<void> {
  if (retire.length === 0) return;
  const owner = await readObject(send, pathOfObject(project));
  for (const object of retire) await retireObject(send, object, owner);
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

function isNamed(live: PlainObject, kind: string, name: string | undefined): boolean {
  return live.kind === kind && live.metadata.name === name;
}
