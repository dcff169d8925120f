/** Expressions in the Common Expression Language (CEL), as Kubernetes' manifests contain them. */

import { type ASTNode, type Environment, Optional, type ParsedExpression } from "@marcbachmann/cel-js";
import { messageOf } from "#lib/errors.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { tooDeepMessage } from "#lib/nesting.ts";
import { environmentWith, type Variables } from "./environment.ts";
import { typedObjectName } from "./functions/patches.ts";
import { type Budget, CostError, runWithBudget } from "./metered.ts";
import { rewriteTypedLiterals } from "./typed-literals.ts";

/** An expression that cannot be evaluated: its syntax, a name or a type is wrong. */
export class CompileError extends Error {
  override readonly name = "CompileError";
}

export interface Expression {
  /** Takes JSON values or results of `celValue`. Throws `CostError`, or an error that describes the failure. */
  evaluate(values: Readonly<Record<string, unknown>>, budget: Budget): unknown;
  /** Evaluates inside another running expression, and charges the cost to that expression. */
  within(values: Readonly<Record<string, unknown>>): unknown;
}

/** The type that an expression must return. `object` is an `Object{…}`, `patch` a list of `JSONPatch{…}`. */
export type ResultType = "bool" | "string" | "any" | "object" | "patch";

/** The CEL types that each result type accepts; `dyn` fits all. */
const resultTypes: Readonly<Record<ResultType, RegExp>> = {
  any: /^/u,
  bool: /^(?:bool|dyn)$/u,
  string: /^(?:string|dyn)$/u,
  object: new RegExp(`^(?:${typedObjectName}|dyn)$`, "u"),
  patch: /^(?:list.*|dyn)$/u,
};
const resultNames: Readonly<Partial<Record<ResultType, string>>> = { object: "Object", patch: "list(JSONPatch)" };

/** The same limit as in Kubernetes. */
const lengthMax = 100_000;

/** Parses and type-checks a CEL expression. Throws `CompileError`. */
export function compileExpression(text: string, variables: Variables, result: ResultType): Expression {
  if (text.length > lengthMax) throw new CompileError(`must be no more than ${lengthMax} characters`);
  let parsed: ParsedExpression;
  try {
    parsed = parseExpression(environmentWith(variables), rewriteTypedLiterals(text));
  } catch (thrown) {
    const why = firstLine(thrown).replace(/^Exceeded maxDepth \((\d+)\)/u, (_, max) => tooDeepMessage(Number(max)));
    throw new CompileError(`compilation failed: ${why}`);
  }
  findNode(parsed.ast, useLinearMatching);
  const { valid, type, error } = parsed.check();
  if (!valid) throw new CompileError(`compilation failed: ${firstLine(error)}`);
  if (!resultTypes[result].test(type ?? ""))
    throw new CompileError(`must evaluate to ${resultNames[result] ?? result}`);
  return {
    within: (values) => parsed(values),
    evaluate(values, budget) {
      try {
        return runWithBudget(budget, () => parsed(values));
      } catch (thrown) {
        if (thrown instanceof CostError) throw thrown;
        throw new Error(firstLine(thrown), { cause: thrown });
      }
    },
  };
}

const expressionOf = memoizeByText((_key, compile: () => Expression) => compile(), { keptMax: 1000 });

/** Like `compileExpression`, but caches the result. Throws `CompileError`. */
export function compileCached(text: string, variables: Variables, result: ResultType): Expression {
  const key = `${Object.keys(variables).join()} ${result} ${text}`;
  return expressionOf(key, () => compileExpression(text, variables, result));
}

/** Returns the compile error of an expression, or undefined if it compiles. */
export function expressionFault(text: string, variables: Variables, result: ResultType): string | undefined {
  try {
    compileCached(text, variables, result);
    return undefined;
  } catch (thrown) {
    return messageOf(thrown);
  }
}

/** The maximum number of `has` calls that are rewritten in one expression. */
const rewritesMax = 100;

/**
 * Parses an expression. The library's `has` accepts only fields of variables, so `has(self.items[0].name)` is rewritten
 * to the equivalent `(self.items[0]).?name.hasValue()`.
 */
function parseExpression(environment: Environment, text: string): ParsedExpression {
  let current = text;
  for (let rewrites = 0; ; rewrites += 1) {
    const parsed = environment.parse(current);
    const call = rewrites < rewritesMax ? findNode(parsed.ast, isUnsupportedHasCall) : undefined;
    if (call === undefined) return parsed;
    const [, operand = "", field = ""] =
      /^has\s*\((.*)\.\s*(\w+)\s*\)$/su.exec(current.slice(call.start, call.end)) ?? [];
    if (field === "") return parsed;
    current = `${current.slice(0, call.start)}((${operand}).?${field}.hasValue())${current.slice(call.end)}`;
  }
}

function isUnsupportedHasCall({ op, args }: ASTNode): boolean {
  if (op !== "call" || !Array.isArray(args) || args[0] !== "has") return false;
  let operand: unknown = args[1]?.[0];
  if (!isNode(operand) || operand.op !== ".") return false;
  while (isNode(operand) && (operand.op === "." || operand.op === ".?") && Array.isArray(operand.args))
    operand = operand.args[0];
  return isNode(operand) && operand.op !== "id";
}

function isNode(value: unknown): value is ASTNode {
  return typeof value === "object" && value !== null && "op" in value && "args" in value;
}

/** The first node that `matches`, in or below `node`. */
function findNode(node: unknown, matches: (node: ASTNode) => boolean): ASTNode | undefined {
  if (Array.isArray(node)) {
    for (const member of node) {
      const found = findNode(member, matches);
      if (found !== undefined) return found;
    }
    return undefined;
  }
  if (!isNode(node)) return undefined;
  return matches(node) ? node : findNode(node.args, matches);
}

/** Returns the first line of the error; the library's further lines only show the position. */
function firstLine(thrown: unknown): string {
  return messageOf(thrown).split("\n", 1)[0] ?? "";
}

/** Redirects `matches` to RE2, because the library's own version can run for an unlimited time. */
function useLinearMatching({ op, args }: ASTNode): false {
  if ((op === "rcall" || op === "call") && Array.isArray(args) && args[0] === "matches") args[0] = "matchesPattern";
  return false;
}

/** Wraps a value that may be missing, such as `oldSelf`, in a CEL optional. */
export function optionalValue(value: unknown): unknown {
  return value === undefined ? Optional.none() : Optional.of(value);
}

/** Converts a JSON value for CEL: integers become bigints, and undefined members are dropped. */
export function celValue(value: unknown): unknown {
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : value;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(celValue);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [name, celValue(member)]));
}
