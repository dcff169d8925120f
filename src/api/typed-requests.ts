/** Requests for objects of a known kind, which the command line and the dashboard both make. */
import { z } from "zod";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { retry, type Timer } from "#lib/poll.ts";
import type { Random } from "#lib/random.ts";
import { ApiError } from "./api-error.ts";
import { isNodeReady, type Node, nodeResource } from "./kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "./kinds/persistent-volume-claim.ts";
import { findCondition } from "./meta/condition.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import { apiVersionOfResource, type Resource } from "./resource.ts";
import { collectionPath, objectPath } from "./resource-path.ts";
import type { SendRequest } from "./send-request.ts";

export interface RequestSession {
  /** Sends a request and returns the response body. Throws `ApiError` if the request is refused. */
  readonly request: SendRequest;
  /** The same without showing the server's warnings, if `request` shows them. */
  readonly quietRequest?: SendRequest;
  readonly io: Timer & {
    /** In commands and pages, a cryptographically secure source. */
    readonly random: Random;
    /** Tells the user a result. `text` ends with a newline. */
    out(text: string): void;
    /** Tells the user a step or a warning. */
    err(text: string): void;
    /** Takes the warnings, if they are shown apart from the steps. Call `warn` instead of this. */
    warn?(text: string): void;
    /** Runs an action that cleans up after itself. `signal` aborts if the user interrupts it. */
    interruptible<T>(action: (signal: AbortSignal) => Promise<T>): Promise<T>;
  };
}

const listSchema = z.object({ items: z.array(z.looseObject({})) });

export const askEveryMs = 500;
/** Time for a voter to restart, or for the voters to elect a leader. */
const voterMsMax = 60_000;

export function warn(io: Pick<RequestSession["io"], "err" | "warn">, text: string): void {
  if (io.warn === undefined) io.err(`Warning: ${text}\n`);
  else io.warn(text);
}

export async function read<T extends ApiObject>(
  session: RequestSession,
  resource: Resource<T>,
  name: string,
  namespace?: string,
): Promise<T> {
  return resource.schema.parse(
    await session.request({ method: "GET", path: objectPath(resource, { name, ...(namespace && { namespace }) }) }),
  );
}

/** Like `read`, but returns undefined if the object does not exist. */
export function find<T extends ApiObject>(
  session: RequestSession,
  resource: Resource<T>,
  name: string,
  namespace?: string,
): Promise<T | undefined> {
  return read(session, resource, name, namespace).catch(ignoreNotFound);
}

/** For `catch`: a missing object becomes undefined. Any other error is thrown again. */
export function ignoreNotFound(thrown: unknown): undefined {
  if (!(thrown instanceof ApiError && thrown.reason === "NotFound")) throw thrown;
}

export async function list<T extends ApiObject>(
  session: RequestSession,
  resource: Resource<T>,
  query: Readonly<Record<string, string>> = {},
  namespace?: string,
): Promise<readonly T[]> {
  const { items } = listSchema.parse(
    await session.request({ method: "GET", path: collectionPath(resource, namespace), query }),
  );
  const type = { apiVersion: apiVersionOfResource(resource), kind: resource.kind };
  return items.map((item) => resource.schema.parse({ ...type, ...item }));
}

/** Creates an object. Returns false if one of that name exists. */
export async function createUnlessExists(
  session: RequestSession,
  resource: Pick<Resource, "group" | "version" | "plural">,
  object: { readonly metadata: { readonly namespace?: string | undefined } },
): Promise<boolean> {
  try {
    await session.request({ method: "POST", path: collectionPath(resource, object.metadata.namespace), body: object });
    return true;
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.reason === "AlreadyExists") return false;
    throw thrown;
  }
}

export async function patch(
  session: RequestSession,
  resource: Resource,
  { name, namespace }: { readonly name: string; readonly namespace?: string | undefined },
  body: unknown,
): Promise<void> {
  const path = objectPath(resource, { name, ...(namespace && { namespace }) });
  await session.request({ method: "PATCH", path, contentType: "application/merge-patch+json", body });
}

/** Retries an idempotent request while no voter is available. */
export async function retryUntilVoterAnswers<T>(session: RequestSession, request: () => Promise<T>): Promise<T> {
  const isTemporary = (thrown: unknown) => !(thrown instanceof ApiError && thrown.code < 500);
  return retry(session.io, { everyMs: askEveryMs, timeoutMs: voterMsMax }, isTemporary, request);
}

/** Throws `UsageError` unless the board is connected. */
export async function requireReady(session: RequestSession, board: string): Promise<void> {
  const node = await read(session, nodeResource, board);
  if (isNodeReady(node)) return;
  const fault = describeBoardFault(node);
  const cause = fault === undefined ? `${board} is not connected: start it` : `${fault}: repair that`;
  throw new UsageError(`board ${cause}, then run this again`);
}

/** Says why a board is not ready, if it has reported that itself. */
export function describeBoardFault({ metadata, status }: Node): string | undefined {
  const ready = findCondition(status.conditions, "Ready");
  if (ready?.status !== "False" || !ready.message) return undefined;
  return `${metadata.name} is not ready (${toOneLine(ready.message)})`;
}

export async function annotate(
  session: RequestSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  annotations: Readonly<Record<string, string | null>>,
): Promise<void> {
  await patch(session, persistentVolumeClaimResource, { name, namespace }, { metadata: { annotations } });
}

/** For dry runs. Their warnings would come again with the write, or name objects that it creates first. */
export function withoutServerWarnings({ request, quietRequest = request, io }: RequestSession): RequestSession {
  return { request: quietRequest, io };
}
