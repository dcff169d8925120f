/** Builds the stamped copies of a workload's ConfigMaps and Secrets, and the stamp that names them. */
import { hash } from "node:crypto";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import type { Family } from "../../../contract/values/family.ts";
import {
  absentId,
  buildCopyName,
  copiedFrom,
  formatValuesRef,
  type ValuesRef,
} from "../../../contract/values/stamped-copies.ts";
import { type Values, variantBaseName, variantSelectorText } from "../../../contract/values/variant.ts";

export type Copy = Values & ApiObject;

export interface Copies {
  readonly stamp: string;
  /** In the order in which to create them: variants come before the copy that lists them. */
  readonly copies: readonly Copy[];
}

/** Copies the objects with their variants. Equal content gets the same name, unless `salt` differs. */
export function buildCopies<Ref extends ValuesRef>(
  workload: ApiObject,
  refs: readonly Ref[],
  findCurrent: (ref: Ref) => Family,
  salt: string | undefined,
): Copies {
  const copies: Copy[] = [];
  const addCopy = ({ kind }: ValuesRef, original: Values, variants: readonly string[]) => {
    const { data, binaryData, metadata } = original;
    const base = variantBaseName(original);
    const variant = base === undefined ? undefined : { of: base, nodes: variantSelectorText(original) };
    const from = { name: metadata.name, uid: metadata.uid ?? "", variant, variants: variants.toSorted() };
    // The original's uid stops a user who may not read Secrets from guessing passwords with the id.
    const content = canonicalJson({ workload: workload.metadata.uid, salt, kind, from, data, binaryData });
    const id = hash("sha256", content).slice(0, 20);
    const name = buildCopyName(metadata.name, id);
    copies.push({
      apiVersion: "v1",
      kind,
      metadata: {
        name,
        namespace: workload.metadata.namespace,
        annotations: copiedFrom.entry(from),
        ownerReferences: [controllerReference(workload)],
      },
      immutable: true,
      data,
      binaryData,
    });
    return { id, name };
  };
  const unique = new Map(refs.map((ref) => [formatValuesRef(ref), ref]));
  const entries = Array.from(unique, ([key, ref]) => {
    const { base, variants } = findCurrent(ref);
    if (base === undefined) return `${key}=${absentId}`;
    const names = variants.map((variant) => addCopy(ref, variant, []).name);
    return `${key}=${addCopy(ref, base, names).id}`;
  });
  return { stamp: entries.sort().join(","), copies };
}
