import { expect, it } from "vitest";
import { convertProject } from "#capabilities/compose/contract/convert/convert-project.ts";
import { adaptProjectToNamespace } from "#capabilities/compose/contract/convert/fit-project.ts";
import { describeUnkeptData } from "#capabilities/compose/contract/unkept-data.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { loaded } from "#test/support/capabilities/compose/contract/converted.ts";
import { readEarlierFormObjects } from "#test/support/capabilities/deploy/earlier-form-objects.ts";
import { readEarlierApplication } from "./read-earlier-application.ts";
import { writeCompose } from "./write-compose.ts";

function adapt(files: Readonly<Record<string, string>>, live: ReturnType<typeof readEarlierFormObjects>) {
  const project = convertProject(loaded(files), { namespace: "default" });
  return adaptProjectToNamespace(project, {
    live,
    earlier: [],
    isForced: false,
    force: undefined,
    isFile: () => false,
  });
}

it.each(["diary", "plain", "meter", "finder"])("keeps the Service, the claim and the boards of %s", (name) => {
  const live = readEarlierFormObjects(name);
  const workload = live.at(-1);
  const form = readEarlierApplication(workload, live);
  if (typeof form === "string") throw new Error(form);
  const { compose, secrets } = writeCompose(form);
  const { objects, notes } = adapt({ "compose.yaml": compose, "secrets.env": secrets }, live);
  const find = (kind: string) =>
    objects.find(({ object }) => object.kind === kind && object.metadata.name === name)?.object;
  for (const { kind, spec } of live.filter(({ kind }) => kind === "Service" || kind === "PersistentVolumeClaim"))
    expect(find(kind)).toMatchObject({ metadata: { name }, spec });
  const { containers, volumes = [], ...pod } = workload.spec.template.spec;
  // Variables and commands move to a Secret.
  const [{ envFrom: _, env: _e, args: _a, command: _c, volumeMounts: _m, resources: _r, ...container }] = containers;
  expect(find(workload.kind)?.["spec"]).toMatchObject({
    selector: workload.spec.selector,
    template: {
      metadata: workload.spec.template.metadata,
      spec: { ...pod, containers: [container], ...(volumes[0] && { volumes: [{ ...volumes[0], name }] }) },
    },
  });
  expect(notes).toEqual([]);
});

it("is not replaced by another project with a service of its name", () => {
  const files = { "compose.yaml": "services: {plain: {image: other}}" };
  expect(() => adapt(files, readEarlierFormObjects("plain"))).toThrow("does not come from a Compose file");
});

it("is not shown in the form if that would lose something", () => {
  const live = readEarlierFormObjects("diary");
  const workload = live.at(-1);
  const variant = { ...live[0], metadata: { name: "diary-b2", labels: { "bramble.io/variant-of": "diary" } } };
  expect(readEarlierApplication(workload, [...live, variant])).toContain("values for single boards");
  expect(
    readEarlierApplication(
      workload,
      live.filter(({ kind }) => kind !== "Secret"),
    ),
  ).toContain("variables");
  workload.spec.template.spec.containers[0].livenessProbe = { exec: { command: ["true"] } };
  expect(readEarlierApplication(workload, live)).toContain("settings that the form does not know");
});

it.each<[string, (workload: Loose, service: Loose) => unknown]>([
  ["a host port", ({ spec }) => (spec.template.spec.containers[0].ports[0].hostPort = 8080)],
  ["does not know", ({ spec }) => (spec.template.spec.containers[0].ports[0].name = "web")],
  ["further labels", ({ spec }) => (spec.template.metadata.labels = { ...spec.template.metadata.labels, role: "db" })],
  ["externalTrafficPolicy", (_, { spec }) => (spec.externalTrafficPolicy = "Local")],
  ["one on each board", (workload) => (workload.kind = "DaemonSet")],
])("is not shown in the form after a change by hand: %s", (reason, change) => {
  const live = readEarlierFormObjects("diary");
  change(
    live.at(-1),
    live.find(({ kind }) => kind === "Service"),
  );
  expect(readEarlierApplication(live.at(-1), live)).toContain(reason);
});

it("gets a warning from a pod that has data outside a claim, while that pod runs", () => {
  const conditions = [
    { type: "bramble.io/ImageVolumesKept", status: "False", message: "the data in /data is in no claim" },
  ];
  const pod = { metadata: {}, status: { phase: "Running", conditions } };
  expect(describeUnkeptData([{ metadata: {}, status: {} }, pod])).toBe("The data in /data is in no claim.");
  expect(describeUnkeptData([{ ...pod, metadata: { deletionTimestamp: "2027-01-01T00:00:00Z" } }])).toBeUndefined();
});
