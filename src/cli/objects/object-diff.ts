/** Two states of an object as a unified diff of their YAML. The values of Secrets never appear in it. */

import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { sourceAnnotation, templateAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { ownValue } from "#lib/own-value.ts";
import type { PlainObject } from "./plain-object.ts";

/** The annotations to hide in a diff. The first repeats the whole manifest, including a Secret's values. */
const hiddenAnnotations = [lastAppliedAnnotation, sourceAnnotation, templateAnnotation];

/** Returns a unified diff, empty if nothing differs. `before` is undefined for a new object, `after` for a pruned one. */
export function objectDiff(shown: string, before: PlainObject | undefined, after: PlainObject | undefined): string {
  const live = renderForDiff(before, after, "before");
  const merged = renderForDiff(after, before, "after");
  if (live === merged) return "";
  const namespace = (before ?? after)?.metadata.namespace;
  const name = namespace === undefined ? shown : `${namespace}/${shown}`;
  const from = before ? `live/${name}` : "/dev/null";
  const to = after ? `merged/${name}` : "/dev/null";
  return createTwoFilesPatch(from, to, live, merged, undefined, undefined, {
    context: 3,
    headerOptions: FILE_HEADERS_ONLY,
  });
}

/** Renders the object with sorted keys, and without the fields that the server sets. */
function renderForDiff(object: PlainObject | undefined, other: PlainObject | undefined, side: string): string {
  if (object === undefined) return "";
  const { status: _status, metadata, ...rest } = object;
  const { managedFields: _m, resourceVersion: _r, generation: _g, uid: _u, creationTimestamp: _c, ...own } = metadata;
  const annotations = Object.entries(own.annotations ?? {}).filter(([key]) => !hiddenAnnotations.includes(key));
  const isSecret = object.apiVersion === "v1" && object.kind === "Secret";
  const masks = (isSecret ? ["data", "stringData"] : []).map((key) => [
    key,
    maskSecretValues(object[key], other?.[key], side),
  ]);
  const shown = {
    ...rest,
    ...Object.fromEntries(masks),
    metadata: { ...own, annotations: annotations.length > 0 ? Object.fromEntries(annotations) : undefined },
  };
  return yamlText(JSON.parse(canonicalJson(shown)));
}

/** Masks values as kubectl does: a changed value gets a different mask on each side. */
function maskSecretValues(values: unknown, others: unknown, side: string): unknown {
  if (!isPlainObject(values)) return values === undefined ? undefined : "***";
  const maskOf = (key: string) => {
    const other = isPlainObject(others) ? ownValue(others, key) : undefined;
    return other === undefined || other === values[key] ? "***" : `*** (${side})`;
  };
  return Object.fromEntries(Object.keys(values).map((key) => [key, maskOf(key)]));
}
