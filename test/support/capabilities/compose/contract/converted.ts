/** Converts a project that a test defines inline. */

import type { ConvertOptions } from "#capabilities/compose/contract/convert/conversion.ts";
import { convertProject } from "#capabilities/compose/contract/convert/convert-project.ts";
import { loadProject, type ProjectRequest } from "#capabilities/compose/contract/load/load-project.ts";
import { formatNote } from "#capabilities/compose/contract/notes.ts";
import { filesInMemory } from "#capabilities/compose/contract/project-files.ts";
import { sealProject } from "#capabilities/compose/contract/seal-project.ts";

/** By their paths from the project's folder `/srv/home`. */
export type TestFiles = Readonly<Record<string, string | Uint8Array>>;

export function loaded(given: string | TestFiles, request: Partial<ProjectRequest> = {}) {
  const contents = Object.entries(typeof given === "string" ? { "compose.yaml": given } : given).map(
    ([path, content]) =>
      [`/srv/home/${path}`, typeof content === "string" ? new TextEncoder().encode(content) : content] as const,
  );
  const files = filesInMemory(new Map(contents));
  return loadProject({ files, paths: ["/srv/home/compose.yaml"], workingFolder: "/srv/home", ...request });
}

/** The metadata and spec of the pod that the leader creates for the file's last workload, and its Secrets. */
export function convertToPod(file: string) {
  const { all } = converted(file);
  const secrets = all
    .filter(({ kind }) => kind === "Secret")
    .map((each) => ({ ...each, metadata: { ...each.metadata, namespace: "default" } }));
  const { metadata, spec } = all.findLast((each) => each.spec?.template !== undefined);
  const annotations = { ...spec.template.metadata.annotations, ...metadata.annotations };
  return { metadata: { annotations }, spec: spec.template.spec, secrets };
}

export function converted(given: string | TestFiles, options: ConvertOptions = {}) {
  const { objects, notes, selector } = convertProject(loaded(given), options);
  const all = sealProject(objects).map(({ object }) => JSON.parse(JSON.stringify(object)));
  const find = (kind: string, name: string) => all.find((each) => each.kind === kind && each.metadata.name === name);
  const template = (app: string) =>
    all.find((each) => each.spec?.template?.metadata.labels["app.kubernetes.io/name"] === app).spec.template;
  // Every project has a Project.
  const names = all.filter(({ kind }) => kind !== "Project").map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  return { all, names, find, template, selector, notes: notes.map(formatNote) };
}
