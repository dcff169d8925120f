/** Reads the Secret with the Compose file of an application that is a project. */

import { pathOfObject } from "#api/api-path.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { nameKeptSecret } from "#capabilities/compose/contract/annotations.ts";
import { hasSameFiles } from "#capabilities/compose/contract/kept-files.ts";
import { type ProjectInputs, readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { UsageError } from "#lib/errors.ts";
import type { ReadApplication } from "./read-application.ts";

/** Returns the value of the project's label; undefined for another application. */
export function findProjectKey({ type, workloads, parts }: ReadApplication): string | undefined {
  return type === "compose" ? [...workloads, ...parts].map(readProjectLabel).find(Boolean) : undefined;
}

export function findKeptSecret(application: ReadApplication): PlainObject | undefined {
  const key = findProjectKey(application);
  if (key === undefined) return undefined;
  return application.objects.find(
    (object) => object.metadata.name === nameKeptSecret(key) && readKeptProject(object) !== undefined,
  );
}

/** Returns the inputs of a conversion, by default with the kept Compose file. Throws `UsageError` if they were not kept. */
export function readKeptInputs(secret: PlainObject, main?: Uint8Array): ProjectInputs {
  const kept = readKeptProject(secret);
  const inputs = kept?.withMain(main ?? kept.main);
  if (inputs === undefined)
    throw new UsageError("the project's other files were too large to keep: change and apply it in its folder");
  return { ...inputs, options: { ...inputs.options, namespace: secret.metadata.namespace } };
}

/** Throws `UsageError` if the project was applied with other files since `secret` was read. */
export async function refuseChangedFiles(session: RequestSession, secret: PlainObject): Promise<void> {
  const stored = await findObject(session.request, pathOfObject(secret));
  if (stored === undefined || !hasSameFiles(stored, secret))
    throw new UsageError("somebody has changed or deleted the application meanwhile: look at it, and begin again");
}
