/**
 * The CEL variable `authorizer`: `authorizer.group("").resource("pods").check("delete").allowed()`. Evaluation is
 * synchronous, so an unknown permission is recorded, looked up afterwards, and the expression runs again.
 */
import type { Environment } from "@marcbachmann/cel-js";

/** A permission of the requester that an expression checks. */
export interface AskedRight {
  readonly verb: string;
  /** The non-resource URL; undefined when a resource is checked. */
  readonly path?: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
}

export interface RightAnswer {
  readonly allowed: boolean;
  readonly reason: string;
}

export class CelAuthorizer {
  readonly #known = new Map<string, RightAnswer>();
  readonly #asked = new Map<string, AskedRight>();

  decide(right: AskedRight): CelDecision {
    const key = JSON.stringify(right);
    const answer = this.#known.get(key);
    if (answer !== undefined) return new CelDecision(answer);
    this.#asked.set(key, right);
    throw new Error("the right is not known yet");
  }

  /** Looks up the permissions that the last evaluation needed. Returns false if there were none. */
  async lookUpPending(find: (right: AskedRight) => Promise<RightAnswer>): Promise<boolean> {
    const asked = [...this.#asked];
    this.#asked.clear();
    for (const [key, right] of asked) this.#known.set(key, await find(right));
    return asked.length > 0;
  }
}

class CelCheck {
  readonly authorizer: CelAuthorizer;
  readonly right: AskedRight;

  constructor(authorizer: CelAuthorizer, right: AskedRight) {
    this.authorizer = authorizer;
    this.right = right;
  }

  with(more: Partial<AskedRight>): CelCheck {
    return new CelCheck(this.authorizer, { ...this.right, ...more });
  }
}

class CelDecision {
  readonly answer: RightAnswer;

  constructor(answer: RightAnswer) {
    this.answer = answer;
  }
}

const sync = { async: false } as const;
const nothing: AskedRight = { verb: "", group: "", resource: "", subresource: "", namespace: "", name: "" };

export function addRightsFunctions(environment: Environment): void {
  const types = { Authorizer: CelAuthorizer, Check: CelCheck, Decision: CelDecision };
  for (const [name, type] of Object.entries(types)) environment.registerType(`kubernetes.authorization.${name}`, type);
  const add = (signature: string, handler: (...values: never[]) => unknown) =>
    environment.registerFunction(
      signature.replaceAll(/\b(Authorizer|Check|Decision)\b/gu, "kubernetes.authorization.$1"),
      handler,
      sync,
    );
  add("Authorizer.group(string): Check", (of: CelAuthorizer, group: string) => new CelCheck(of, { ...nothing, group }));
  add("Authorizer.path(string): Check", (of: CelAuthorizer, path: string) => new CelCheck(of, { ...nothing, path }));
  for (const field of ["resource", "subresource", "namespace", "name"])
    add(`Check.${field}(string): Check`, (check: CelCheck, value: string) => check.with({ [field]: value }));
  add("Check.check(string): Decision", (check: CelCheck, verb: string) =>
    check.authorizer.decide({ ...check.right, verb }),
  );
  add("Decision.allowed(): bool", ({ answer }: CelDecision) => answer.allowed);
  add("Decision.reason(): string", ({ answer }: CelDecision) => answer.reason);
  add("Decision.errored(): bool", () => false);
  add("Decision.error(): string", () => "");
}
