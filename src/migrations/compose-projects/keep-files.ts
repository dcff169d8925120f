/** Gives the first revision of a new Project the files that release 0.9.0 has kept, and the next undo its previous ones. */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { findObject, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import { nameKeptSecret } from "#capabilities/compose/contract/annotations.ts";
import { keepEarlierFiles, writeFiles } from "#capabilities/compose/contract/kept-files.ts";
import { inputsKey, mainKey, readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { referToProject } from "#capabilities/compose/contract/retirement.ts";
import { findTrust, recordTrust, trustedFiles } from "#capabilities/compose/contract/trusted-files.ts";

export async function findKeptFiles(send: SendRequest, namespace: string | undefined, key: string) {
  const secret = await findObject(send, apiPath({ resource: "secrets", namespace, name: nameKeptSecret(key) }));
  return readKeptProject(secret) && secret;
}

export function nameFirstFiles({ metadata }: PlainObject): string {
  return `${metadata.name}-first`;
}

export async function keepFirstFiles(send: SendRequest, kept: PlainObject, project: PlainObject): Promise<void> {
  const { namespace, name = "" } = kept.metadata;
  const home = await readObject(send, apiPath({ resource: "namespaces", name: namespace }));
  const isTrusted = await findTrust(home, kept);
  const copy = await writeFiles(send, kept, { name: nameFirstFiles(kept), ownerReferences: [referToProject(project)] });
  await recordTrust(send, [copy], isTrusted);
  const stored = z.record(z.string(), z.string()).parse(kept["data"]);
  const data = Object.fromEntries([mainKey, inputsKey].map((key) => [key, stored[`previous-${key}`]]));
  const wasTrusted = isTrusted && trustedFiles.read(home).value?.[name]?.["previous"] === true;
  if (data[mainKey] !== undefined) await keepEarlierFiles(send, kept, { ...kept, data }, wasTrusted);
}
