import { expect, it } from "vitest";
import type { UplinkRecord } from "#protocol/telemetry/node-telemetry.ts";
import { addToMonthlyUse, noBytes, noPayload, noWireBytes, splitBytesByPurpose, totalBytes } from "./plan.ts";

const payload = { registry: 500, otherSite: 100, upload: 40, telemetry: 10, streams: 70 };
const wire = { own: 1_000, mesh: 150, control: 300, readings: 20, forwarded: 2_000 };

it("each byte on the wire has one purpose", () => {
  const bytes = splitBytesByPurpose(wire, payload, false);
  expect(bytes).toEqual({ images: 640, fleet: 220, telemetry: 10, logs: 30, readings: 20, pods: 2_050, other: 30 });
  expect(totalBytes(bytes)).toBe(wire.own + wire.forwarded);
});

it.each([
  ["its API port", 9_300, { fleet: 300, other: 200 }],
  ["a proxy", 20, { fleet: 20, other: 480 }],
])("an image that a voter relays through %s is counted once", (_, control, rest) => {
  const bytes = splitBytesByPurpose({ ...noWireBytes, own: 9_500, control }, { ...noPayload, otherSite: 9_000 }, false);
  expect(bytes).toEqual({ ...noBytes, images: 9_000, ...rest });
});

it("what stays on the LAN is not counted, and a voter's own link stays in the voter", () => {
  expect(splitBytesByPurpose(noWireBytes, { ...payload, registry: 0, otherSite: 0 }, false)).toEqual(noBytes);
  expect(splitBytesByPurpose(wire, payload, true)).toMatchObject({ fleet: 260, telemetry: 0, logs: 0 });
});

it.each([
  ["2026-12", "2026-12-31T23:59:59Z", "2026-12", 3],
  ["2026-12", "2027-01-01T00:00:00Z", "2027-01", 1],
  ["2026-12", "1970-01-01T00:00:09Z", "2026-12", 3],
  ["1970-01", "2026-12-01T00:00:00Z", "2026-12", 3],
])("the count of %s at %s is that of %s", (month, now, next, images) => {
  const use = addToMonthlyUse({ month, bytes: { ...noBytes, images: 2 } }, { ...noBytes, images: 1 }, Date.parse(now));
  expect(use).toMatchObject({ month: next, bytes: { ...noBytes, images } });
});

it.each([
  ["a new month", ["2026-12", "2027-01"], { "2026-12": 1, "2027-01": 1 }],
  ["a clock that goes back", ["2026-12", "2027-01", "2026-12", "2027-01"], { "2026-12": 2, "2027-01": 2 }],
  ["a wrong year", ["2026-12", "2027-01", "2031-05", "2027-01"], { "2026-12": 1, "2027-01": 2, "2031-05": 1 }],
  ["an unset clock", ["1970-01", "2027-01", "1970-01"], { "2027-01": 3 }],
  [
    "many months",
    ["2027-01", "2027-02", "2027-03", "2027-04", "2027-05"],
    { "2027-02": 1, "2027-03": 1, "2027-04": 1, "2027-05": 1 },
  ],
])("the last months keep their counts through %s", (_, months, counts) => {
  const { otherMonths = [], ...current } = months.reduce<UplinkRecord>(
    (record, month) => addToMonthlyUse(record, { ...noBytes, images: 1 }, Date.parse(`${month}-15`)),
    { month: "", bytes: noBytes },
  );
  expect(Object.fromEntries([current, ...otherMonths].map(({ month, bytes }) => [month, bytes.images]))).toEqual(
    counts,
  );
});
