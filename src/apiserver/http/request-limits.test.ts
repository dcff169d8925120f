import { expect, it } from "vitest";
import { createInFlightLimit, makeReleasable } from "./request-limits.ts";

it("lets in as many as have left, each of whom leaves once", () => {
  const bound = createInFlightLimit(2);
  const first = bound.enter();
  expect(bound.enter()).toBeDefined();
  expect(bound.enter()).toBeUndefined();
  first?.();
  first?.();
  expect(bound.enter()).toBeDefined();
  expect(bound.enter()).toBeUndefined();
});

it("lets another in where a request has given up its place, and only one", () => {
  const bound = createInFlightLimit(1);
  const place = makeReleasable(bound);
  const leave = place.enter();
  place.leave();
  expect(bound.enter()).toBeDefined();
  leave?.();
  expect(bound.enter()).toBeUndefined();
});
