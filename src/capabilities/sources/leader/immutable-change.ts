/** What a source does when the API refuses to change fields of an object that are fixed at its creation. */

import { quote } from "shlex";
import { ApiError } from "#api/api-error.ts";
import { findInstruction } from "#api/rules/manifests/foreign-instructions.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isSpared } from "#api/rules/manifests/plan-prune.ts";
import { UsageError } from "#lib/errors.ts";
import type { Located, SourceObjects } from "./source-objects.ts";

/** The rules of custom kinds, policies and webhooks say so only in their authors' words. */
const foreignWords = /is immutable|may not change|may not be changed|updates to .* are forbidden|cannot change/;

/** The fields that cannot be changed; undefined unless the refusal has no other cause. */
export function findImmutableFields(thrown: unknown): string | undefined {
  const causes = thrown instanceof ApiError && thrown.reason === "Invalid" ? (thrown.details?.causes ?? []) : [];
  const areFixed = causes.every(({ isImmutable, message = "" }) => isImmutable ?? foreignWords.test(message));
  if (causes.length === 0 || !areFixed) return undefined;
  return [...new Set(causes.map(({ field }) => field))].join(", ");
}

/** Deletes `live` if the manifest asks for that and its successor would be admitted. Otherwise throws the remedy. */
export async function removeForReplacement(
  objects: SourceObjects,
  located: Located,
  { configuration, live, fields }: { configuration: PlainObject; live: PlainObject; fields: string },
): Promise<void> {
  const cause = `${fields} cannot be changed`;
  if (isSpared(live) || isSpared(configuration))
    throw new UsageError(`${cause}, and a source never deletes this object: undo the change, or use another name`);
  if (findInstruction(configuration.metadata, "replace") === undefined) {
    const { kind, name, namespace } = located.ref;
    const command = `bramble delete ${kind.toLowerCase()} ${quote(name)}${namespace === undefined ? "" : ` -n ${namespace}`}`;
    throw new UsageError(
      `${cause}: delete the ${kind} with \`${command}\`, and the source creates it again. With the annotation kustomize.toolkit.fluxcd.io/force: enabled, the source does both`,
    );
  }
  await objects.checkCreation(located, configuration);
  await objects.remove(located, live);
  if ((await objects.find(located)) !== undefined)
    throw new UsageError(`${cause}, so it is being deleted: the source creates it again when it is gone`);
}
