import { expect, it } from "vitest";
import { z } from "zod";
import { compareFields } from "./compare.ts";
import { pathsAlong, pathsOf } from "./field-set.ts";
import { fieldTypeOf } from "./field-type.ts";
import { fieldsOf } from "./fields-of.ts";

it("counts a value that an applied object replaces, but no field that was not applied", () => {
  const type = fieldTypeOf(z.object({ config: z.unknown(), mutated: z.string() }));
  const applied = { config: { mode: "fast" } };
  const { changed } = compareFields({ config: "plain", mutated: "a" }, { ...applied, mutated: "b" }, type);
  expect([...pathsOf(pathsAlong(changed, fieldsOf(applied, type)))]).toEqual([["f:config"]]);
});
