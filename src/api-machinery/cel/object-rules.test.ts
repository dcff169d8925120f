import { describe, expect, it } from "vitest";
import type { StructuralSchema } from "#api/custom/structural-schema.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { checkRules } from "./object-rules.ts";

type Rule = NonNullable<StructuralSchema["x-kubernetes-validations"]>[number];

const box = (own: object, metadata: object = {}): ApiObject => ({
  apiVersion: "example.com/v1",
  kind: "Box",
  metadata: { name: "b", ...metadata },
  ...own,
});
const kind = (properties: Record<string, StructuralSchema>, rules: Rule[] = []): StructuralSchema => ({
  type: "object",
  properties,
  "x-kubernetes-validations": rules,
});
const integer: StructuralSchema = { type: "integer" };

describe("the rules of a kind", () => {
  it("leave an object's metadata free, whatever the object broke before", () => {
    const schema = kind({ size: integer }, [{ rule: "self.size < 5" }]);
    const before = box({ size: 7 }, { finalizers: ["example.com/a"] });
    expect(checkRules(schema, box({ size: 7 }), before)).toMatchObject({ causes: [], warnings: [/size < 5/u] });
    expect(checkRules(schema, box({ size: 8 }), before).causes).toHaveLength(1);
  });

  it("refuse nothing where a rule is no expression: it was stored before rules were checked", () => {
    const schema = kind({ size: integer }, [{ rule: "self.size.unheardOf()" }, { rule: "self.size < 5" }]);
    const { causes, warnings } = checkRules(schema, box({ size: 7 }), undefined);
    expect(causes).toHaveLength(1);
    expect(warnings).toEqual([
      expect.stringMatching(/^the rule self.size.unheardOf\(\) .* is not checked: compilation failed: /u),
    ]);
  });

  it("compare the elements of long lists by their keys", () => {
    const items: StructuralSchema = {
      type: "object",
      properties: { name: { type: "string" }, size: integer },
      "x-kubernetes-validations": [{ rule: "self.size >= oldSelf.size" }],
    };
    const list = { type: "array", items, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"] };
    const schema = kind({ list: list as StructuralSchema });
    let reads = 0;
    const nameOf = (at: number) => {
      reads += 1;
      return `n${at}`;
    };
    const named = (size: number) =>
      Array.from({ length: 1_000 }, (_, at) => ({
        size,
        get name() {
          return nameOf(at);
        },
      }));
    expect(checkRules(schema, box({ list: named(2).reverse() }), box({ list: named(1) })).causes).toEqual([]);
    expect(reads).toBeLessThan(20_000);
    expect(checkRules(schema, box({ list: [{ name: "n1", size: 0 }] }), box({ list: named(1) })).causes).toHaveLength(
      1,
    );
  });

  it("share one limit, also where they fail, and then refuse the object", () => {
    const rule = "self.all(a, self.all(b, true)) && self[0].missing == 1";
    const lists: StructuralSchema = {
      type: "array",
      items: { type: "array", items: integer, "x-kubernetes-validations": [{ rule }] },
    };
    const numbers = Array.from({ length: 200 }, (_, at) => at);
    const object = box({ lists: Array.from({ length: 100 }, () => numbers) });
    const { causes, warnings } = checkRules(kind({ lists }), object, undefined);
    expect(causes.length).toBeLessThan(50);
    expect(causes.at(-1)).toMatchObject({ message: expect.stringContaining("cost limit exceeded") });
    expect(warnings).toEqual([]);
  });
});
