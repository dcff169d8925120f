/**
 * Limits the cost of evaluating a CEL expression, so that no expression can block the process. Each evaluation of a
 * node costs one unit, and more if its value is long and is read completely. Evaluation ends at the limit. The library
 * has no limit of its own. All its nodes share one prototype and set their `evaluate` function on first use, so a
 * setter on that prototype adds the counting.
 */
import { type ASTNode, parse } from "@marcbachmann/cel-js";

/** An expression was ended because it would cost too much. */
export class CostError extends Error {
  override readonly name = "CostError";
}

type Evaluate = (this: ASTNode, ...context: unknown[]) => unknown;

/** The remaining budget. One variable is enough, because only one evaluation runs at a time. */
let left = 0;

/** Counts `units` towards the limit. Throws `CostError` at the limit. */
export function chargeCost(units: number): void {
  left -= units;
  if (left < 0) throw new CostError("operation cancelled: actual cost limit exceeded");
}

/** The remaining cost that several expressions share. Negative once one of them has exceeded it. */
export interface Budget {
  left: number;
}

/** Runs `evaluate` and subtracts its cost from `budget`, even if it fails. Throws `CostError` at the limit. */
export function runWithBudget<T>(budget: Budget, evaluate: () => T): T {
  installCostCounter();
  left = budget.left;
  try {
    const value = evaluate();
    // Check the limit again: an operator such as `||` may have swallowed the `CostError`.
    chargeCost(0);
    return value;
  } catch (thrown) {
    chargeCost(0);
    throw thrown;
  } finally {
    budget.left = left;
  }
}

/** Operators and functions whose run time depends on the length of their operands. */
const comparing = new Set(["==", "!=", "in"]);
const joining = new Set(["+", "call", "rcall", "<", "<=", ">", ">="]);
/** The nodes that are operands of such operators and functions, and so cost more if their value is long. */
const compared = new WeakSet<object>();
const joined = new WeakSet<object>();

let isCounting = false;

function installCostCounter(): void {
  if (isCounting) return;
  isCounting = true;
  const prototype: object = Object.getPrototypeOf(parse("1").ast);
  const first: Evaluate = Reflect.get(prototype, "evaluate");
  Object.defineProperty(prototype, "evaluate", {
    get: () => first,
    set(this: ASTNode, evaluate: Evaluate) {
      for (const operand of operandsOf(this)) (comparing.has(this.op) ? compared : joined).add(operand);
      Object.defineProperty(this, "evaluate", {
        value: withCostCounting(evaluate),
        configurable: true,
        writable: true,
      });
    },
  });
}

function withCostCounting(evaluate: Evaluate): Evaluate {
  return function (...context) {
    chargeCost(1);
    const value = evaluate.apply(this, context);
    if (compared.has(this)) chargeCost(readingCost(value, left));
    else if (joined.has(this))
      chargeCost(typeof value === "string" || Array.isArray(value) ? value.length / readAtOnce : 0);
    return value;
  };
}

/** The nodes that an operator or a function takes its values from. */
function operandsOf({ op, args }: ASTNode): object[] {
  if (!comparing.has(op) && !joining.has(op)) return [];
  return [args].flat(3).filter((member) => typeof member === "object" && member !== null);
}

/** The number of characters or elements whose copying costs as much as evaluating one expression node. */
const readAtOnce = 10;

/** Returns the cost of reading the whole value. Stops counting above `max`. */
function readingCost(value: unknown, max: number): number {
  if (typeof value === "string") return value.length / readAtOnce;
  if (typeof value !== "object" || value === null) return 0;
  let size = 1;
  for (const member of value instanceof Map ? value.values() : Object.values(value)) {
    size += 1 + readingCost(member, max - size);
    if (size > max) break;
  }
  return size;
}

/** Charges the cost of reading the whole value. */
export function chargeForReading(value: unknown): void {
  chargeCost(readingCost(value, left));
}
