/** Generates the chapter of topics in `docs/mqtt.md`, and a JSON Schema for each topic, from the telemetry catalogue. */
import { z } from "zod";
import { type CataloguedTopic, telemetryCatalogue } from "#protocol/telemetry/catalogue.ts";

const beginning = "<!-- topics: made by scripts/telemetry-docs.ts, do not edit -->";
const end = "<!-- end of topics -->";

/** By file name. */
export function telemetrySchemas(): ReadonlyMap<string, string> {
  return new Map(
    telemetryCatalogue.map((topic) => [
      `${topic.title}.schema.json`,
      `${JSON.stringify(jsonSchema(topic), undefined, 2)}\n`,
    ]),
  );
}

/** The document with its chapter of topics made anew. Throws where it has no place for it. */
export function withTopics(document: string): string {
  const [before, rest] = document.split(beginning);
  const after = rest?.split(end)[1];
  if (before === undefined || after === undefined) throw new Error(`the document lacks "${beginning}" or "${end}"`);
  return `${before}${beginning}\n\n${telemetryCatalogue.map(section).join("\n")}\n${end}${after}`;
}

function jsonSchema({ title, description, schema }: CataloguedTopic): Record<string, unknown> {
  const { $schema, ...rest } = z.toJSONSchema(schema, { io: "output" });
  return { $schema, title, description, ...rest };
}

function section(topic: CataloguedTopic): string {
  const { pattern, title, description, retained, plain } = topic;
  const form = plain ? "Plain text" : `[Schema](../config/telemetry-schemas/${title}.schema.json)`;
  const head = `### \`${pattern}\`\n\n${description} ${retained ? "" : "Not retained. "}${form}.\n`;
  if (plain) return head;
  const first = telemetryCatalogue.find(({ schema }) => schema === topic.schema) ?? topic;
  if (first !== topic) return `${head}Its fields are those of \`${first.pattern}\`.\n`;
  const schema = jsonSchema(topic);
  const others = renderPlainFields(schema);
  const table = `| field | type | meaning |\n|---|---|---|\n${rows(schema, "").join("\n")}\n`;
  return `${head}\n${table}${others === "" ? "" : `\nFurther fields: ${others}.\n`}`;
}

interface Described {
  readonly type?: unknown;
  readonly enum?: readonly unknown[];
  readonly format?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Described>>;
  readonly required?: readonly string[];
  readonly items?: Described | false;
  readonly prefixItems?: readonly Described[];
  readonly additionalProperties?: unknown;
}

/** A field without a description or fields of its own gets no row: the row of its object names it. */
function isPlain(field: Described): boolean {
  return field.description === undefined && (field.items || field).properties === undefined;
}

function rows(schema: Described, prefix: string): string[] {
  const fields = Object.entries(schema.properties ?? {}).filter(([, field]) => !isPlain(field));
  return fields.flatMap(([name, field]) => {
    const path = `${prefix}${name}`;
    const inner = field.items || field;
    const others = renderPlainFields(inner);
    const nested = rows(inner, field.items ? `${path}[].` : `${path}.`);
    const named = others === "" ? undefined : `${nested.length > 0 ? "Also has" : "Has"} ${others}.`;
    const meaning = [field.description, named].filter(Boolean).join(" ");
    const own = `| \`${path}\` | ${typeIn(schema, name, field)} | ${meaning} |`;
    return [own, ...nested];
  });
}

/** Names the fields without a row, by type: `total`, `ready` (integer); `name` (text). */
function renderPlainFields(schema: Described): string {
  const fields = Object.entries(schema.properties ?? {}).filter(([, field]) => isPlain(field));
  const byType = Map.groupBy(fields, ([name, field]) => typeIn(schema, name, field));
  return Array.from(byType, ([type, same]) => `${same.map(([name]) => `\`${name}\``).join(", ")} (${type})`).join("; ");
}

function typeIn(schema: Described, name: string, field: Described): string {
  return schema.required?.includes(name) ? typeOf(field) : `${typeOf(field)}, optional`;
}

function typeOf({ type, enum: values, format, items, prefixItems, properties }: Described): string {
  if (values !== undefined) return values.map((value) => `\`${String(value)}\``).join(", ");
  if (format === "date-time") return "time";
  if (prefixItems !== undefined) return `rows of ${prefixItems.length} numbers`;
  if (items) return `list of ${typeOf(items)}`;
  if (type === "object") return properties === undefined ? "texts by name" : "object";
  return type === "string" ? "text" : String(type);
}
