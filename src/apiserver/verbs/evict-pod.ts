/** POST to a pod's `eviction`: deletes the pod and updates its PodDisruptionBudget in one transaction. */
import { ApiError } from "#api/api-error.ts";
import { isDisruptionBudget, isPod } from "#api/kinds/kind-guards.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withPodCondition } from "#api/kinds/pod-conditions.ts";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { type Eviction, evictionSchema } from "#api/kinds/policy/eviction.ts";
import type { PodDisruptionBudget } from "#api/kinds/policy/pod-disruption-budget.ts";
import { podDisruptionBudgetResource } from "#api/kinds/policy/pod-disruption-budget.ts";
import type { ApiStatus } from "#api/meta/status.ts";
import { formatTime } from "#api/meta/time.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import type { Revision, StoreKey } from "#store/types.ts";
import { noSideWrites } from "../admission/admission.ts";
import { encodeObject } from "../storage/object-codec.ts";
import { type ObjectStore, readCollection } from "../storage/object-store.ts";
import { applyDeletion, parseDeleteOptions } from "./delete-object.ts";
import { planEviction } from "./eviction.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

const evictionCondition = disruptionCondition("EvictionByEvictionAPI", "Eviction API: evicting");

/** Evicts a pod. Throws `ApiError`: 429 if its PodDisruptionBudget does not allow that now. */
export async function evictPod(context: ServerContext, request: ObjectRequest): Promise<ApiStatus> {
  const { fleet, clock } = context;
  const eviction = parseEviction(request);
  const options = parseDeleteOptions({ query: request.query, body: eviction.deleteOptions });
  await applyDeletion(context, request, options, async (pod) => {
    if (!isPod(pod)) return noSideWrites;
    const budgets = await readBudgets(fleet, request.namespace);
    const now = formatTime(clock.now());
    const charged = planEviction(
      pod,
      budgets.map(({ budget }) => budget),
      now,
    );
    const found = budgets.find(({ budget }) => budget.metadata.uid === charged?.metadata.uid);
    const disrupted = isPodFinished(pod) ? pod : withEvictionCondition(pod, now);
    if (charged === undefined || found === undefined) return { ...noSideWrites, object: disrupted };
    const { key, modRevision } = found;
    const mutations = [{ type: "put", key, value: encodeObject(charged) }] as const;
    return { compares: [{ key, modRevision }], mutations, object: disrupted };
  });
  return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", code: 201 };
}

function withEvictionCondition(pod: Pod, now: string): Pod {
  const conditions = withPodCondition(pod, evictionCondition, now);
  return { ...pod, status: { ...pod.status, conditions } };
}

function parseEviction({ name, namespace, body }: ObjectRequest): Eviction {
  const named = typeof body === "object" && body !== null ? { apiVersion: "policy/v1", kind: "Eviction", ...body } : {};
  const parsed = parseBody(evictionSchema, named);
  if (!parsed.ok) throw ApiError.badRequest(`Eviction: ${causesText(parsed.causes)}`);
  const { metadata } = parsed.value;
  if (metadata.name !== "" && metadata.name !== name) {
    throw ApiError.badRequest(`name in URL (${name}) does not match name in Eviction object (${metadata.name})`);
  }
  if (metadata.namespace !== undefined && metadata.namespace !== namespace) {
    throw ApiError.badRequest("the namespace of the Eviction does not match the namespace of the request");
  }
  return parsed.value;
}

interface StoredBudget {
  readonly key: StoreKey;
  readonly modRevision: Revision;
  readonly budget: PodDisruptionBudget;
}

async function readBudgets(fleet: ObjectStore, namespace: string | undefined): Promise<StoredBudget[]> {
  const stored = await readCollection(fleet, podDisruptionBudgetResource, namespace);
  return stored.flatMap(({ object, ...at }) => (isDisruptionBudget(object) ? [{ ...at, budget: object }] : []));
}
