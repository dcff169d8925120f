import { expect, it } from "vitest";
import { created, kindUnderTest } from "#test/support/api/kind-under-test.ts";
import { appliedVersions } from "./04-applied-versions.ts";

const sources = kindUnderTest("bramble.io/v1", "ManifestSource");
const entry = (apiVersion: string, kind: string) => ({
  apiVersion,
  kind,
  namespace: "default",
  name: "a",
  file: "a.yaml",
});
const source = (status: object) => ({
  ...created(sources, {
    metadata: { name: "shop", namespace: "default" },
    spec: { folder: "/srv/shop", serviceAccountName: "shop" },
  }),
  status,
});
const served = [
  entry("extensions/v1beta1", "Ingress"),
  entry("admissionregistration.k8s.io/v1beta1", "MutatingAdmissionPolicy"),
  entry("example.com/v1beta1", "CronJob"),
];

it("names each object of a removed version in the successor", () => {
  const removed = [entry("batch/v1beta1", "CronJob"), entry("autoscaling/v2beta1", "HorizontalPodAutoscaler")];
  const today = [entry("batch/v1", "CronJob"), entry("autoscaling/v2", "HorizontalPodAutoscaler")];
  const migrated = appliedVersions.migrateObject(source({ revision: "1", objects: [...removed, ...served] }));
  expect(migrated).toEqual(source({ revision: "1", objects: [...today, ...served] }));
  expect(appliedVersions.migrateObject(migrated)).toBe(migrated);
});

it("leaves a source alone that has applied nothing", () => {
  const fresh = source({});
  expect(appliedVersions.migrateObject(fresh)).toBe(fresh);
});
