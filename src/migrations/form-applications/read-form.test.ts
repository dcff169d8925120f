import { expect, it } from "vitest";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { readFormObjects } from "#test/support/form-objects.ts";
import { readForm } from "./read-form.ts";

it("is not shown in the form if that would lose something", () => {
  const live = readFormObjects("diary");
  const workload = live.at(-1);
  const variant = { ...live[0], metadata: { name: "diary-b2", labels: { "bramble.io/variant-of": "diary" } } };
  expect(readForm(workload, [...live, variant])).toContain("values for single boards");
  expect(
    readForm(
      workload,
      live.filter(({ kind }) => kind !== "Secret"),
    ),
  ).toContain("variables");
  workload.spec.template.spec.containers[0].livenessProbe = { exec: { command: ["true"] } };
  expect(readForm(workload, live)).toContain("settings that the form does not know");
});

it.each<[string, (workload: Loose, service: Loose) => unknown]>([
  ["a host port", ({ spec }) => (spec.template.spec.containers[0].ports[0].hostPort = 8080)],
  ["does not know", ({ spec }) => (spec.template.spec.containers[0].ports[0].name = "web")],
  ["further labels", ({ spec }) => (spec.template.metadata.labels = { ...spec.template.metadata.labels, role: "db" })],
  ["externalTrafficPolicy", (_, { spec }) => (spec.externalTrafficPolicy = "Local")],
  ["one on each board", (workload) => (workload.kind = "DaemonSet")],
])("is not shown in the form after a change by hand: %s", (reason, change) => {
  const live = readFormObjects("diary");
  change(
    live.at(-1),
    live.find(({ kind }) => kind === "Service"),
  );
  expect(readForm(live.at(-1), live)).toContain(reason);
});
