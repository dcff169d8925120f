/** Validates an object's metadata, and changes of it. */

import { sameJson } from "#lib/same-json.ts";
import { utf8Length } from "#lib/utf8-length.ts";
import type { ObjectMeta, TemplateMeta } from "../meta/object-meta.ts";
import { type Cause, forbidden, immutable, invalid, markAsWarnings, required, tooLong } from "./cause.ts";
import { validateEach } from "./checks.ts";
import { dnsLabel, labelKey, labelValue, type TextRule } from "./names.ts";

const annotationsBytesMax = 256 * 1024;

export function validateObjectMeta(meta: ObjectMeta, namespaced: boolean, nameRule: TextRule): Cause[] {
  const causes: Cause[] = [];
  if (meta.generateName !== undefined) {
    // A generated name ends in random letters, so a prefix may end in a hyphen.
    const wrong = nameRule(meta.generateName.endsWith("-") ? `${meta.generateName}x` : meta.generateName);
    if (wrong !== undefined) causes.push(invalid("metadata.generateName", meta.generateName, wrong));
  }
  if (meta.name === "") causes.push(required("metadata.name", "name or generateName is required"));
  else appendRuleError("metadata.name", meta.name, nameRule, causes);
  if (!namespaced && meta.namespace !== undefined)
    causes.push(forbidden("metadata.namespace", "not allowed on this type"));
  if (namespaced && meta.namespace === undefined) causes.push(required("metadata.namespace"));
  else if (namespaced && meta.namespace !== undefined)
    appendRuleError("metadata.namespace", meta.namespace, dnsLabel, causes);
  causes.push(...validateLabelsAndAnnotations(meta, "metadata"), ...validateOwners(meta));
  for (const finalizer of meta.finalizers ?? []) appendRuleError("metadata.finalizers", finalizer, labelKey, causes);
  return causes;
}

const standardFinalizers = ["kubernetes", "orphan", "foregroundDeletion"];

export function validateSubmittedMeta(meta: ObjectMeta): Cause[] {
  return [...validateAnnotationBytes(meta, "metadata"), ...validateFinalizers(meta)];
}

/**
 * Checks submitted annotations by their size in UTF-8. Stored ones may be larger, and controllers must still
 * be able to copy what those have stored. So `validateLabelsAndAnnotations`, which applies to all writes, counts characters.
 */
export function validateAnnotationBytes({ annotations }: TemplateMeta, path: string): Cause[] {
  if (annotations === undefined) return [];
  const text = Object.entries(annotations).flat().join("");
  const isOverOnlyInBytes = text.length <= annotationsBytesMax && utf8Length(text) > annotationsBytesMax;
  return isOverOnlyInBytes ? [tooLong(`${path}.annotations`, annotationsBytesMax)] : [];
}

function validateFinalizers({ finalizers }: ObjectMeta): Cause[] {
  if (finalizers === undefined) return [];
  const causes = markAsWarnings(validateEach(finalizers, "metadata.finalizers", validateFinalizer));
  if (!finalizers.includes("orphan") || !finalizers.includes("foregroundDeletion")) return causes;
  const detail = "finalizer orphan and foregroundDeletion cannot be both set";
  return [...causes, invalid("metadata.finalizers", finalizers, detail)];
}

function validateFinalizer(name: string, path: string): Cause[] {
  if (name.includes("/") || standardFinalizers.includes(name)) return [];
  return [invalid(path, name, "name is neither a standard finalizer name nor is it fully qualified")];
}

function appendRuleError(field: string, value: string, rule: TextRule, causes: Cause[]): void {
  const wrong = rule(value);
  if (wrong !== undefined) causes.push(invalid(field, value, wrong));
}

/** Validates the labels and annotations of an object or template. `path` is the field path of the metadata. */
export function validateLabelsAndAnnotations(meta: TemplateMeta, path: string): Cause[] {
  const causes = validateLabels(meta.labels, `${path}.labels`);
  let characters = 0;
  for (const [key, value] of Object.entries(meta.annotations ?? {})) {
    appendRuleError(`${path}.annotations`, key.toLowerCase(), labelKey, causes);
    characters += key.length + value.length;
  }
  if (characters > annotationsBytesMax) causes.push(tooLong(`${path}.annotations`, annotationsBytesMax));
  return causes;
}

export function validateLabels(labels: Readonly<Record<string, string>> | undefined, path: string): Cause[] {
  const causes: Cause[] = [];
  for (const [key, value] of Object.entries(labels ?? {})) {
    appendRuleError(path, key, labelKey, causes);
    appendRuleError(path, value, labelValue, causes);
  }
  return causes;
}

function validateOwners({ ownerReferences = [] }: ObjectMeta): Cause[] {
  const controllers = ownerReferences.filter((owner) => owner.controller === true);
  if (controllers.length < 2) return [];
  const names = controllers.map(({ kind, name }) => `${kind} ${name}`);
  return [invalid("metadata.ownerReferences", names, "only one reference can have controller set to true")];
}

/** Validates a metadata update. Both objects must be valid, and omitted fields of `next` already filled from `current`. */
export function validateObjectMetaUpdate(next: ObjectMeta, current: ObjectMeta): Cause[] {
  const causes: Cause[] = [];
  for (const field of ["name", "namespace", "uid"] as const)
    if (next[field] !== current[field])
      causes.push(immutable(invalid(`metadata.${field}`, next[field], "field is immutable")));
  if (current.deletionTimestamp !== undefined) {
    const added = (next.finalizers ?? []).filter((finalizer) => !current.finalizers?.includes(finalizer));
    if (added.length > 0)
      causes.push(
        forbidden(
          "metadata.finalizers",
          `no new finalizers can be added if the object is being deleted, found new finalizers ${JSON.stringify(added)}`,
        ),
      );
  }
  return causes;
}

/** Returns an error if the value of an immutable field has changed. */
export function validateUnchanged(field: string, next: unknown, current: unknown): Cause[] {
  return sameJson(next, current) ? [] : [immutable(invalid(field, next, "field is immutable"))];
}
