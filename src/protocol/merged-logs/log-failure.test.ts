import { expect, it } from "vitest";
import { findLogFailure, formatLogFailure } from "./log-failure.ts";

const find = (text: string) => findLogFailure(new TextEncoder().encode(text));

it.each([true, false])("finds the failure behind a log, as JSON: %s", (isJson) => {
  const failure = formatLogFailure("café is offline", isJson);
  expect(find(`é\n${failure}`)).toEqual({ start: 3, message: "café is offline" });
  expect(find(failure)?.start).toBe(0);
});

it("takes no line of a container for a failure", () => {
  expect(find('\n2027-01-01T00:00:00Z {"failure":"mine"}\n')).toBeUndefined();
  expect(find("\n")).toBeUndefined();
});
