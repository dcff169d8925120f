import { expect, it } from "vitest";
import { z } from "zod";
import { defineBoardReport, defineJsonAnnotation } from "./json-annotation.ts";

const schema = z.object({ round: z.int() });
const order = defineJsonAnnotation("key", schema);
const report = defineBoardReport("key", schema);

it.each([
  [undefined, "absent", "absent"],
  ["", "unreadable", "absent"],
  ["{", "unreadable", "unreadable"],
  ["null", "unreadable", "unreadable"],
  ['{"round":"next"}', "unreadable", "unreadable"],
  ['{"round":1,"later":true}', "value", "value"],
])("the text %s is %s as an order, and %s as a board's report", (text, asOrder, asReport) => {
  const object = { metadata: { annotations: text === undefined ? {} : { key: text } } };
  expect([order.read(object).state, report.read(object).state]).toEqual([asOrder, asReport]);
});

it("reads what it has written", () => {
  const annotations = order.entry({ round: 2 });
  expect(annotations).toEqual({ key: '{"round":2}' });
  expect(order.read({ metadata: { annotations } }).value).toEqual({ round: 2 });
});
