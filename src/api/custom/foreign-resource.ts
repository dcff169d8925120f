/** The kinds of an aggregated API, as controllers need them: nobody but the extension knows their fields. */
import { z } from "zod";
import { defineResource } from "../define-resource.ts";
import type { ListedResource } from "../meta/api-resource-list.ts";
import { type ApiObject, objectMetaSchema } from "../meta/object-meta.ts";
import { typeMeta } from "../meta/type-meta.ts";
import type { AnyResource } from "../resource.ts";

/** `listed` is what the extension says of the kind. */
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
