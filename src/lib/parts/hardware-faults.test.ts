import { expect, it } from "vitest";
import { hardwareFaults } from "./hardware-faults.ts";

it.each([
  [80, false, ["Hot"]],
  [77, false, []],
  [77, true, ["Hot"]],
  [74, true, []],
])("a fault lasts while its value trembles: %i °C, hot before: %s", (temperatureCelsius, wasHot, reasons) => {
  expect(hardwareFaults({ temperatureCelsius }, () => wasHot).map(({ reason }) => reason)).toEqual(reasons);
});
