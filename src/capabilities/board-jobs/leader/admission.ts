/** Refuses a BoardJob whose pod the namespace forbids, and names the boards that cannot hear of an end. */
import { ApiError } from "#api/api-error.ts";
import { isPod, isQuota } from "#api/kinds/kind-guards.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import { chargeQuota } from "#api/rules/quota/charge.ts";
import type { AdmissionContext, Submitted, ValidatingStep } from "#apiserver/admission/admission.ts";
import { limitDefaults } from "#apiserver/admission/limit-ranger.ts";
import { checkPodSecurity } from "#apiserver/admission/pod-security.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BoardJob, boardJobResource } from "../contract/board-job.ts";
import { listBoardsThatMayRun } from "../contract/board-job-status.ts";
import { podOfJob } from "../contract/slice-order.ts";
import { planOrder } from "./plan-order.ts";
import { selectBoards } from "./select-boards.ts";

function asJob(object: ApiObject | undefined): BoardJob | undefined {
  return object !== undefined && isOfKind(boardJobResource, object) ? object : undefined;
}

/** Boards run the pod in the status unchecked, so not even a role for all resources of a namespace may write it. */
export const protectStatus: ValidatingStep = (_, { resource, name, subresource, object, identity }) => {
  if (subresource !== "status" || asJob(object) === undefined || identity.groups.includes("system:masters"))
    return undefined;
  throw ApiError.forbidden(resource, name, "only the fleet writes the status of a BoardJob: change its spec instead");
};

/**
 * This only gives the author a quick answer. The leader's dry run decides whether boards get the pod, and is alone in
 * that if a webhook might change it.
 */
export const checkJobPod: ValidatingStep = (context, request) => {
  const job = asJob(request.object);
  if (job === undefined || request.subresource !== undefined || !context.webhooks.areNone) return undefined;
  const before = asJob(request.oldObject);
  return sameJson(before?.spec.template, job.spec.template)
    ? undefined
    : refuseForbiddenPod(context, request, job, before);
};

async function refuseForbiddenPod(
  context: AdmissionContext,
  request: Submitted,
  job: BoardJob,
  before: BoardJob | undefined,
): Promise<undefined> {
  const { resource, namespace, name } = request;
  const bare = podResource.prepareForCreate(podResource.schema.parse(podOfJob(job, job.spec.template, name)));
  // The template's warnings have been given already.
  const creation = { ...request, operation: "CREATE", oldObject: undefined, warn() {} } as const;
  const pod = await limitDefaults(context, { ...creation, object: bare, settle: (object) => object });
  await checkPodSecurity(context, { ...creation, object: pod });
  const quotas = (await readCollection(context.fleet, resourceQuotaResource, namespace)).map(({ object }) => object);
  if (quotas.length === 0 || !isPod(pod)) return;
  const names = selectBoards(job, await readNodes(context)).map(({ metadata }) => metadata.name);
  const order = planOrder(job, { metadata: {}, spec: pod.spec }, 0);
  const ordered: BoardJob = { ...job, status: { order, boards: [{ state: "Unaware", names }] } };
  // A quota that was just created has not been counted yet.
  for (const quota of quotas.filter(isQuota).filter(({ status }) => status.used !== undefined)) {
    const ofPod = chargeQuota(quota, podResource, pod, undefined, pod);
    const charge = ofPod.type === "refused" ? ofPod : chargeQuota(quota, resource, ordered, before ?? job);
    if (charge.type === "refused")
      throw ApiError.forbidden(resource, name, `${charge.why}; a BoardJob counts as one pod on each of its boards`);
  }
}

export const warnOfUnheardBoards: ValidatingStep = (context, { operation, subresource, object, oldObject, warn }) => {
  const before = asJob(oldObject);
  if (before === undefined || subresource !== undefined) return undefined;
  const isSuspension = asJob(object)?.spec.suspend === true && before.spec.suspend !== true;
  if (operation !== "DELETE" && !isSuspension) return undefined;
  return readNodes(context).then((nodes) => {
    const text = describeUnheard([before], nodes);
    if (text !== undefined) warn(text);
    return undefined;
  });
};

export const warnOfUnheardNamespace: ValidatingStep = (context, { operation, resource, name, warn }) => {
  if (operation !== "DELETE" || resource.group !== "" || resource.plural !== "namespaces") return undefined;
  return readCollection(context.fleet, boardJobResource, name).then(async (stored) => {
    const jobs = stored.flatMap(({ object }) => asJob(object) ?? []);
    const text = jobs.length === 0 ? undefined : describeUnheard(jobs, await readNodes(context));
    if (text !== undefined) warn(text);
    return undefined;
  });
};

function describeUnheard(jobs: readonly BoardJob[], nodes: readonly Node[]): string | undefined {
  const offline = new Set(nodes.filter((node) => !isNodeReady(node)).map(({ metadata }) => metadata.name));
  const listUnheard = ({ status }: BoardJob) => listBoardsThatMayRun(status).filter((name) => offline.has(name));
  const concerned = jobs.filter((job) => listUnheard(job).length > 0);
  const boards = Array.from(new Set(concerned.flatMap(listUnheard))).sort();
  if (boards.length === 0) return undefined;
  const names = concerned.map(({ metadata }) => metadata.name).join(", ");
  return boards.length === 1
    ? `${boards[0]} is offline and has not heard of this: it may go on running ${names} until it returns`
    : `${formatBoardNames(boards)} are offline and have not heard of this: they may go on running ${names} until they return`;
}

async function readNodes({ fleet }: AdmissionContext): Promise<readonly Node[]> {
  const stored = await readCollection(fleet, nodeResource, undefined);
  return stored.flatMap(({ object }) => (isOfKind(nodeResource, object) ? object : []));
}
