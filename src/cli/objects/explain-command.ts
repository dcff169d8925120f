/** `bramble explain`: describes a kind or one of its fields, from the fleet's OpenAPI document. */
import { UsageError } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import type { ObjectSession } from "./object-session.ts";

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly "x-kubernetes-group-version-kind"?: readonly { group: string; version: string; kind: string }[];
}

type Definitions = Readonly<Record<string, Schema>>;

export async function explainField(session: ObjectSession, path: string): Promise<void> {
  const [word = "", ...fields] = path.split(".");
  const [kind] = session.kinds.kindsNamed(word);
  const { definitions } = (await session.request({ method: "GET", path: "/openapi/v2" })) as {
    readonly definitions: Definitions;
  };
  let schema = Object.values(definitions).find((each) =>
    each["x-kubernetes-group-version-kind"]?.some(
      ({ group, version, kind: name }) => group === kind?.group && version === kind.version && name === kind.kind,
    ),
  );
  if (kind === undefined || schema === undefined) throw new UsageError(`the fleet has no description of ${word}`);
  for (const [index, field] of fields.entries()) {
    schema = ownValue(findElement(schema, definitions).properties, field);
    const parent = [word, ...fields.slice(0, index)].join(".");
    if (schema === undefined)
      throw new UsageError(`${parent} has no field ${field}: see \`bramble explain ${parent}\``);
  }
  const { properties = {}, required = [] } = findElement(schema, definitions);
  const rows = Object.entries(properties).map(([name, field]) =>
    formatField(`${name}${required.includes(name) ? " (required)" : ""}`, field, definitions).replaceAll(/^/gm, "  "),
  );
  session.io.out(`${[formatField([kind.kind, ...fields].join("."), schema, definitions), ...rows].join("\n\n")}\n`);
}

/** Follows references and lists to the schema that has the fields. */
function findElement(schema: Schema, definitions: Definitions): Schema {
  const next = schema.items ?? ownValue(definitions, schema.$ref?.split("/").at(-1) ?? "");
  return next === undefined ? schema : findElement(next, definitions);
}

function formatField(name: string, schema: Schema, definitions: Definitions): string {
  const element = findElement(schema, definitions);
  const description = schema.description ?? element.description;
  const type = `${schema.items === undefined ? "" : "list of "}${element.type ?? "object"}`;
  return `${name}: ${type}${description === undefined ? "" : `\n${description.replaceAll(/^/gm, "    ")}`}`;
}
