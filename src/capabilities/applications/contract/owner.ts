/** Finds what keeps an application as it describes it: a ManifestSource, Helm, or a controller. */

import { findOrigin, type Origin } from "#api/requests/find-origin.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";

async function findOwner(session: RequestSession, { workloads }: Application): Promise<Origin | undefined> {
  const owners = await Promise.all(workloads.map((workload) => findOwnerOfObject(session, workload)));
  return owners.find((owner) => owner !== undefined);
}

export async function findOwnerOfObject(session: RequestSession, object: PlainObject): Promise<Origin | undefined> {
  const controller = object.metadata.ownerReferences?.find((each) => each.controller === true);
  if (controller === undefined || controller.kind === "Project") return findOrigin(session.request, object);
  return {
    from: `Comes from the ${controller.kind} ${controller.name}.`,
    advice: "Its controller takes back changes: change or delete that object instead.",
  };
}

/** Throws `UsageError` if the owner would take a change back. A suspended source only causes a warning. */
export async function refuseOwned(session: RequestSession, application: Application): Promise<void> {
  const owner = await findOwner(session, application);
  if (owner === undefined) return;
  const { name, namespace } = application;
  const text = `${owner.from} ${owner.advice}`;
  if (owner.isSuspended) return warn(session.io, text);
  const helm = owner.isHelm
    ? ` \`helm rollback\` and \`helm uninstall ${name} -n ${namespace}\` undo and delete it.`
    : "";
  throw new UsageError(`${name} was not changed. ${text}${helm}`);
}
