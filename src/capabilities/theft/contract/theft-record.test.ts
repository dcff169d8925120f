import { expect, it } from "vitest";
import type { Secret } from "#api/kinds/secret.ts";
import { secretHolding } from "./holding.ts";
import {
  type FleetSecrets,
  isExposureOpen,
  readTheftRecord,
  rootCaMap,
  theftRecord,
  toExposure,
} from "./theft-record.ts";

const holding = secretHolding("shop", "db", "a Secret");
const withSecret = (type: string, data?: Secret["data"]): FleetSecrets => ({
  secret: () => data && { apiVersion: "v1", kind: "Secret", metadata: { name: "db" }, type, data },
  rootCa: undefined,
  schedules: [],
});
const withCa = (pem: string): FleetSecrets => ({
  secret: () => undefined,
  rootCa: { apiVersion: "v1", kind: "ConfigMap", metadata: rootCaMap, data: { "ca.crt": pem } },
  schedules: [],
});

it.each([
  ["kubernetes.io/tls", { "tls.key": "old" }, { "tls.key": "new" }, false],
  ["kubernetes.io/service-account-token", { token: "old" }, undefined, false],
  ["kubernetes.io/service-account-token", { token: "old", "ca.crt": "old" }, { token: "old", "ca.crt": "new" }, true],
  ["Opaque", { password: "old" }, { renamed: "old" }, true],
  ["Opaque", { password: "old", token: "old" }, { password: "new", token: "old" }, true],
  ["Opaque", { password: "old", DB_HOST: "old" }, { password: "old", DB_HOST: "new" }, true],
  ["Opaque", { password: "old", username: "old", unset: "" }, { password: "new", username: "old", unset: "" }, false],
  ["Opaque", { username: "old" }, { username: "new" }, false],
])("judges a Secret of type %s that goes from %j to %j", (type, before, after, isStillOpen) => {
  const exposure = toExposure(holding, withSecret(type, before));
  expect(isExposureOpen(exposure, withSecret(type, before))).toBe(true);
  expect(isExposureOpen(exposure, withSecret(type, after))).toBe(isStillOpen);
});

it("keeps a voter's keys open until the CA is known to be replaced", () => {
  const keys = { id: "keys/fleet", what: "keys", advice: "Replace them.", caPem: "old\n" };
  const fleets = [withCa("old\n"), withCa("new\nold\n"), withSecret("Opaque"), withCa("new\n")];
  expect(fleets.map((fleet) => isExposureOpen(keys, fleet))).toEqual([true, false, true, false]);
});

it("reports a record that cannot be read", () => {
  const damaged = { ...theftRecord("van", [holding]), data: {} };
  expect(readTheftRecord(damaged).map((each) => [each.id, isExposureOpen(each, withCa(""))])).toEqual([
    ["unknown/record", true],
  ]);
});
