/**
 * Defines older API versions that differ from the current one only in `apiVersion`, `kind` and an optional selector.
 * Everything else, including defaults, is the same as in the current version.
 */
import { z } from "zod";
import { defineVersion, type VersionDefinition } from "./define-version.ts";
import { type LabelSelector, labelSelectorSchema } from "./meta/label-selector.ts";
import { type ApiObject, objectMetaSchema } from "./meta/object-meta.ts";
import { define } from "./meta/schema.ts";
import { fieldsOf, unwrap } from "./meta/schema-walk.ts";
import { apiVersionOf, typeMeta } from "./meta/type-meta.ts";
import type { Resource } from "./resource.ts";

export interface OlderVersion extends Pick<VersionDefinition<ApiObject, ApiObject>, "version" | "kind" | "plural"> {
  readonly group: string;
  readonly deprecated: { readonly since: number; readonly removed: number };
  /** Whether a missing selector defaults to the labels of the pod template. */
  readonly selectsTemplate?: true;
}

export function defineOlderVersion<Stored extends ApiObject>(
  stored: Resource<Stored>,
  { group, version, kind = stored.kind, plural = stored.plural, deprecated, selectsTemplate }: OlderVersion,
): Resource {
  const today = unwrap(stored.schema);
  const fields = fieldsOf(today) ?? {};
  const apiVersion = apiVersionOf(group, version);
  const prefix = `io.k8s.api.${group.replace(".k8s.io", "")}.${version}`;
  const schema = define(`${prefix}.${kind}`, today.meta.description ?? "", {
    ...fields,
    ...(selectsTemplate && { spec: specWithDefaultSelector(`${prefix}.${kind}Spec`, fields["spec"]) }),
    ...typeMeta(apiVersion, kind),
    metadata: objectMetaSchema,
  });
  const name = { apiVersion: apiVersionOf(stored.group, stored.version), kind: stored.kind };
  return defineVersion<ApiObject, Stored>(stored, {
    group,
    version,
    kind,
    plural,
    schema,
    deprecated,
    isHidden: true,
    // The cast is safe: the two schemas differ only in `apiVersion` and `kind`.
    toStored: (object) => ({ ...object, ...name }) as Stored,
    fromStored: (object) => ({ ...object, apiVersion, kind }),
  });
}

const labelledSchema = z.object({ metadata: z.object({ labels: z.record(z.string(), z.string()) }) });

function specWithDefaultSelector(definition: string, spec: z.core.$ZodType | undefined) {
  const today = unwrap(spec ?? z.never());
  return define(definition, today.meta.description ?? "", {
    ...fieldsOf(today),
    selector: labelSelectorSchema.default({}),
  }).overwrite(withTemplateLabels);
}

function withTemplateLabels<S extends { selector: LabelSelector; template?: unknown }>(spec: S): S {
  if (Object.keys(spec.selector).length > 0) return spec;
  const template = labelledSchema.safeParse(spec.template);
  return template.success ? { ...spec, selector: { matchLabels: template.data.metadata.labels } } : spec;
}
