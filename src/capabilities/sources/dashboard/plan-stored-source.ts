/** Plans the change and the removal of a source, which depend on the objects around it. Throws `UsageError`. */

import { z } from "zod";
import { apiPath, pathOfObject } from "../../../api/api-path.ts";
import type { ChangeTarget } from "../../../api/requests/object-change.ts";
import { readObject } from "../../../api/requests/plain-objects.ts";
import { hasStatus, httpStatus } from "../../../api/send-request.ts";
import type { KubeApi } from "../../../dashboard/link/kube-api.ts";
import type { PlannedChange } from "../../../dashboard/link/planned-change.ts";
import { UsageError } from "../../../lib/errors.ts";
import { listRequiredRights } from "../contract/required-rights.ts";
import { companionLabel, nameCompanions, planSourceChange, type RepositoryInput } from "./plan-source.ts";
import { listSources, type Source, type SourceName, sourceType } from "./source-requests.ts";

/** `companion`: the form for a new source has made the object. `unknown`: the user may not read it. */
type Presence = "companion" | "other" | "absent" | "unknown";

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

/** Removes the account, its rights and the credentials too, if the form made them and no other source uses them. */
export async function planRemoval(api: KubeApi, { metadata, spec }: Source): Promise<readonly PlannedChange[]> {
  const { namespace, name } = metadata;
  const used = (await listOtherSources(api, metadata)).flatMap(({ spec }) => listRequiredRights(spec, namespace));
  const { account, secret, binding, fleetBinding } = nameCompanions(metadata);
  const isUsed = (resource: string) => used.some((each) => each.resource === resource && each.name === account.name);
  const unused: readonly ChangeTarget[] = [
    ...(isUsed("serviceaccounts") ? [] : [binding, fleetBinding, account]),
    // The form for an image gives its Secrets the same label, so the name and the label do not prove that it is ours.
    ...(spec.git?.secretName === secret.name && !isUsed("secrets") ? [secret] : []),
  ];
  const presences = await Promise.all(unused.map((target) => readPresence(api, target)));
  const companions = unused.filter((_, index) => presences[index] === "companion");
  // The form makes one of the two bindings. If it stayed, a later ServiceAccount of this name would get its rights.
  const ofBindings = [binding, fleetBinding].map((target) => presences[unused.indexOf(target)]);
  if (companions.includes(account) && ofBindings.includes("unknown") && !ofBindings.includes("companion"))
    throw new UsageError(
      `Your roles do not let you remove the rights of the ServiceAccount ${account.name}, which would stay behind. Ask an administrator to remove this source. You can suspend it meanwhile.`,
    );
  return [{ ...sourceType, namespace, name }, ...companions].map((target) => ({ type: "delete", target }));
}

async function listOtherSources(api: KubeApi, { namespace, name }: SourceName): Promise<readonly Source[]> {
  return (await listSources(api, [namespace])).filter(({ metadata }) => metadata.name !== name);
}

async function readPresence(api: KubeApi, { kind, namespace, name }: ChangeTarget): Promise<Presence> {
  const [key, value] = companionLabel;
  try {
    const { metadata } = await readObject(api.send, pathOfObject({ kind, metadata: { namespace, name } }));
    return metadata.labels?.[key] === value ? "companion" : "other";
  } catch (error) {
    if (hasStatus(error, httpStatus.notFound)) return "absent";
    if (hasStatus(error, httpStatus.forbidden)) return "unknown";
    throw error;
  }
}
