/** Plans the change and the removal of a source, which depend on the objects around it. Throws `UsageError`. */

import { z } from "zod";
import { apiPath, pathOfObject } from "#api/api-path.ts";
import type { ChangeTarget } from "#api/requests/object-change.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { isCompanion, nameCompanions } from "../contract/companions.ts";
import { listRequiredRights } from "../contract/required-rights.ts";
import { planSourceChange, type RepositoryInput } from "./plan-source.ts";
import { listSources, type Source, type SourceName, sourceType } from "./source-requests.ts";

const secretSchema = z.object({ data: z.record(z.string(), z.string()).default({}) });

export async function planChange(
  api: KubeApi,
  source: Source,
  input: RepositoryInput,
): Promise<readonly PlannedChange[]> {
  const changes = planSourceChange(source, input);
  const name = source.spec.git?.secretName;
  const changesSecret = changes.some((change) => change.type === "update" && change.target.kind === "Secret");
  if (name === undefined || !changesSecret) return changes;
  const others = await listOtherSources(api, source.metadata);
  const users = others.filter(({ spec }) => spec.git?.secretName === name).map(({ metadata }) => metadata.name);
  if (users.length === 0) return changes;
  const path = apiPath({ namespace: source.metadata.namespace, resource: "secrets", name });
  const { data } = secretSchema.parse((await api.request({ method: "GET", path })).body);
  return planSourceChange(source, input, { users, data });
}

/** Removes the credentials too, if the form made them and no other source uses them. The leader removes the account. */
export async function planRemoval(api: KubeApi, { metadata, spec }: Source): Promise<readonly PlannedChange[]> {
  const { namespace, name } = metadata;
  const used = (await listOtherSources(api, metadata)).flatMap(({ spec }) => listRequiredRights(spec, namespace));
  const { secret } = nameCompanions(metadata);
  const isShared = used.some((each) => each.resource === "secrets" && each.name === secret.name);
  // The form for an image gives its Secrets the same label, so the name and the label do not prove that it is ours.
  const isOwn = spec.git?.secretName === secret.name && !isShared && (await readIsCompanion(api, secret));
  return [{ ...sourceType, namespace, name }, ...(isOwn ? [secret] : [])].map((target) => ({ type: "delete", target }));
}

async function listOtherSources(api: KubeApi, { namespace, name }: SourceName): Promise<readonly Source[]> {
  return (await listSources(api, [namespace])).filter(({ metadata }) => metadata.name !== name);
}

async function readIsCompanion(api: KubeApi, { kind, namespace, name }: ChangeTarget): Promise<boolean> {
  const path = pathOfObject({ kind, metadata: { namespace, name } });
  const found = await readObject(api.send, path).catch(ignoreStatus(httpStatus.notFound, httpStatus.forbidden));
  return isCompanion(found?.metadata.labels);
}
