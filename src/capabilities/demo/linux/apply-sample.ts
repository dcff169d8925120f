/** Applies one of the demo's Compose files, as the dashboard applies a pasted one. */
import type { RequestSession } from "#api/typed-requests.ts";
import { applyProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { filesInMemory } from "#capabilities/compose/contract/project-files.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { namespace, type SampleRevision } from "../contract/sample-applications.ts";

const folder = "/.project";
const path = `${folder}/compose.yaml`;

export function applySample(session: RequestSession, { compose, description }: SampleRevision): Promise<void> {
  const files = filesInMemory(new Map([[path, new TextEncoder().encode(compose)]]));
  const request = { files, paths: [path], workingFolder: folder } as const;
  const inputs = { request, options: { file: pastedFile, namespace } };
  return applyProject(session, inputs, { isTrusted: true, description, consent: async () => {} });
}
