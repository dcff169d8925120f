import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  describeOtherAddress,
  formatTokens,
  type IdentityTokens,
  judgeIdentityTokens,
  noTokens,
  type TokenVerdict,
} from "./identity-token.ts";

/** The Node, which each write gives a new revision. */
class SharedNode {
  text = "";
  revision = 7;

  write(text: string): void {
    if (text !== this.text) this.revision += 1;
    this.text = text;
  }
}

class Boot {
  tokens: IdentityTokens = noTokens;
  readonly findings = new Set<TokenVerdict["finding"]>();
  readonly #id: string;
  #isDue = false;

  constructor(id: string) {
    this.#id = id;
  }

  get isRefused(): boolean {
    return this.findings.has("refused");
  }

  read({ text, revision }: SharedNode): void {
    if (this.isRefused) return;
    const { tokens, finding } = judgeIdentityTokens(this.tokens, { text, resourceVersion: `${revision}` }, this.#id);
    this.#isDue ||= finding !== "none" || tokens !== this.tokens;
    this.tokens = tokens;
    this.findings.add(finding);
  }

  write(node: SharedNode): void {
    if (this.#isDue && !this.isRefused) node.write(formatTokens(this.tokens));
    this.#isDue = false;
  }

  sync(node: SharedNode): this {
    this.read(node);
    this.write(node);
    this.read(node);
    return this;
  }
}

it("a board that reboots or moves, however often, is never taken for a copy", () => {
  const node = new SharedNode();
  const boots = ["c", "a", "b"].map((id) => new Boot(id).sync(node).sync(node));
  expect(boots.map(({ findings }) => [...findings])).toEqual([["none"], ["none"], ["none"]]);
});

it("a restart of bramble keeps the claim, and writes nothing", () => {
  const node = new SharedNode();
  new Boot("a").sync(node);
  const { revision } = node;
  new Boot("a").sync(node);
  expect(node.revision).toBe(revision);
});

it("a claim from before a restore is no copy's, although its revision is later", () => {
  const node = Object.assign(new SharedNode(), { text: "9000/old" });
  const boot = new Boot("new");
  boot.read(node);
  boot.read(node);
  expect(boot.findings).not.toContain("copyFound");
});

it("the first board refuses its copy, which may later take its place", () => {
  const node = new SharedNode();
  const first = new Boot("z").sync(node);
  const copy = new Boot("a").sync(node);
  first.sync(node);
  copy.sync(node);
  expect([first.findings.has("copyFound"), first.isRefused, copy.isRefused]).toEqual([true, false, true]);
  expect(new Boot("a").sync(node).sync(node).isRefused).toBe(false);
});

it("of boards that start in any order, exactly one remains", async () => {
  const step = fc.tuple(fc.nat(2), fc.constantFrom("read" as const, "write" as const));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const node = new SharedNode();
      const boots = ["a", "b", "c"].map((id) => new Boot(id));
      for (const [index, action] of steps) boots[index]?.[action](node);
      for (let round = 0; round < 4; round += 1)
        for (const boot of boots) {
          boot.sync(node);
          for (const other of boots) other.read(node);
        }
      expect(boots.filter(({ isRefused }) => !isRefused)).toHaveLength(1);
    }),
    { numRuns: 1_000 },
  );
});

it.each([
  ["10.0.0.7:51820", "10.0.0.7"],
  ["10.0.0.2:51820", "an unknown address"],
  [undefined, "an unknown address"],
])("a copy that announces %s to the board at 10.0.0.2 is at %s", (endpoint, told) => {
  expect(describeOtherAddress(endpoint, "10.0.0.2")).toBe(told);
});
