/**
 * The rules of a custom kind (`x-kubernetes-validations`), checked on its objects with Kubernetes' messages. Rules are
 * checked when the object fits the rest of its schema.
 */
import type { StructuralSchema, ValidationRule } from "#api/custom/structural-schema.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { type Cause, causesText, duplicate, forbidden, invalid, required } from "#api/validation/cause.ts";
import { messageOf } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { toCelWithSchema } from "./cel-of.ts";
import type { Variables } from "./environment.ts";
import { CompileError, compileExpression, type Expression, optionalValue } from "./expression.ts";
import { type Budget, CostError } from "./metered.ts";

/** The cost limit for all rules of one object: a fraction of a second on a small board. */
const costMax = 1_000_000;
const messageLengthMax = 5120;

export interface RuleFindings {
  readonly causes: readonly Cause[];
  /** Warnings about existing violations in unchanged values, and about rules that cannot be checked. */
  readonly warnings: readonly string[];
}

/** Checks an object against its schema's CEL rules. In an update, `before` is the old object. */
export function checkRules(schema: StructuralSchema, object: ApiObject, before: ApiObject | undefined): RuleFindings {
  const check = new Check();
  check.checkValue({ schema, value: object, before, path: "" });
  return check;
}

interface Place {
  readonly schema: StructuralSchema;
  readonly value: unknown;
  /** The value before the update; undefined if it is new or cannot be matched to an old one. */
  readonly before: unknown;
  readonly path: string;
}

class Check implements RuleFindings {
  readonly causes: Cause[] = [];
  readonly warnings: string[] = [];
  readonly #budget: Budget = { left: costMax };

