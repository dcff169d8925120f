/** Shows an object as YAML without the fields that the fleet writes, and merges an edit of that text into the object. */

import { apiPath } from "#api/api-path.ts";
import { changedByAnnotation, revisionKey } from "#api/rules/deployment/names.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation, templateAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { buildMergePatch } from "#api-machinery/patch/build-merge-patch.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import { isEditInConflict, toEditable } from "#api-machinery/patch/object-edit.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import type { ObjectPlace } from "../routes.ts";
import { changesBetween } from "../state/object-changes.ts";
import { removeDefaults } from "../state/remove-defaults.ts";
import type { KubeApi } from "./kube-api.ts";
import { type Manifest, ManifestError, readManifests } from "./read-manifests.ts";

/** Somebody else has changed what the user is editing. The user may overwrite that change. */
export class EditConflictError extends ManifestError {}

export interface Edit {
  /** The text as it was opened. */
  readonly opened: string;
  readonly text: string;
}

/** Programs keep their own records in these annotations. The editor hides them, and leaves them as they are. */
const recordAnnotations = new Set([
  "kubectl.kubernetes.io/last-applied-configuration",
  "deprecated.daemonset.template.generation",
  revisionKey,
  changedByAnnotation,
  sourceAnnotation,
  templateAnnotation,
]);

/** Fetches an object as YAML for editing. Throws `ApiError`. */
export async function openObject(api: KubeApi, place: ObjectPlace): Promise<string> {
  return yamlText(splitObject(await fetchObject(api, place)).shown);
}

/**
 * Returns the object as it is now, with the user's changes and its current `resourceVersion`. Throws `ManifestError`,
 * `ApiError`, and `EditConflictError` unless `isForced`.
 */
export async function mergeEdit(api: KubeApi, place: ObjectPlace, edit: Edit, isForced: boolean): Promise<Manifest> {
  const current = await fetchObject(api, place);
  const manifest = readEditedManifest(edit.text, current);
  const opened = readEditedManifest(edit.opened, current).body;
  const { shown, records } = splitObject(current);
  const patch = buildMergePatch(opened, manifest.body);
  if (!isForced && isEditInConflict(opened, patch, shown)) {
    const paths = changesBetween(opened, shown).map(({ path }) => path);
    const message = `Somebody has changed ${paths.join(", ")} since you opened the object. Your text would overwrite that.`;
    throw new EditConflictError(message, manifest.lineOf(paths[0] ?? ""));
  }
  const { namespace, resourceVersion } = current.metadata;
  const hidden = { resourceVersion, ...(Object.keys(records).length > 0 && { annotations: records }) };
  const body = applyMergePatch(applyMergePatch(shown, patch), { metadata: hidden });
  return { ...manifest, ...(namespace !== undefined && { namespace }), body };
}

async function fetchObject(api: KubeApi, place: ObjectPlace): Promise<PlainObject> {
  return plainObjectSchema.parse((await api.request({ method: "GET", path: apiPath(place) })).body);
}

function splitObject(object: PlainObject) {
  const { apiVersion, kind, metadata, ...fields } = removeDefaults(toEditable(object));
  const { annotations = {}, ...rest } = metadata;
  const own = Object.entries(annotations).filter(([key]) => !recordAnnotations.has(key));
  const shownMetadata = { ...rest, ...(own.length > 0 && { annotations: Object.fromEntries(own) }) };
  return {
    shown: { apiVersion, kind, metadata: shownMetadata, ...fields },
    records: Object.fromEntries(Object.entries(annotations).filter(([key]) => recordAnnotations.has(key))),
  };
}

/** Parses the text, which must describe this object and no other. Throws `ManifestError`. */
function readEditedManifest(text: string, { kind, metadata }: PlainObject): Manifest {
  const manifests = readManifests(text);
  const isSame = (each: Manifest) =>
    each.kind === kind && each.name === metadata.name && (each.namespace ?? metadata.namespace) === metadata.namespace;
  const [first, second] = manifests;
  if (first !== undefined && isSame(first) && second === undefined) return first;
  throw new ManifestError(
    `The text must contain only the ${kind} ${metadata.name}, in its namespace. To create another object, choose Deploy.`,
    (second ?? first)?.lineOf("metadata.name") ?? 1,
  );
}
