/** Reads the claims and workloads of a project's namespace. */
import { ApiError } from "../../api/api-error.ts";
import { isClaimObject, workloadKinds } from "../../api/rules/compose/workload-data.ts";
import type { Converted } from "../../compose/convert/convert-project.ts";
import type { ObjectSession } from "../objects/object-session.ts";
import { type PlainObject, plainList } from "../objects/plain-object.ts";

/** A project with claims needs the right to list claims: without it, nobody knows whose they are. */
export async function liveObjects(session: ObjectSession, { namespace, objects }: Converted): Promise<PlainObject[]> {
  const list = async (kind: string, apiVersion: string) => {
    const path = session.pathOf({ kind: session.kinds.ofObject(apiVersion, kind), name: undefined }, namespace);
    return plainList(await session.ask({ method: "GET", path })).items;
  };
  const claims = list("PersistentVolumeClaim", "v1");
  const lists = await Promise.all([
    objects.some(({ object }) => isClaimObject(object)) ? claims : unlessForbidden(claims),
    ...Array.from(workloadKinds, ([kind, apiVersion]) => unlessForbidden(list(kind, apiVersion))),
  ]);
  return lists.flatMap((items) => items ?? []);
}

export function unlessForbidden<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((thrown: unknown) => {
    if (thrown instanceof ApiError && thrown.reason === "Forbidden") return undefined;
    throw thrown;
  });
}
