/** Passes each BoardJob's pod through admission, and writes its status. */

import { ApiError } from "#api/api-error.ts";
import {
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
} from "#api/kinds/admissionregistration/mutating-admission-policy.ts";
import {
  validatingAdmissionPolicyBindingResource,
  validatingAdmissionPolicyResource,
} from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import {
  mutatingWebhookConfigurationResource,
  validatingWebhookConfigurationResource,
} from "#api/kinds/admissionregistration/webhook-configuration.ts";
import { limitRangeResource } from "#api/kinds/limit-range.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { runtimeClassResource } from "#api/kinds/node/runtime-class.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { priorityClassResource } from "#api/kinds/scheduling/priority-class.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { affectsPlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { replacedPodParameter } from "#api/rules/successor-wait.ts";
import { causesText } from "#api/validation/cause.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { done, type Outcome } from "#client/controller.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { indexByNamespace } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BoardJob, boardJobResource } from "../contract/board-job.ts";
import { validateRunnable } from "../contract/board-job-spec.ts";
import { listBoardsIn } from "../contract/board-job-status.ts";
import type { HeldReports } from "../contract/run-table.ts";
import { podOfJob } from "../contract/slice-order.ts";
import { planStatus } from "./plan.ts";

/** One write covers the reports of this time. With many boards it is longer, so that their runs share writes. */
const gatherMsMin = 500;
const gatherMsPerBoard = 30;
/** A policy or a webhook may have changed by then. */
const refusalRetryMs = 30_000;

/** The kinds that decide on pods of all namespaces. */
const admissionResources: readonly AnyResource[] = [
  validatingAdmissionPolicyResource,
  validatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
  mutatingAdmissionPolicyBindingResource,
  validatingWebhookConfigurationResource,
  mutatingWebhookConfigurationResource,
  runtimeClassResource,
  priorityClassResource,
];

/** What the leader remembers of a job. A new leader finds it out again. */
interface Memory {
  readonly uid: string | undefined;
  readonly version: string;
  admitted?: PodTemplateSpec | undefined;
  /** Since when each board that has succeeded is online, in monotonic time. */
  succeededAtMs: ReadonlyMap<string, number>;
}

