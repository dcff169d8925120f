import { expect, it } from "vitest";
import { formatBoardNames } from "./board-names.ts";

it("names the first boards in their natural order", () => {
  expect(formatBoardNames(["pi-1", "pi-10", "pi-11", "pi-2"], 3)).toBe("pi-1, pi-2, pi-10 and 1 more");
});
