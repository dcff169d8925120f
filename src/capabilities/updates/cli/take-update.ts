/** `bramble image update` */

import type { Resource } from "#api/resource.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { findWorkloadTargets, requireOneEach, type WorkloadTarget } from "#cli/objects/application-targets.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import type { NamedTarget } from "#cli/objects/select-objects.ts";
import { parseTarget } from "#cli/objects/targets.ts";
import { ApiClient } from "#client/api-client.ts";
import { retryOnConflict } from "#client/retry-on-conflict.ts";
import { UsageError } from "#lib/errors.ts";
import { type ContainerUpdates, imageUpdateResource, type NewerImage } from "../contract/image-update.ts";
import { canBeTaken, describeNewerImage, isSwitchedOff } from "../contract/newer-image.ts";
import { buildUpdateRequest, needsLeader } from "../contract/update-request.ts";
import { updatesAnnotation } from "../contract/update-settings.ts";
import { buildOwnersPatch, type ChosenUpdate, withUpdates } from "../contract/workload-images.ts";
import { requestUpdate } from "./request-update.ts";

export interface TakeFlags extends PlaceFlags {
  readonly to?: string;
  readonly container?: string;
  readonly withoutData: boolean;
}

export async function takeUpdate(session: ObjectSession, words: readonly string[], flags: TakeFlags): Promise<void> {
  const workloads = await findWorkloadTargets(session, words, flags);
  if (workloads === undefined) return updateWorkload(session, parseTarget(session.kinds, words), flags);
  const offered = workloads.length === 1 ? workloads : await listOffered(session, workloads, flags);
  if (flags.to !== undefined) requireOneEach(offered, "choose a container with -c");
  for (const [index, target] of offered.entries())
    await updateWorkload(session.inNamespace(target.namespace), target, flags).catch((error: unknown) => {
      const rest = offered.slice(index + 1).map(({ name }) => name);
      const note = rest.length === 0 ? "" : `, and has not tried ${rest.join(", ")}`;
      if (workloads.length > 1) session.io.err(`The command has stopped at ${target.name}${note}.\n`);
      throw error;
    });
}

/** Returns the workloads that have an update which the flags allow, and tells of other offers. Throws `UsageError` if none has. */
async function listOffered(session: ObjectSession, workloads: readonly WorkloadTarget[], flags: TakeFlags) {
  const client = new ApiClient(session.api);
  const offered: WorkloadTarget[] = [];
  for (const target of workloads) {
    const { namespace, kind, name } = target;
    const state = await client.find(imageUpdateResource, { namespace, name: rolloutStateName(kind.kind, name) });
    if (state === undefined || isSwitchedOff(state)) continue;
    const offers = listOffers(state.status.containers ?? [], flags);
    const [first] = offers.flat();
    if (pickUpdates(offers, flags).length > 0) offered.push(target);
    else if (first !== undefined)
      session.io.err(`${name} is left out: ${explainUntaken(first, name, `-c ${first.container} `)}\n`);
  }
  if (offered.length > 0) return offered;
  throw new UsageError(`no service has such an update: see \`bramble image updates -n ${workloads[0]?.namespace}\``);
}

async function updateWorkload(session: ObjectSession, { kind, name }: NamedTarget, flags: TakeFlags): Promise<void> {
  const shown = formatObjectName(kind, name);
  const resource = workloadResources.find(({ plural }) => plural === kind.plural);
  if (resource === undefined)
    throw new UsageError(`a ${kind.singular} gets no updates: name a deployment, daemonset, statefulset or cronjob`);
  const client = new ApiClient(session.api);
  const place = { namespace: session.namespace, name };
  const workload = await client.get(resource, place);
  const state = await client.find(imageUpdateResource, { ...place, name: rolloutStateName(resource.kind, name) });
  if (state === undefined || isSwitchedOff(state))
    throw new UsageError(`${shown} does not ask for updates: annotate it with ${updatesAnnotation}=notify`);
  const updates = chooseUpdates(state.status.containers ?? [], flags, shown);
  if (needsLeader(workload))
    await requestUpdate(session, resource, workload, state, buildUpdateRequest(updates, flags.withoutData));
  else await changeWorkload(client, resource, workload, updates);
  for (const update of updates) session.io.out(`${shown}: ${update.container} gets ${describeNewerImage(update)}\n`);
  if (state.status.data?.unkept !== undefined) session.io.err(`Warning: ${state.status.data.unkept}\n`);
}

async function changeWorkload(
  client: ApiClient,
  resource: Resource<Workload>,
  { metadata }: Workload,
  updates: readonly ChosenUpdate[],
): Promise<void> {
  const workload = await retryOnConflict(async () => {
    const current = await client.get(resource, metadata);
    await client.update(resource, withUpdates(current, updates));
    return current;
  });
  await client.mergePatch(resource, metadata, buildOwnersPatch(workload));
}

function listOffers(containers: readonly ContainerUpdates[], { to, container }: TakeFlags) {
  return containers
    .filter(({ name }) => container === undefined || name === container)
    .map(({ name, image = "", newer = [] }) =>
      newer.filter(({ tag }) => to === undefined || tag === to).map((each) => ({ ...each, container: name, image })),
    );
}

/** Returns the highest update of each container that the flags allow. */
function pickUpdates(offers: ReturnType<typeof listOffers>, { to }: TakeFlags) {
  return offers.flatMap(
    (list) => list.find((each) => canBeTaken(each) && (to !== undefined || each.level !== "major")) ?? [],
  );
}

/** Like `pickUpdates`, but throws `UsageError` if there is none. */
function chooseUpdates(containers: readonly ContainerUpdates[], flags: TakeFlags, shown: string) {
  const offers = listOffers(containers, flags);
  const chosen = pickUpdates(offers, flags);
  if (chosen.length > 0) return chosen;
  const [first] = offers.flat();
  if (first === undefined)
    throw new UsageError(`no such update is known for ${shown}: see \`bramble image updates --check\``);
  throw new UsageError(explainUntaken(first, shown));
}

/** `choice` has the flags that choose the container, and ends with a space. */
function explainUntaken(offer: NewerImage, shown: string, choice = ""): string {
  return canBeTaken(offer)
    ? `${offer.tag} is a major version, which may migrate its data for good. To take it, add ${choice}--to ${offer.tag}`
    : `${shown} cannot get ${describeNewerImage(offer)}: ${offer.message}`;
}