  checkValue(place: Place): void {
    const { schema, value, before, path } = place;
    if (value === undefined || value === null || this.#budget.left < 0) return;
    const rules = schema["x-kubernetes-validations"] ?? [];
    if (rules.length > 0) this.#checkRules(rules, place);
    if (Array.isArray(value)) {
      const { items } = schema;
      if (items === undefined) return;
      const sameElement = oldElementFinder(schema, before);
      for (const [index, element] of value.entries())
        this.checkValue({ schema: items, value: element, before: sameElement(element), path: `${path}[${index}]` });
      return;
    }
    if (!isPlainObject(value)) return;
    const { properties = {}, additionalProperties } = schema;
    const others = typeof additionalProperties === "object" ? additionalProperties : undefined;
    for (const [name, member] of Object.entries(value)) {
      const own = ownValue(properties, name);
      const known = own ?? others;
      if (known === undefined) continue;
      const within = own === undefined ? `${path}[${name}]` : path === "" ? name : `${path}.${name}`;
      this.checkValue({
        schema: known,
        value: member,
        before: isPlainObject(before) ? ownValue(before, name) : undefined,
        path: within,
      });
    }
  }

  #checkRules(rules: readonly ValidationRule[], { schema, value, before, path }: Place): void {
    const type = schema.type ?? "object";
    const hadBefore = before !== undefined && before !== null;
    const self = toCelWithSchema(schema, value);
    const oldSelf = hadBefore ? toCelWithSchema(schema, before) : undefined;
    const isUnchanged = hadBefore && (path === "" ? equalsExceptMetadata(value, before) : sameJson(value, before));
    for (const rule of rules) {
      const isTransition = usesOldSelf(rule);
      if (isTransition && !hadBefore && rule.optionalOldSelf !== true) continue;
      const values = { self, oldSelf: rule.optionalOldSelf === true ? optionalValue(oldSelf) : oldSelf };
      const fault = findCompileError(rule);
      if (fault !== undefined) {
        // Only warn if a rule does not compile: its definition is stored already, and the object's author cannot mend it.
        const warning = `the rule ${rule.rule} of the kind's definition is not checked: ${fault}`;
        if (!this.warnings.includes(warning)) this.warnings.push(warning);
        continue;
      }
      const failure = this.#findFailure(rule, values);
      if (failure === undefined) continue;
      const at = `${path}${failure.isAtField ? (rule.fieldPath ?? "") : ""}`.replace(/^\./u, "");
      const cause = buildCause(failure.isAtField ? rule.reason : undefined, at, type, failure.detail);
      // An unchanged value only gets a warning, except at the cost limit, which leaves the rest unchecked.
      if (isUnchanged && !isTransition && this.#budget.left >= 0) this.warnings.push(causesText([cause]));
      else this.causes.push(cause);
      if (this.#budget.left < 0) return;
    }
  }

  /** Returns why the rule fails, or undefined if it passes. */
  #findFailure(rule: ValidationRule, values: Readonly<Record<string, unknown>>) {
    const named = rule.message?.trim() || rule.rule.trim();
    try {
      if (getCompiledRule(rule, "rule").evaluate(values, this.#budget) === true) return undefined;
      return {
        isAtField: true,
        detail: this.#evaluateMessage(rule, values) ?? (rule.message?.trim() || `failed rule: ${named}`),
      };
    } catch (thrown) {
      const error = messageOf(thrown);
      if (thrown instanceof CostError) {
        const why = "no further validation rules will be run due to call cost exceeds limit for rule";
        return { isAtField: false, detail: `'${error}': ${why}: ${named}` };
      }
      const overload = "call arguments did not match a supported operator, function or macro signature for rule";
      const detail = error.startsWith("no such overload")
        ? `'${error}': ${overload}: ${named}`
        : `${error} evaluating rule: ${named}`;
      return { isAtField: false, detail };
    }
  }

  /** Evaluates `messageExpression`. Undefined if it fails, or its result is empty, too long or several lines. */
  #evaluateMessage(rule: ValidationRule, values: Readonly<Record<string, unknown>>): string | undefined {
    if ((rule.messageExpression ?? "") === "") return undefined;
    try {
      const value = getCompiledRule(rule, "messageExpression").evaluate(values, this.#budget);
      const text = typeof value === "string" ? value.trim() : "";
      return text === "" || text.includes("\n") || text.length > messageLengthMax ? undefined : text;
    } catch {
      return undefined;
    }
  }
}

function variablesOf({ optionalOldSelf }: ValidationRule): Variables {
  return { self: "dyn", oldSelf: optionalOldSelf === true ? "optional<dyn>" : "dyn" };
}

const results = { rule: "bool", messageExpression: "string" } as const;
type Part = keyof typeof results;
const known = {
  rule: new WeakMap<ValidationRule, Expression | CompileError>(),
  messageExpression: new WeakMap<ValidationRule, Expression | CompileError>(),
};

/** Compiles the rule or its message expression, and caches the result. Throws `CompileError`. */
function getCompiledRule(rule: ValidationRule, part: Part): Expression {
  let found = known[part].get(rule);
  if (found === undefined) {
    found = compile(rule, part);
    known[part].set(rule, found);
  }
  if (found instanceof CompileError) throw found;
  return found;
}

function compile(rule: ValidationRule, part: Part): Expression | CompileError {
  try {
    return compileExpression(rule[part] ?? "", variablesOf(rule), results[part]);
  } catch (thrown) {
    if (thrown instanceof CompileError) return thrown;
    throw thrown;
  }
}

/** Returns the rule's compile error, or undefined if it compiles. */
function findCompileError(rule: ValidationRule): string | undefined {
  try {
    getCompiledRule(rule, "rule");
    return undefined;
  } catch (thrown) {
    return messageOf(thrown);
  }
}

function usesOldSelf({ rule }: ValidationRule): boolean {
  return /\boldSelf\b/u.test(rule);
}

function buildCause(reason: string | undefined, path: string, type: string, detail: string): Cause {
  switch (reason) {
    case "FieldValueForbidden":
      return forbidden(path, detail);
    case "FieldValueRequired":
      return required(path, detail);
    case "FieldValueDuplicate":
      return duplicate(path, type);
    default:
      return invalid(path, type, detail);
  }
}

/** Returns a function that finds a list element's old version by its keys. Only lists of type `map` have keys. */
function oldElementFinder(schema: StructuralSchema, before: unknown): (element: unknown) => unknown {
  const names = schema["x-kubernetes-list-map-keys"] ?? [];
  if (schema["x-kubernetes-list-type"] !== "map" || !Array.isArray(before)) return () => undefined;
  const keysOf = (element: unknown) =>
    isPlainObject(element) ? JSON.stringify(names.map((name) => ownValue(element, name))) : undefined;
  const elements = new Map(before.map((element) => [keysOf(element), element]));
  return (element) => elements.get(keysOf(element));
}

/** Whether two objects are equal except for their metadata, which a client may always change. */
function equalsExceptMetadata(value: unknown, before: unknown): boolean {
  const bodyOf = (object: unknown) => (isPlainObject(object) ? { ...object, metadata: undefined } : object);
  return sameJson(bodyOf(value), bodyOf(before));
}

/** Returns the errors in the CEL rules of a schema. `path` is the schema's field path. */
export function validateRules(schema: StructuralSchema, path: string): Cause[] {
  const causes = (schema["x-kubernetes-validations"] ?? []).flatMap((rule, index) => {
    const at = `${path}.x-kubernetes-validations[${index}]`;
    if (rule.rule.trim() === "") return [required(`${at}.rule`)];
    const { messageExpression = "" } = rule;
    return [
      ...validateExpression(rule.rule, rule, "bool", `${at}.rule`),
      ...(messageExpression === ""
        ? []
        : validateExpression(messageExpression, rule, "string", `${at}.messageExpression`)),
    ];
  });
  const { properties = {}, additionalProperties, items } = schema;
  for (const [name, member] of Object.entries(properties))
    causes.push(...validateRules(member, `${path}.properties[${name}]`));
  if (typeof additionalProperties === "object")
    causes.push(...validateRules(additionalProperties, `${path}.additionalProperties`));
  if (items !== undefined) causes.push(...validateRules(items, `${path}.items`));
  return causes;
}

function validateExpression(text: string, rule: ValidationRule, result: "bool" | "string", path: string): Cause[] {
  try {
    compileExpression(text, variablesOf(rule), result);
    return [];
  } catch (thrown) {
    return [invalid(path, text, messageOf(thrown))];
  }
}