export function boardJobsLeader(context: LeaderContext, reports: HeldReports, term: AbortSignal): ControllerExtension {
  const { client, informers, clock } = context;
  const jobs = informers.for(boardJobResource);
  const nodes = informers.for(nodeResource);
  const quotas = informers.for(resourceQuotaResource);
  const policies = informers.for(rolloutPolicyResource);
  const jobsIn = jobs.cache.indexBy(indexByNamespace);
  const jobsByUid = jobs.cache.indexBy(({ metadata }) => [metadata.uid ?? ""]);
  const quotasIn = quotas.cache.indexBy(indexByNamespace);
  const statusWriter = new StatusWriter(context, boardJobResource);
  const memories = new Map<string, Memory>();

  /** Creates the pod in a dry run. Returns it as admission has completed it, or the reason of a refusal. */
  async function admit(job: BoardJob, memory: Memory, signal: AbortSignal): Promise<PodTemplateSpec | string> {
    // The job's own reservation has this pod already, so it must not count twice.
    const name = `${job.metadata.name}-run-${job.metadata.uid?.slice(0, 6)}`;
    const trying = client.withQuery({ dryRun: "All", [replacedPodParameter]: name });
    try {
      const { metadata, spec } = await trying.create(podResource, podOfJob(job, job.spec.template, name), signal);
      const { labels, annotations } = metadata;
      const causes = validateRunnable(spec, "spec");
      if (causes.length > 0) return causesText(causes);
      memory.admitted = { metadata: { labels, annotations }, spec };
      return memory.admitted;
    } catch (error) {
      if (!(error instanceof ApiError) || ![400, 403, 422, 500].includes(error.code)) throw error;
      // While a webhook fails, the pod that was admitted stands, so that suspensions and results get through.
      const { order, phase } = job.status;
      const stands = error.code === 500 && order?.version === memory.version && phase !== "Refused";
      return stands ? order.template : error.message;
    }
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const job = jobs.cache.get(key);
    if (job === undefined || job.metadata.deletionTimestamp !== undefined) {
      memories.delete(key);
      return done;
    }
    const { namespace = "", uid } = job.metadata;
    const version = templateHash(job);
    const known = memories.get(key);
    const memory: Memory =
      known?.uid === uid && known?.version === version ? known : { uid, version, succeededAtMs: new Map() };
    memories.set(key, memory);
    const admitted = memory.admitted ?? (await admit(job, memory, signal));
    const nowMs = clock.monotonicMs();
    const { status, recheckMs } = planStatus({
      job,
      admitted,
      nodes: nodes.cache.list(),
      quotas: quotasIn.get(namespace),
      findPolicy: (name) => policies.cache.get(name),
      reportOf: (board) => reports.reportOf(board, uid ?? ""),
      succeededMs: (board) => nowMs - (memory.succeededAtMs.get(board) ?? nowMs),
      nowMs: epochMs(clock.now()),
    });
    const online = listBoardsIn(status, "Succeeded").filter((board) => isOnline(nodes.cache.get(board)));
    memory.succeededAtMs = new Map(online.map((board) => [board, memory.succeededAtMs.get(board) ?? nowMs]));
    const isAdmitted = memory.admitted !== undefined && status.phase !== "Refused";
    const delayMs = isAdmitted ? recheckMs : Math.min(refusalRetryMs, recheckMs ?? refusalRetryMs);
    return statusWriter.write(job, status, delayMs, signal);
  }

  const gatherMs = () => gatherMsMin + gatherMsPerBoard * nodes.cache.size;
  const allKeys = () => Array.from(jobs.cache.values(), objectKey);
  const keysNear = ({ object }: Change<ApiObject>) => jobsIn.get(object.metadata.namespace ?? "").map(objectKey);
  const forgetAdmission = (keys: readonly string[]) => {
    for (const memory of keys.flatMap((key) => memories.get(key) ?? [])) memory.admitted = undefined;
    return keys;
  };
  /** The change may alter what admission makes of the pods in that namespace. */
  const admitAgain = ({ object: { metadata } }: Change<ApiObject>) =>
    forgetAdmission(jobsIn.get(metadata.namespace ?? metadata.name).map(objectKey));
  const controller = defineController(context, {
    name: "board-job",
    for: boardJobResource,
    watches: [
      watch(nodes, (change) => (concernsJobs(change) ? allKeys() : []), gatherMs),
      watch(policies, allKeys),
      watch(quotas, (change) => (hasNewSpec(change) ? admitAgain(change) : keysNear(change)), gatherMsMin),
      watch(informers.for(namespaceResource), admitAgain),
      watch(informers.for(serviceAccountResource), admitAgain),
      watch(informers.for(limitRangeResource), admitAgain),
      ...admissionResources.map((kind) => watch(informers.for(kind), () => forgetAdmission(allKeys()), gatherMsMin)),
      (wake) => {
        const forget = reports.onChange((uid) => {
          for (const job of jobsByUid.get(uid)) wake(objectKey(job), gatherMs());
        });
        if (term.aborted) forget();
        else term.addEventListener("abort", forget, { once: true });
      },
    ],
    reconcile,
  });
  return { controllers: [controller] };
}

function isOnline(node: Node | undefined): boolean {
  return node !== undefined && isNodeReady(node);
}

function hasNewSpec<T extends ApiObject & { readonly spec: unknown }>(change: Change<T>): boolean {
  return change.type !== "updated" || !sameJson(change.old.spec, change.object.spec);
}

function concernsJobs(change: Change<Node>): boolean {
  return change.type !== "updated" || affectsPlacement(change.old, change.object);
}
