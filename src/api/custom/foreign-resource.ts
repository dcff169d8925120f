/** Describes the kinds of an aggregated API for controllers. Only the extension server has their schemas. */
import { z } from "zod";
import { defineResource } from "../define-resource.ts";
import type { ListedResource } from "../meta/api-resource-list.ts";
import { type ApiObject, objectMetaSchema } from "../meta/object-meta.ts";
import { typeMeta } from "../meta/type-meta.ts";
import type { AnyResource } from "../resource.ts";

/** Builds a schemaless `Resource` from an entry of the extension server's discovery document. */
export function foreignResource(group: string, version: string, listed: ListedResource): AnyResource {
  const { name: plural, kind, namespaced, verbs } = listed;
  const resource = defineResource<ApiObject>({
    group,
    version,
    plural,
    kind,
    namespaced,
    schema: z.looseObject({ ...typeMeta(`${group}/${version}`, kind), metadata: objectMetaSchema }),
    columns: [],
  });
  return { ...resource, verbs: resource.verbs.filter((verb) => verbs.includes(verb)) };
}
