/**
 * Finds what kept files would gain from the rights and keys of the person who applies them, when any user of their
 * namespace may have written them: see `docs/design/applications.md`.
 */
import { ApiError, explainRefusal } from "#api/api-error.ts";
import { pathOfObject } from "#api/api-path.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus } from "#api/send-request.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { describeGains } from "./describe-gains.ts";
import { fetchLiveObjects } from "./live-objects.ts";

export interface BorrowedRights {
  /** The sentences to which the person must agree before anything is written. Empty if the files gain nothing. */
  readonly warnings: readonly string[];
  /** True for an object that must be written without the person's rights elsewhere, since nobody was asked about it. */
  isWithinNamespace(object: PlainObject): boolean;
}

/** For files that an administrator has written. */
export const noBorrowedRights: BorrowedRights = { warnings: [], isWithinNamespace: () => false };

export const borrowedRightsQuestion = "Give all this to the users of the namespace?";

export interface UntrustedProject {
  readonly namespace: string;
  /** The objects that will be written. */
  readonly objects: readonly PlainObject[];
  /** The files that were decrypted with the person's keys. */
  readonly decrypted?: readonly string[] | undefined;
}

/** Changes nothing. Throws `ApiError` if the person lacks a right, too. */
export async function findBorrowedRights(session: RequestSession, project: UntrustedProject): Promise<BorrowedRights> {
  const { namespace, objects, decrypted = [] } = project;
  const live = await fetchLiveObjects(session, objects);
  const findLive = ({ kind, metadata }: PlainObject) =>
    live.find((each) => each.kind === kind && each.metadata.name === metadata.name);
  const gains: string[] = [];
  const beyond = new Set<PlainObject>();
  let hasChanges = false;
  for (const object of objects) {
    const { result, refusal, isBeyond } = await tryApply(session, object);
    const found = result === undefined ? [] : describeGains(findLive(object), result, refusal);
    gains.push(...found.map((gain) => `The ${object.kind} ${object.metadata.name} ${gain}.`));
    if (isBeyond) beyond.add(object);
    // The Project has only digests and names, which also change with a comment.
    hasChanges ||= object.kind !== "Project" && !hasSameContent(result, findLive(object));
  }
  // Not only Secrets count: a decrypted value may stand in a setting, such as a path or a host name.
  if (hasChanges)
    gains.push(
      ...decrypted.map((file) => `${file} is decrypted with your key, and the namespace's users can read its values.`),
    );
  const cause = `Any user of the namespace ${namespace} may have written these files, which need more rights than such a user has.`;
  return {
    warnings: gains.length === 0 ? [] : [cause, ...gains.map((gain) => toOneLine(gain))],
    isWithinNamespace: (object) => !beyond.has(object),
  };
}

interface Trial {
  /** The object after the apply; undefined if it is wrong in a way that the apply itself reports. */
  readonly result?: PlainObject;
  /** Why a user of the namespace may not write it. */
  readonly refusal?: string;
  readonly isBeyond: boolean;
}

async function tryApply({ request }: RequestSession, object: PlainObject): Promise<Trial> {
  const dryRun = (isWithinNamespace: boolean) =>
    applyObject(request, pathOfObject(object), object, { isDryRun: true, isForced: true, isWithinNamespace });
  if (object.metadata.namespace === undefined) return { result: await dryRun(false), isBeyond: true };
  try {
    return { result: await dryRun(true), isBeyond: false };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code !== httpStatus.forbidden) return { isBeyond: false };
    return { result: await dryRun(false), refusal: explainRefusal(error), isBeyond: true };
  }
}

export function hasSameContent(result: PlainObject | undefined, live: PlainObject | undefined): boolean {
  const readContent = ({ metadata: { labels, annotations }, status: _, ...fields }: PlainObject) => ({
    ...fields,
    metadata: { labels, annotations },
  });
  return result !== undefined && live !== undefined && sameJson(readContent(result), readContent(live));
}
