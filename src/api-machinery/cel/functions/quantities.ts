/** Kubernetes' quantities in expressions: `quantity("1Gi").isLessThan(quantity("2Gi"))`. */
import type { Environment } from "@marcbachmann/cel-js";
import { addQuantities, formatQuantity, parseQuantity, type Quantity } from "#api/meta/quantity.ts";

const sync = { async: false } as const;
const nanoPerUnit = 1_000_000_000n;

class CelQuantity {
  readonly amount: Quantity;

  constructor(amount: Quantity) {
    this.amount = amount;
  }

  valueOf(): bigint {
    return this.amount.nano;
  }

  toString(): string {
    return formatQuantity(this.amount);
  }
}

const name = "kubernetes.Quantity";

export function addQuantityFunctions(environment: Environment): void {
  const add = (signature: string, handler: (...values: never[]) => unknown) =>
    environment.registerFunction(signature.replaceAll(/\bQ\b/gu, name), handler, sync);
  const compare = (one: CelQuantity, other: CelQuantity) =>
    one.amount.nano < other.amount.nano ? -1n : one.amount.nano > other.amount.nano ? 1n : 0n;
  const isInteger = ({ amount: { nano } }: CelQuantity) => nano % nanoPerUnit === 0n;
  const plus = (one: CelQuantity, other: Quantity) => new CelQuantity(addQuantities(one.amount, other));
  const whole = (units: bigint): Quantity => ({ nano: units * nanoPerUnit, format: "decimal" });
  environment.registerType(name, CelQuantity);
  add("quantity(string): Q", (text: string) => {
    const amount = parseQuantity(text);
    if (amount === undefined)
      throw new Error("quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'");
    return new CelQuantity(amount);
  });
  add("isQuantity(string): bool", (text: string) => parseQuantity(text) !== undefined);
  add("Q.sign(): int", ({ amount: { nano } }: CelQuantity) => (nano < 0n ? -1n : nano > 0n ? 1n : 0n));
  add("Q.isInteger(): bool", isInteger);
  add("Q.asInteger(): int", (quantity: CelQuantity) => {
    if (!isInteger(quantity)) throw new Error("cannot convert value to integer");
    return quantity.amount.nano / nanoPerUnit;
  });
  add("Q.asApproximateFloat(): double", ({ amount: { nano } }: CelQuantity) => Number(nano) / Number(nanoPerUnit));
  add("Q.isLessThan(Q): bool", (one: CelQuantity, other: CelQuantity) => compare(one, other) < 0n);
  add("Q.isGreaterThan(Q): bool", (one: CelQuantity, other: CelQuantity) => compare(one, other) > 0n);
  add("Q.compareTo(Q): int", compare);
  add("Q.add(Q): Q", (one: CelQuantity, other: CelQuantity) => plus(one, other.amount));
  add("Q.add(int): Q", (one: CelQuantity, units: bigint) => plus(one, whole(units)));
  add("Q.sub(Q): Q", (one: CelQuantity, { amount }: CelQuantity) => plus(one, { ...amount, nano: -amount.nano }));
  add("Q.sub(int): Q", (one: CelQuantity, units: bigint) => plus(one, whole(-units)));
  environment.registerOperator(
    `${name} == ${name}`,
    (one: CelQuantity, other: CelQuantity) => compare(one, other) === 0n,
  );
}
