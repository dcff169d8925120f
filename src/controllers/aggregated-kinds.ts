/** Discovers the kinds of aggregated APIs, for controllers that handle objects of all kinds. */
import { foreignResource } from "#api/custom/foreign-resource.ts";
import { type ApiService, localCondition } from "#api/kinds/apiregistration/api-service.ts";
import { apiResourceListSchema } from "#api/meta/api-resource-list.ts";
import { findCondition } from "#api/meta/condition.ts";
import { type AnyResource, qualifiedPlural } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";

export interface AggregatedKinds {
  /** The kinds whose objects can be listed and deleted, each in its preferred version. */
  readonly kinds: readonly AnyResource[];
  /** One error for each API whose discovery failed, in Kubernetes' format: `zoo.example.com/v1: …`. */
  readonly failures: readonly string[];
}

/** Discovers the kinds of all aggregated APIs. An unavailable API counts as a failure, and gets no request. */
export async function discoverAggregatedKinds(
  client: ApiClient,
  apiServices: Iterable<ApiService>,
  signal: AbortSignal,
): Promise<AggregatedKinds> {
  const found = new Map<string, AnyResource>();
  const failures: string[] = [];
  const aggregated = Array.from(apiServices)
    .filter(isAggregated)
    .sort((one, other) => other.spec.versionPriority - one.spec.versionPriority);
  const lists = await Promise.allSettled(aggregated.map((api) => fetchApiKinds(client, api, signal)));
  signal.throwIfAborted();
  for (const [index, list] of lists.entries()) {
    const { group, version } = aggregated[index]?.spec ?? {};
    if (list.status === "rejected") failures.push(`${group}/${version}: ${messageOf(list.reason)}`);
    else for (const kind of list.value) if (!found.has(qualifiedPlural(kind))) found.set(qualifiedPlural(kind), kind);
  }
  return { kinds: [...found.values()], failures: failures.sort() };
}

/** Whether an extension server serves this API. False for the fleet's own groups, even if a Service is named. */
export function isAggregated({ metadata, spec, status }: ApiService): boolean {
  const isOwn = findCondition(status.conditions, "Available")?.reason === localCondition.reason;
  return spec.service !== undefined && !isOwn && metadata.deletionTimestamp === undefined;
}

async function fetchApiKinds(
  client: ApiClient,
  { spec: { group = "", version = "" }, status }: ApiService,
  signal: AbortSignal,
): Promise<readonly AnyResource[]> {
  if (findCondition(status.conditions, "Available")?.status === "False")
    throw new Error(`stale GroupVersion discovery: ${group}/${version}`);
  const reply = await client.transport.request({ method: "GET", path: `/apis/${group}/${version}` }, signal);
  const listed = apiResourceListSchema.safeParse(successBody(reply));
  if (!listed.success) throw new Error("the answer is not a list of kinds");
  return listed.data.resources
    .filter(({ name }) => !name.includes("/"))
    .map((each) => foreignResource(group, version, each))
    .filter(({ verbs }) => verbs.includes("delete") && verbs.includes("list"));
}
