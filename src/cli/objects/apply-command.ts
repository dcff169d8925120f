/** `bramble apply`: creates and updates objects from manifests, by server-side apply. */
import { ApiError } from "../../api/api-error.ts";
import { successBody } from "../../client/reply.ts";
import { UsageError } from "../../lib/errors.ts";
import { sameJson } from "../../lib/same-json.ts";
import { type ObjectSession, shownName } from "./object-session.ts";
import { type OutputForm, printObjects } from "./output-form.ts";
import { type PlainObject, plainObject } from "./plain-object.ts";

export interface ApplyFlags {
  readonly dryRun: boolean;
  readonly forceConflicts: boolean;
  readonly fieldManager: string;
  readonly output?: OutputForm;
}

/** In the order of the manifests; the first refusal ends it, and says which object it is about. */
export async function applyObjects(
  session: ObjectSession,
  manifests: readonly PlainObject[],
  flags: ApplyFlags,
): Promise<void> {
  const named = manifests.map((manifest) => ({ manifest, name: nameOf(manifest) }));
  const applied: PlainObject[] = [];
  for (const { manifest, name } of named) {
    const kind = session.kinds.ofObject(manifest.apiVersion, manifest.kind);
    const namespace = manifest.metadata.namespace ?? session.namespace;
    const path = session.pathOf({ kind, name }, namespace);
    const before = await session.reply({ method: "GET", path });
    const reply = await session.reply({
      method: "PATCH",
      path,
      contentType: "application/apply-patch+yaml",
      query: {
        fieldManager: flags.fieldManager,
        fieldValidation: "Strict",
        ...(flags.forceConflicts && { force: "true" }),
        ...(flags.dryRun && { dryRun: "All" }),
      },
      body: manifest,
    });
    if (reply.status === 409) throw conflictOf(ApiError.fromReply(reply.status, reply.body), shownName(kind, name));
    // A dry run has not created the namespace that an earlier manifest describes.
    const awaitsNamespace =
      flags.dryRun && reply.status === 404 && applied.some((each) => isNamespace(each, namespace));
    const after = awaitsNamespace ? manifest : plainObject(successBody(reply));
    applied.push(after);
    if (flags.output === undefined || flags.output === "wide")
      session.io.out(
        `${shownName(kind, name)} ${outcome(before.status, before.body, after, flags.dryRun)}${flags.dryRun ? " (server dry run)" : ""}\n`,
      );
    else if (flags.output === "name") session.io.out(`${shownName(kind, name)}\n`);
  }
  if (flags.output === "json" || flags.output === "yaml")
    session.io.out(printObjects(applied, flags.output, applied.length === 1));
}

function nameOf({ kind, metadata: { name } }: PlainObject): string {
  if (name === undefined) throw new UsageError(`a ${kind} without metadata.name cannot be applied: name it`);
  return name;
}

function isNamespace({ apiVersion, kind, metadata }: PlainObject, name: string | undefined): boolean {
  return apiVersion === "v1" && kind === "Namespace" && metadata.name === name;
}

function outcome(statusBefore: number, bodyBefore: unknown, after: PlainObject, isDryRun: boolean): string {
  if (statusBefore === 404) return "created";
  const before = plainObject(bodyBefore);
  // A dry run keeps the resource version, so there it only shows whether somebody else has written meanwhile.
  const isSameVersion = before.metadata.resourceVersion === after.metadata.resourceVersion;
  if (isDryRun && !isSameVersion) return sameJson(desired(before), desired(after)) ? "unchanged" : "configured";
  return isSameVersion && (!isDryRun || sameJson(before, after)) ? "unchanged" : "configured";
}

/** Without what a controller changes when it reports the object's status. */
function desired({ status: _status, metadata, ...rest }: PlainObject) {
  const { resourceVersion: _version, managedFields: _managers, ...kept } = metadata;
  return { ...rest, metadata: kept };
}

function conflictOf(error: ApiError, shown: string): Error {
  return new UsageError(
    `${shown}: ${error.message}; take the fields over with --force-conflicts, or leave them out of the manifest`,
    { cause: error },
  );
}
