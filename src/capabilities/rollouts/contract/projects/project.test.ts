import { expect, it } from "vitest";
import { cells, created, createErrors } from "#test/support/api/kind-under-test.ts";
import { projectResource as resource } from "./project.ts";

const till = { kind: "DaemonSet", name: "till", digest: "a1" };
const template = { spec: { containers: [{ name: "till", image: "till:1" }] } };
const project = (spec: object, metadata: object = {}) => ({
  apiVersion: "bramble.io/v1",
  kind: "Project",
  metadata: { name: "shop", namespace: "shop", ...metadata },
  spec,
});
const update = (stored: object, change: object) =>
  resource.prepareForUpdate(resource.schema.parse(change), resource.prepareForCreate(resource.schema.parse(stored)));

it("begins without services, revision and boards", () => {
  expect(created(resource, project({}))).toMatchObject({
    spec: { services: [] },
    status: { desiredNumberScheduled: 0 },
  });
});

it.each([
  [{ ...till, kind: "Job" }, "spec.services[0].kind"],
  [{ ...till, digest: 1 }, "spec.services[0].digest"],
])("refuses the service %j", (service, field) => {
  expect(createErrors(resource, project({ services: [service] }))).toEqual([expect.stringContaining(field)]);
});

it("keeps its current revision when an update leaves it out", () => {
  const stored = project({ services: [till], current: { revision: 4, template } });
  expect(update(stored, project({ services: [] })).spec).toMatchObject({ services: [], current: { revision: 4 } });
});

it("gets a new generation with its pins, but not with other annotations", () => {
  const generationWith = (key: string) =>
    update(project({}), project({}, { annotations: { [key]: "[]" } })).metadata.generation;
  expect(["bramble.io/pinned-boards", "note"].map(generationWith)).toEqual([2, 1]);
});

it("shows its revision, the boards that run it, and its description", () => {
  const status = { desiredNumberScheduled: 12, updatedNumberScheduled: 3 };
  const body = { ...project({ description: "9f1c2ab Fix the tax", current: { revision: 4, template } }), status };
  expect(cells(resource, body, 0)).toMatchObject({
    Revision: "4",
    "Up-to-date": "3/12",
    Description: "9f1c2ab Fix the tax",
  });
  expect(cells(resource, project({}), 0)).toMatchObject({ Revision: "<none>", "Up-to-date": "0/0" });
});
