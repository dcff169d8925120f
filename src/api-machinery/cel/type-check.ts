/**
 * Type-checks CEL expressions against a kind's schema, with Kubernetes' warnings. Skips kinds whose fields are not
 * known in advance, and values that can have several types.
 */
import type { ASTNode, Environment, ParsedExpression } from "@marcbachmann/cel-js";
import { elementSchema, fieldsOf, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { environmentWith, type Variables } from "./environment.ts";

/** Returns the type error in the expression `text`, or undefined if there is none. */
export type TypeCheck = (text: string) => string | undefined;

const typedVariables = ["object", "oldObject"];

/** Creates a type checker for expressions in which `object` and `oldObject` have the kind's type. */
export function typeCheckFor(resource: AnyResource, variables: Variables): TypeCheck {
  const others = Object.entries(variables).filter(([name]) => !typedVariables.includes(name));
  const environment = environmentWith(Object.fromEntries(others)).clone();
  const type = new Types(environment).typeOf(unwrap(resource.schema), "Object");
  for (const name of typedVariables) environment.registerVariable(name, type);
  // Allow comparisons with null, because `oldObject` is null in a create request.
  if (type !== "dyn") environment.registerOperator(`${type} == null`, () => false);
  return (text) => {
    let parsed: ParsedExpression;
    try {
      parsed = environment.parse(text);
    } catch {
      // Skip the type check: validation has accepted a rewritten form, but the original cannot be parsed here.
      return undefined;
    }
    const { error } = parsed.check();
    const what = error && typeErrorText(error.summary ?? "");
    if (error?.node === undefined || what === undefined) return undefined;
    return `${apiVersionOfResource(resource)}, Kind=${resource.kind}: ${formatErrorAt(text, operatorOffset(error.node, text), what)}`;
  };
}

/** Rewords a type error as CEL does. Undefined for other errors and for comparisons with null, which are valid. */
function typeErrorText(summary: string): string | undefined {
  const field = /^No such key: (.+)$/u.exec(summary)?.[1];
  if (field !== undefined) return `undefined field '${field}'`;
  const [, one, operator, other] = /^no such overload: (\S+) (\S+) (\S+)$/u.exec(summary) ?? [];
  if (one === undefined || [one, other].includes("null")) return undefined;
  return `found no matching overload for '_${operator}_' applied to '(${one}, ${other})'`;
}

/** Returns the offset of the operator or dot after the first operand. */
function operatorOffset({ args, start }: ASTNode, text: string): number {
  const operand: unknown = Array.isArray(args) ? args[0] : undefined;
  const end = typeof operand === "object" && operand !== null && "end" in operand ? Number(operand.end) : start;
  return end + (/^\s*/u.exec(text.slice(end))?.[0].length ?? 0);
}

function formatErrorAt(text: string, place: number, what: string): string {
  const before = text.slice(0, place).split("\n");
  const column = before.at(-1)?.length ?? 0;
  const line = text.split("\n")[before.length - 1] ?? "";
  return `ERROR: <input>:${before.length}:${column + 1}: ${what}\n | ${line}\n | ${".".repeat(column)}^`;
}

const scalars: Readonly<Record<string, string>> = { string: "string", enum: "string", boolean: "bool" };

/** Registers the types of a schema. */
class Types {
  readonly #environment: Environment;
  /** The registered type names. Undefined while a type's fields are being read, which stops recursion. */
  readonly #known = new Map<unknown, string | undefined>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Returns the CEL type of a schema. `name` is the path to the value, such as `Object.spec`. */
  typeOf(schema: Unwrapped, name: string): string {
    const { def, meta } = schema;
    if (meta.openapi !== undefined) return meta.openapi["type"] === "integer" ? "int" : "dyn";
    if (meta.values !== undefined) return `map<string, ${this.typeOf(unwrap(meta.values), name)}>`;
    if (def.type === "array") {
      const element = elementSchema(schema);
      return element === undefined ? "list<dyn>" : `list<${this.typeOf(element, name)}>`;
    }
    const fields = fieldsOf(schema);
    if (fields === undefined) return scalars[def.type] ?? "dyn";
    if (def.type === "object" && def.catchall !== undefined) return "dyn";
    if (this.#known.has(def)) return this.#known.get(def) ?? "dyn";
    this.#known.set(def, undefined);
    const types = Object.entries(fields).map(([field, member]) => [
      field,
      this.typeOf(unwrap(member), `${name}.${field}`),
    ]);
    this.#environment.registerType(name, { fields: Object.fromEntries(types) });
    this.#known.set(def, name);
    return name;
  }
}
