import { expect, it } from "vitest";
import { standingSchema } from "./operations-exchange.ts";

it("the standing that a voter of a release up to 0.4.0 tells is understood", () => {
  const standing = { isMember: false, hasMembership: true };
  expect(standingSchema.parse(JSON.parse('{"isMember":false,"hasSeat":true}'))).toEqual(standing);
  expect(standingSchema.parse(standing)).toEqual(standing);
});
