import { expect, it } from "vitest";
import { describeDiskPressure } from "./disk-pressure.ts";

/** `.` or `!` for each look, as the free share of the disk goes through `percents`. */
function looks(percents: readonly number[], disk: "images" | "data"): string {
  let isPressed = false;
  return percents
    .map((freeBytes) => {
      const room = { sizeBytes: 100, freeBytes };
      const roomy = { sizeBytes: 100, freeBytes: 90 };
      const reason = describeDiskPressure(
        disk === "images" ? { images: room, data: roomy } : { images: roomy, data: room },
        isPressed,
      );
      isPressed = reason !== undefined;
      return isPressed ? "!" : ".";
    })
    .join("");
}

it("is there below a kubelet's marks, and goes only when there is room to spare", () => {
  expect(looks([16, 15, 14, 15, 19, 20, 15], "images")).toBe("..!!!..");
  expect(looks([11, 10, 9, 10, 14, 15, 10], "data")).toBe("..!!!..");
});

it("says which disk, in words that stay the same from minute to minute", () => {
  const full = (freeBytes: number) => ({ sizeBytes: 100, freeBytes });
  const reason = describeDiskPressure({ images: full(5), data: undefined }, false);
  expect(reason).toMatch(/engine's images/);
  expect(describeDiskPressure({ images: full(4), data: undefined }, true)).toBe(reason);
  expect(describeDiskPressure({ images: full(90), data: full(5) }, false)).toMatch(/board's data/);
});
