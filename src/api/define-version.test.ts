import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { sameJson } from "#lib/same-json.ts";
import { objectOf } from "#test/support/api/arbitrary-object.ts";
import { unwrap } from "./meta/schema-walk.ts";
import { apiVersionOfResource } from "./resource.ts";

const { resources } = builtInKinds;

const versions = resources.flatMap((resource) =>
  resource.conversion === undefined ? [] : [{ resource, ...resource.conversion }],
);

describe.each(
  versions.map(
    (version) => [`${version.resource.kind} in ${apiVersionOfResource(version.resource)}`, version] as const,
  ),
)("%s", (_name, { resource, stored, toStored, fromStored }) => {
  // Most versions of older books differ from today's in their names alone.
  const numRuns = resource.isHidden ? 20 : 100;

  // Older CustomResourceDefinitions need no complete schema. Today's without one are never stored, so they are completed here.
  const isCompleted = resource.kind === "CustomResourceDefinition";
  const storedObject = objectOf(stored.schema).map((object) => (isCompleted ? toStored(fromStored(object)) : object));

  it("is stored without loss", async () => {
    await fc.assert(
      fc.property(objectOf(resource.schema), (object) => {
        const kept = toStored(object);
        expect(kept).toMatchObject({ apiVersion: apiVersionOfResource(stored), kind: stored.kind });
        expect(stored.schema.safeParse(kept).error).toBeUndefined();
        expect(sameJson(fromStored(kept), object)).toBe(true);
      }),
      { numRuns },
    );
  });

  it("shows what was stored without loss", async () => {
    await fc.assert(
      fc.property(storedObject, (object) => {
        const shown = fromStored(object);
        expect(shown).toMatchObject({ apiVersion: apiVersionOfResource(resource), kind: resource.kind });
        expect(resource.schema.safeParse(shown).error).toBeUndefined();
        expect(sameJson(toStored(shown), object)).toBe(true);
      }),
      { numRuns },
    );
  });

  it("is another definition than the stored version", () => {
    expect(unwrap(resource.schema).meta.definition).not.toBe(unwrap(stored.schema).meta.definition);
  });
});
