/** Objects as YAML, without their defaults and the fields that the server writes, and without the values of Secrets. */
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { JsonObject } from "#api-machinery/patch/json-value.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { removeDefaults } from "../../state/remove-defaults.ts";

const serverFields = ["managedFields", "resourceVersion", "uid", "generation", "creationTimestamp"];

export function ManifestText({ objects }: { readonly objects: readonly JsonObject[] }) {
  return (
    <pre class="manifest-text">
      {objects
        .map((object) => yamlText(buildShownObject(removeDefaults(plainObjectSchema.parse(object)))))
        .join("---\n")}
    </pre>
  );
}

function buildShownObject(object: JsonObject): JsonObject {
  const metadata = omitFields(object["metadata"], serverFields);
  const annotations = omitFields(metadata["annotations"], [lastAppliedAnnotation]);
  return {
    ...omitFields(object, ["status"]),
    metadata: { ...metadata, annotations: Object.keys(annotations).length === 0 ? undefined : annotations },
    ...(object["kind"] === "Secret" && {
      data: maskValues(object["data"]),
      stringData: maskValues(object["stringData"]),
    }),
  };
}

function omitFields(value: unknown, fields: readonly string[]): JsonObject {
  return Object.fromEntries(Object.entries(isPlainObject(value) ? value : {}).filter(([key]) => !fields.includes(key)));
}

function maskValues(values: unknown): JsonObject | undefined {
  return isPlainObject(values) ? Object.fromEntries(Object.keys(values).map((key) => [key, "•••"])) : undefined;
}
