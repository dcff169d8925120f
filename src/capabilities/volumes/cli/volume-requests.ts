/** Requests for the objects of a claim, repeated while a board or the voters are not ready for them. */

import { ApiError } from "../../../api/api-error.ts";
import { type Node, nodeResource } from "../../../api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../api/kinds/persistent-volume-claim.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import type { Resource } from "../../../api/resource.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { plainList } from "../../../cli/objects/plain-object.ts";
import { collectionPath, objectPath } from "../../../client/resource-path.ts";
import { UsageError } from "../../../lib/errors.ts";
import { hasUnreadablePlan, unreadablePlanText } from "../contract/copy-plan.ts";
import { copyReportsOf } from "../contract/copy-report.ts";

export const askEveryMs = 500;
/** A board may need this long to end a pod that the API has deleted, or to notice that a volume has moved. */
const timeoutMs = 60_000;

export async function read<T extends ApiObject>(
  session: ObjectSession,
  resource: Resource<T>,
  name: string,
  namespace?: string,
): Promise<T> {
  return resource.schema.parse(
    await session.ask({ method: "GET", path: objectPath(resource, { name, ...(namespace && { namespace }) }) }),
  );
}

export async function list<T extends ApiObject>(
  session: ObjectSession,
  resource: Resource<T>,
  query: Readonly<Record<string, string>> = {},
): Promise<readonly T[]> {
  const { items } = plainList(await session.ask({ method: "GET", path: collectionPath(resource, undefined), query }));
  return items.map((item) => resource.schema.parse(item));
}

/** What a board tells of the volume's copies; undefined also for a board that was removed. */
export async function reportOn(session: ObjectSession, board: string, { metadata }: PersistentVolume) {
  const node = (await list(session, nodeResource, { fieldSelector: `metadata.name=${board}` }))[0];
  return node && copyReportsOf(node).get(metadata.name);
}

/** Before a command changes the volume's board or data. Throws `UsageError`. */
export function requireReadablePlan(volume: PersistentVolume): void {
  if (hasUnreadablePlan(volume)) throw new UsageError(unreadablePlanText(volume.metadata.name));
}

/** Asks the leader for something about the volume, or with `null` no longer. */
export function request(
  session: ObjectSession,
  { metadata }: { readonly metadata: { readonly name: string } },
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  return insist(session, () => patch(session, persistentVolumeResource, metadata, { metadata: { annotations } }));
}

export function isReady({ status }: Node): boolean {
  return isConditionTrue(status.conditions, "Ready");
}

export async function annotate(
  session: ObjectSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  await patch(session, persistentVolumeClaimResource, { name, namespace }, { metadata: { annotations } });
}

export async function patch(
  session: ObjectSession,
  resource: Resource,
  { name, namespace }: { readonly name: string; readonly namespace?: string | undefined },
  body: unknown,
): Promise<void> {
  const path = objectPath(resource, { name, ...(namespace && { namespace }) });
  await session.ask({ method: "PATCH", path, contentType: "application/merge-patch+json", body });
}

/** Repeats an action while its board answers that it is not ready for it. */
export async function patiently<T>(session: ObjectSession, signal: AbortSignal, action: () => Promise<T>): Promise<T> {
  const deadlineMs = session.io.nowMs() + timeoutMs;
  for (;;) {
    try {
      return await action();
    } catch (thrown) {
      const isTemporary = thrown instanceof ApiError && thrown.reason === "ServiceUnavailable";
      if (!isTemporary || session.io.nowMs() > deadlineMs) throw thrown;
    }
    signal.throwIfAborted();
    await session.io.pause(askEveryMs);
  }
}

/** Repeats a request that may happen twice, while no voter takes it: one may be restarting, or the leader changing. */
export async function insist<T>(session: ObjectSession, request: () => Promise<T>): Promise<T> {
  const deadlineMs = session.io.nowMs() + timeoutMs;
  for (;;) {
    try {
      return await request();
    } catch (thrown) {
      const isRefused = thrown instanceof ApiError && thrown.code < 500;
      if (isRefused || session.io.nowMs() > deadlineMs) throw thrown;
    }
    await session.io.pause(askEveryMs);
  }
}
