/** Requests of commands that work with objects of a known kind. */
import { ApiError } from "../../api/api-error.ts";
import { isNodeReady, nodeResource } from "../../api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "../../api/kinds/persistent-volume-claim.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import type { Resource } from "../../api/resource.ts";
import { collectionPath, objectPath } from "../../client/resource-path.ts";
import { UsageError } from "../../lib/errors.ts";
import { retry } from "../poll.ts";
import type { ObjectSession } from "./object-session.ts";
import { parsePlainList } from "./plain-object.ts";

export const askEveryMs = 500;
/** Time for a voter to restart, or for the voters to elect a leader. */
const voterMsMax = 60_000;

export async function read<T extends ApiObject>(
  session: ObjectSession,
  resource: Resource<T>,
  name: string,
  namespace?: string,
): Promise<T> {
  return resource.schema.parse(
    await session.request({ method: "GET", path: objectPath(resource, { name, ...(namespace && { namespace }) }) }),
  );
}

export async function list<T extends ApiObject>(
  session: ObjectSession,
  resource: Resource<T>,
  query: Readonly<Record<string, string>> = {},
): Promise<readonly T[]> {
  const { items } = parsePlainList(
    await session.request({ method: "GET", path: collectionPath(resource, undefined), query }),
  );
  return items.map((item) => resource.schema.parse(item));
}

export async function patch(
  session: ObjectSession,
  resource: Resource,
  { name, namespace }: { readonly name: string; readonly namespace?: string | undefined },
  body: unknown,
): Promise<void> {
  const path = objectPath(resource, { name, ...(namespace && { namespace }) });
  await session.request({ method: "PATCH", path, contentType: "application/merge-patch+json", body });
}

/** Retries an idempotent request while no voter is available. */
export async function retryUntilVoterAnswers<T>(session: ObjectSession, request: () => Promise<T>): Promise<T> {
  const isTemporary = (thrown: unknown) => !(thrown instanceof ApiError && thrown.code < 500);
  return retry(session.io, { everyMs: askEveryMs, timeoutMs: voterMsMax }, isTemporary, request);
}

/** Throws `UsageError` unless the board is connected. */
export async function requireReady(session: ObjectSession, board: string): Promise<void> {
  const node = await read(session, nodeResource, board);
  if (!isNodeReady(node)) throw new UsageError(`board ${board} is not connected: start it, then run this again`);
}

export async function annotate(
  session: ObjectSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  await patch(session, persistentVolumeClaimResource, { name, namespace }, { metadata: { annotations } });
}
