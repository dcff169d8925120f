import { describe, expect, it } from "vitest";
import { publishedSchema } from "./published-schema.ts";
import type { StructuralSchema } from "./structural-schema.ts";

const kept = { "x-kubernetes-preserve-unknown-fields": true } as const;

/** A client that validates takes each field that it is not told of for a mistake. */
describe("what clients validate custom objects by", () => {
  it("names no fields where unknown ones are kept, at the top or within", () => {
    const properties = { name: { type: "string" } } as const;
    expect(publishedSchema("Dog", { type: "object", ...kept, properties })).toEqual({ type: "object" });
    const inner = { type: "object", description: "Anything.", ...kept, properties } as const;
    const schema = { type: "object", properties: { spec: inner, list: { type: "array", items: inner } } } as const;
    const open = { description: "Anything.", ...kept };
    expect(publishedSchema("Dog", schema)).toMatchObject({
      properties: { spec: open, list: { type: "array", items: open } },
    });
    expect(JSON.stringify(publishedSchema("Dog", schema))).not.toContain('"name"');
  });

  it("gives values of several types none, and keeps what else is known of them", () => {
    const either = { "x-kubernetes-int-or-string": true } as const;
    const share: StructuralSchema = { ...either, anyOf: [{ type: "integer" }, { type: "string" }] };
    const size: StructuralSchema = { type: "string", nullable: true, enum: ["S", "L"], description: "A size." };
    const schema: StructuralSchema = { type: "object", required: ["share", "size"], properties: { share, size } };
    expect(publishedSchema("Dog", schema)).toMatchObject({
      required: ["share"],
      properties: { share: either, size: { enum: ["S", "L"], description: "A size." } },
    });
    expect(JSON.stringify(publishedSchema("Dog", schema))).not.toMatch(/nullable|anyOf/u);
  });

  it("shows what every object within an object has", () => {
    const template = { type: "object", "x-kubernetes-embedded-resource": true } as const;
    expect(publishedSchema("Dog", { type: "object", properties: { template } })).toMatchObject({
      properties: {
        template: {
          required: ["kind", "apiVersion"],
          properties: { metadata: { $ref: expect.stringMatching(/ObjectMeta$/u) } },
        },
      },
    });
  });

  it("describes what every object has in Kubernetes' words", () => {
    expect(publishedSchema("Dog", { type: "object" })).toMatchObject({
      properties: {
        apiVersion: {
          type: "string",
          description: expect.stringMatching(/^APIVersion defines the versioned schema of/),
        },
        kind: { type: "string", description: expect.stringMatching(/^Kind is a string value representing the REST/) },
        metadata: {
          description: expect.stringMatching(/^Standard object's metadata\. More info: https:/),
          $ref: "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta",
        },
      },
    });
  });
});
