import { expect, it } from "vitest";
import { fullImageName } from "#api/rules/images/image-name.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { filesInMemory } from "#capabilities/compose/contract/project-files.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { revisionBuilds } from "#capabilities/rollouts/contract/revision-builds.ts";
import { findTemplate } from "./undo-revision.ts";
import { listFileWarnings, planServiceUndo } from "./undo-services.ts";
import type { KeptRevision } from "./undo-target.ts";

const image = fullImageName("cold/web");

function applyBuild(build: string) {
  const text = "services: {web: {image: cold/web, build: ., deploy: {mode: global}}}";
  const files = filesInMemory(new Map([["/cold/compose.yaml", new TextEncoder().encode(text)]]));
  const options = { file: pastedFile, builds: new Map([[image, build]]) };
  const inputs = { request: { files, paths: ["/cold/compose.yaml"], workingFolder: "/cold" }, options } as const;
  const source = openProject(inputs);
  const set = source.convert().objects.find(({ object }) => object.kind === "DaemonSet")?.object;
  return { inputs, set, secret: source.buildSecret(source.convert(), {}) };
}

it.each([
  ["has noted its build", true, []],
  ["has not", false, [expect.stringContaining(`The earlier build of ${image} is not kept`)]],
])("warns of a build only if it does not come back: the revision %s", (_, isNoted, expected) => {
  const earlier = applyBuild("1");
  const present = applyBuild("2");
  const spec = { image, origin: "loaded", digest: `sha256:${"1".repeat(64)}`, size: 1 };
  const annotations = isNoted ? { [revisionBuilds.key]: JSON.stringify([{ pin: "web", spec }]) } : {};
  const kept = { template: earlier.set && findTemplate(earlier.set), annotations } as WorkloadRevision;
  const revision = { template: { metadata: {} }, findService: () => kept } as unknown as KeptRevision;
  const entry = { kind: "DaemonSet", name: "web", digest: "1" } as const;
  const service = planServiceUndo({ entry, namespace: "cold", revision, live: present.set, manifest: earlier.set });
  expect(listFileWarnings(present.secret, earlier.inputs, [service])).toEqual(expected);
});
