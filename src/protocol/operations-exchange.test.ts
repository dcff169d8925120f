import { expect, it } from "vitest";
import { standingAnswer, standingSchema } from "./operations-exchange.ts";

it("a voter's standing is understood by releases up to 0.4.0, and theirs is understood", () => {
  const standing = { isMember: false, hasMembership: true };
  expect(JSON.stringify(standingAnswer(standing))).toContain('"hasSeat":true');
  expect(standingSchema.parse(JSON.parse('{"isMember":false,"hasSeat":true}'))).toEqual(standing);
  expect(standingSchema.parse(standing)).toEqual(standing);
});
