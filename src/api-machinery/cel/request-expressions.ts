/** Expressions about a request: the conditions of webhooks, and admission policies. */
import type { Variables } from "./environment.ts";
import { celValue, compileCached, type ResultType } from "./expression.ts";
import { type AskedRight, CelAuthorizer, type RightAnswer } from "./functions/rights.ts";
import type { Budget } from "./metered.ts";

const costMax = 1_000_000;

/** The budget that one policy or webhook has for one request: a fraction of a second on a small board. */
export function requestBudget(): Budget {
  return { left: costMax };
}

/** The variables that every expression about a request may use. */
export const requestVariables: Variables = { object: "dyn", oldObject: "dyn", request: "dyn", authorizer: "dyn" };
export const policyVariables: Variables = {
  ...requestVariables,
  namespaceObject: "dyn",
  params: "dyn",
  variables: "dyn",
};

export interface NamedExpression {
  readonly name: string;
  readonly expression: string;
}

export class RequestExpressions {
  readonly #variables: Variables;
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #authorizer = new CelAuthorizer();
  readonly #findRight: (right: AskedRight) => Promise<RightAnswer>;
  readonly #budget: Budget;

  /** `values` holds each variable's JSON value, or `null` if the request has none. */
  constructor(
    variables: Variables,
    values: Readonly<Record<string, unknown>>,
    findRight: (right: AskedRight) => Promise<RightAnswer>,
    composed: readonly NamedExpression[] = [],
    budget = requestBudget(),
  ) {
    this.#budget = budget;
    this.#variables = variables;
    this.#findRight = findRight;
    const converted = Object.entries(values).map(([name, value]) => [name, celValue(value ?? null)]);
    this.#values = {
      ...Object.fromEntries(converted),
      authorizer: this.#authorizer,
      variables: this.#defineLazyVariables(composed),
    };
  }

  /** Evaluates an expression, and repeats it after looking up any permissions that it checks. Rethrows its errors. */
  async evaluate(text: string, result: ResultType): Promise<unknown> {
    const expression = compileCached(text, this.#variables, result);
    for (;;) {
      let outcome: { readonly value: unknown } | { readonly error: unknown };
      try {
        outcome = { value: expression.evaluate(this.#values, this.#budget) };
      } catch (error) {
        outcome = { error };
      }
      if (await this.#authorizer.lookUpPending(this.#findRight)) continue;
      if ("error" in outcome) throw outcome.error;
      return outcome.value;
    }
  }

  /** Defines a policy's `variables`. Each is evaluated on first use, at the cost of the expression that uses it. */
  #defineLazyVariables(composed: readonly NamedExpression[]): object {
    const variables = {};
    for (const { name, expression } of composed) {
      Object.defineProperty(variables, name, {
        enumerable: true,
        configurable: true,
        get: () => {
          const value = compileCached(expression, this.#variables, "any").within(this.#values);
          Object.defineProperty(variables, name, { value, enumerable: true });
          return value;
        },
      });
    }
    return variables;
  }
}
