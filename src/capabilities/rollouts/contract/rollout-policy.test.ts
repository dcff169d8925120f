import { expect, it } from "vitest";
import { causesText } from "#api/validation/cause.ts";
import { rolloutPolicyResource as resource } from "./rollout-policy.ts";

const policy = (spec: object) =>
  resource.schema.parse({ apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "careful" }, spec });
const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } } };

it.each<[object, string]>([
  [{ hours: { switch: ["03:00-03:00"] } }, "is empty"],
  [{ hours: { fetch: ["nightly"] } }, "must name days"],
  [{ hours: { switch: [""] } }, "such as 02:00-05:00"],
  [{ hours: { switch: ["22:00-25:00"] } }, "from 00:00 to 24:00"],
  [{ hours: { switch: ["Mon,".repeat(100_000)] } }, "such as 02:00-05:00"],
  [{ hours: { timeZone: "Berlin" } }, "such as Europe/Berlin"],
  [{ stages: [canary, canary] }, "Duplicate value"],
  [{ stages: [{ name: "all" }, canary] }, "the stage all before it takes all"],
  [{ stages: [{ name: "none", count: "0%" }] }, "must be greater than 0"],
  [{ stages: [{ name: "some", count: "3" }] }, "percent"],
  [{ stages: Array(51).fill(canary) }, "at most 50"],
  [{ maxUnavailable: "0%" }, "must be greater than 0"],
  [{ deadlineSeconds: 0 }, "must be greater than 0"],
])("refuses a policy, and says why (%#)", (spec, words) => {
  expect(causesText(resource.validate(policy(spec)))).toContain(words);
});

it("warns of stages that may leave boards out", () => {
  expect(resource.validate(policy({ stages: [canary] }))).toEqual([]);
  expect(resource.warnings?.(policy({ stages: [canary] }))).toEqual([expect.stringContaining("add a last stage")]);
  expect(resource.warnings?.(policy({ stages: [canary, { name: "rest" }] }))).toEqual([]);
});
