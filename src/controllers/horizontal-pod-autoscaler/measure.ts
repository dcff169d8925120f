/**
 * Reads the metrics of an autoscaler: the resource usage of its pods from their boards, and all others from the metrics
 * APIs of add-ons.
 */
import type { HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { MetricSpec } from "#api/kinds/autoscaling/metric.ts";
import { metricValuesSchema } from "#api/kinds/metrics/metric-values.ts";
import { type PodMetrics, podMetricsResource } from "#api/kinds/metrics/pod-metrics.ts";
import { apiGroupSchema } from "#api/meta/api-resource-list.ts";
import { quantityMilliValue } from "#api/meta/quantity.ts";
import { parseTime } from "#api/meta/time.ts";
import { qualifiedPlural } from "#api/resource.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { pathSegment } from "#api/validation/names.ts";
import type { ApiClient } from "#client/api-client.ts";
import { findKind } from "#client/find-scale.ts";
import { isNotFound } from "#client/refusal.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Reading } from "./proposals.ts";
import type { PodValue } from "./replicas-by-pods.ts";

export interface MeasuredPods {
  readonly namespace: string;
  /** The selector as text for queries. */
  readonly selector: string;
}

/** Reads the autoscaler's metrics. Returns one reading for each, in the order of `spec.metrics`. */
export async function measureMetrics(
  client: ApiClient,
  { spec }: HorizontalPodAutoscaler,
  pods: MeasuredPods,
  signal: AbortSignal,
): Promise<readonly Reading[]> {
  const { metrics = [] } = spec;
  const asksPods = metrics.some(({ resource, containerResource }) => (resource ?? containerResource) !== undefined);
  const query = { namespace: pods.namespace, labelSelector: pods.selector };
  const used = asksPods
    ? await resultOrErrorMessage(async () => (await client.list(podMetricsResource, query, signal)).items, signal)
    : [];
  return Promise.all(
    metrics.map(async (metric) => {
      const { resource, containerResource } = metric;
      const asked = resource ?? containerResource;
      if (asked === undefined) {
        const read = await resultOrErrorMessage(() => readAddOnMetric(client, metric, pods, signal), signal);
        return typeof read === "string" ? { type: "failed", why: read } : read;
      }
      return typeof used === "string" || used.length === 0
        ? { type: "failed", why: `unable to get metrics for resource ${asked.name}: ${explainMissingMetrics(used)}` }
        : { type: "pods", values: sumUsageByPod(used, asked.name, containerResource?.container) };
    }),
  );
}

function explainMissingMetrics(used: string | readonly unknown[]): string {
  return typeof used === "string" ? used : "no metrics returned from resource metrics API";
}

/** Runs the action, and returns the error's message if it fails. Throws only if `signal` is aborted. */
async function resultOrErrorMessage<T>(action: () => Promise<T>, signal: AbortSignal): Promise<T | string> {
  try {
    return await action();
  } catch (error) {
    signal.throwIfAborted();
    return messageOf(error);
  }
}

/** Sums each pod's usage. Omits a pod that lacks data for a container, so it counts as having no metric. */
function sumUsageByPod(used: readonly PodMetrics[], resource: string, container: string | undefined) {
  const values = new Map<string, PodValue>();
  for (const { metadata, timestamp = "", window = "", containers } of used) {
    const counted = containers.filter(({ name }) => container === undefined || name === container);
    const amounts = counted.map(({ usage }) => ownValue(usage, resource));
    if (amounts.length === 0 || amounts.includes(undefined)) continue;
    const milli = amounts.reduce((sum, amount) => sum + quantityMilliValue(amount ?? "0"), 0);
    values.set(metadata.name, { milli, measuredMs: parseTime(timestamp) ?? 0, windowMs: parseSeconds(window) * 1000 });
  }
  return values;
}

/** Parses a duration such as `15.003s`. */
function parseSeconds(window: string): number {
  return Number.parseFloat(window) || 0;
}

const custom = "custom.metrics.k8s.io";
const external = "external.metrics.k8s.io";

/** Reads a custom or external metric from an add-on's API. Throws an error that explains a missing value. */
async function readAddOnMetric(
  client: ApiClient,
  metric: MetricSpec,
  { namespace, selector }: MeasuredPods,
  signal: AbortSignal,
): Promise<Reading> {
  const within = `namespaces/${namespace}`;
  if (metric.external !== undefined) {
    const { name, selector: labels } = metric.external.metric;
    const query = labels === undefined ? {} : { labelSelector: labelSelectorText(labels) };
    const items = await fetchMetricValues(client, external, `${within}/${requireSegment(name)}`, query, signal);
    return { type: "total", milli: items.reduce((sum, { value }) => sum + quantityMilliValue(value), 0) };
  }
  const { metric: asked, describedObject } = { describedObject: undefined, ...(metric.pods ?? metric.object) };
  if (asked === undefined) throw new Error("the metric has no source");
  const labels = asked.selector === undefined ? {} : { metricLabelSelector: labelSelectorText(asked.selector) };
  if (describedObject === undefined) {
    const query = { ...labels, labelSelector: selector };
    const items = await fetchMetricValues(
      client,
      custom,
      `${within}/pods/*/${requireSegment(asked.name)}`,
      query,
      signal,
    );
    const values = items.map(({ describedObject: pod, value, timestamp = "" }) => {
      const measured = { milli: quantityMilliValue(value), measuredMs: parseTime(timestamp) ?? 0, windowMs: 0 };
      return [pod?.name ?? "", measured] as const;
    });
    return { type: "pods", values: new Map(values) };
  }
  const place = await describedObjectPath(client, describedObject, signal);
  const [item] = await fetchMetricValues(
    client,
    custom,
    `${within}/${place}/${requireSegment(asked.name)}`,
    labels,
    signal,
  );
  if (item === undefined) throw new Error(`${custom} has no value of ${asked.name}`);
  return { type: "total", milli: quantityMilliValue(item.value) };
}

async function fetchMetricValues(
  client: ApiClient,
  group: string,
  path: string,
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
) {
  const get = async (at: string, rest = {}) =>
    successBody(await client.transport.request({ method: "GET", path: at, ...rest }, signal));
  const served = await get(`/apis/${group}`).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
    throw new Error(`the fleet does not serve ${group}: install an add-on that does`);
  });
  const { groupVersion } = apiGroupSchema.parse(served).preferredVersion;
  return metricValuesSchema.parse(await get(`/apis/${groupVersion}/${path}`, { query })).items;
}

/** Returns an object's path in the custom metrics API, such as `ingresses.networking.k8s.io/frontend`. */
async function describedObjectPath(
  client: ApiClient,
  { apiVersion = "v1", kind, name }: { apiVersion?: string | undefined; kind: string; name: string },
  signal: AbortSignal,
): Promise<string> {
  const found = await findKind(client, apiVersion, kind, signal);
  if (typeof found === "string") throw new Error(found);
  return `${qualifiedPlural(found)}/${requireSegment(name)}`;
}

/** Throws for a name that could lead out of the autoscaler's namespace. */
function requireSegment(name: string): string {
  const problem = pathSegment(name);
  if (problem !== undefined) throw new Error(`the name ${JSON.stringify(name)} ${problem}: correct it in spec.metrics`);
  return name;
}
