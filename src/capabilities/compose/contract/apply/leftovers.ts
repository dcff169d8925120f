/** Finds the objects of services that have left a project's file. */

import { resourceOfKind } from "#api/api-path.ts";
import { chooseLeftovers } from "#api/requests/apply-object.ts";
import { withoutNeededValues } from "#api/requests/find-needed-values.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import type { Converted } from "../convert/convert-project.ts";
import { projectKinds } from "../is-compose.ts";
import { ignoreForbidden, listKind } from "./live-objects.ts";

/** Leaves out the Secrets and ConfigMaps that pods or previous revisions use: an update may wait, or be undone. */
export async function findLeftovers(
  session: RequestSession,
  { namespace, selector, objects }: Converted,
  fieldManager: string,
): Promise<readonly PlainObject[]> {
  const listed = await listProjectObjects(session, namespace, selector);
  const present = listed.filter((live) =>
    objects.some(({ object }) => isNamed(live, object.kind, object.metadata.name)),
  );
  const leftovers = chooseLeftovers(listed, present, fieldManager, session.io);
  return withoutNeededValues(session.request, leftovers, session.io.err);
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
