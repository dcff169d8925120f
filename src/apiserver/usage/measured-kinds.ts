/**
 * Kinds that are measured for each request: usage of nodes and pods (`metrics.k8s.io`), and the health of the control
 * plane. Nothing is stored or sent at intervals. Boards that do not answer are left out, as `kubectl top` expects.
 */
import { ApiError } from "#api/api-error.ts";
import { componentStatusResource } from "#api/kinds/component-status.ts";
import { type NodeMetrics, nodeMetricsResource } from "#api/kinds/metrics/node-metrics.ts";
import type { PodMetrics } from "#api/kinds/metrics/pod-metrics.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import type { ApiList } from "#api/meta/list-meta.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { BoardUsage, Usage } from "#protocol/board-usage.ts";
import type { Member, ReplicatedStore } from "#replication/ports.ts";
import { objectKey } from "../storage/object-key.ts";
import { type ObjectStore, readCollection } from "../storage/object-store.ts";
import { parseSelection, type Selection } from "../verbs/selection.ts";
import { componentStatuses } from "./component-health.ts";
import { readBoardUsage } from "./read-board-usage.ts";

const boardsAtOnce = 32;
const apiVersion = "metrics.k8s.io/v1beta1";

interface MeasureRequest {
  readonly resource: AnyResource;
  readonly namespace: string | undefined;
  readonly query: Readonly<Record<string, string>>;
  readonly signal: AbortSignal | undefined;
}

interface MeasureOptions {
  readonly boards?: BoardStreams;
  readonly hearsVoter?: (id: string) => boolean;
}

export class MeasuredKinds {
  readonly #boards: BoardStreams | undefined;
  readonly #objects: ObjectStore;
  readonly #voter: ReplicatedStore;
  readonly #hearsVoter: MeasureOptions["hearsVoter"];

  /** Without `boards`, no usage is reported. */
  constructor(voter: ReplicatedStore, objects: ObjectStore, { boards, hearsVoter }: MeasureOptions) {
    this.#voter = voter;
    this.#objects = objects;
    this.#boards = boards;
    this.#hearsVoter = hearsVoter;
  }

  /** Measures and lists the selected objects. Throws `ApiError` (400) for a malformed selector. */
  async list(request: MeasureRequest): Promise<ApiList<ApiObject>> {
    const { resource, query } = request;
    const selection = parseSelection(resource, query);
    const items = await this.#measure(request, undefined, selection);
    return {
      apiVersion: apiVersionOfResource(resource),
      kind: `${resource.kind}List`,
      metadata: {},
      items: items.filter((item) => selection.matches(item)),
    };
  }

  /** Measures one object. Throws `ApiError` (404) if it does not exist or its board did not answer. */
  async get(request: MeasureRequest & { readonly name: string }): Promise<ApiObject> {
    const [found] = await this.#measure(request, request.name);
    if (found === undefined) throw ApiError.notFound(request.resource, request.name);
    return found;
  }

  /** Measures the objects of one kind. For pods, only the boards that run a selected pod are queried. */
  async #measure(
    { resource, namespace, signal }: MeasureRequest,
    name: string | undefined,
    selection?: Selection,
  ): Promise<ApiObject[]> {
    if (resource.kind === componentStatusResource.kind) {
      const statuses = await componentStatuses(this.#voter, (member) => this.#isVoterReachable(member), signal);
      return name === undefined ? statuses : statuses.filter(({ metadata }) => metadata.name === name);
    }
    if (resource.kind === nodeMetricsResource.kind) {
      const nodes = await this.#readLocal(nodeResource, undefined, name);
      const usages = await this.#readUsages(
        nodes.map(({ metadata }) => metadata.name),
        signal,
      );
      return nodes.flatMap((node) => nodeMetrics(node, usages.get(node.metadata.name)) ?? []);
    }
    const stored = await this.#readLocal(podResource, namespace, name);
    const pods = selection === undefined ? stored : stored.filter((pod) => selection.matches(pod));
    const nodes = new Set(pods.flatMap((pod) => boardOf(pod) ?? []));
    const usages = await this.#readUsages([...nodes], signal);
    return pods.flatMap((pod) => podMetrics(pod, usages.get(boardOf(pod) ?? "")) ?? []);
  }

  /** Reads objects from this voter's store without a barrier; momentary usage needs no consistency. */
  async #readLocal(kind: AnyResource, namespace: string | undefined, name: string | undefined): Promise<ApiObject[]> {
    if (name !== undefined) {
      const found = await this.#objects.get(objectKey(kind, { namespace, name }));
      return found === undefined ? [] : [found.object];
    }
    return (await readCollection(this.#objects, kind, namespace)).map(({ object }) => object);
  }

  async #isVoterReachable({ id, node: name }: Member): Promise<boolean> {
    const [node] = await this.#readLocal(nodeResource, undefined, name);
    if (node === undefined) return this.#hearsVoter?.(id) ?? false;
    return isConditionTrue(nodeResource.schema.parse(node).status.conditions, "Ready");
  }

  async #readUsages(nodes: readonly string[], signal: AbortSignal | undefined): Promise<Map<string, BoardUsage>> {
    const usages = new Map<string, BoardUsage>();
    const boards = this.#boards;
    if (boards === undefined) return usages;
    await inParallel(nodes, boardsAtOnce, async (node) => {
      const usage = await readBoardUsage(boards, node, signal);
      if (usage !== undefined) usages.set(node, usage);
    });
    return usages;
  }
}

function nodeMetrics({ metadata }: ApiObject, usage: BoardUsage | undefined): NodeMetrics | undefined {
  if (usage === undefined) return undefined;
  return { apiVersion, kind: "NodeMetrics", ...measurementFields(metadata, usage), usage: formatUsage(usage.board) };
}

function podMetrics({ metadata }: ApiObject, usage: BoardUsage | undefined): PodMetrics | undefined {
  const pod = usage?.pods.find(({ uid }) => uid === metadata.uid);
  if (usage === undefined || pod === undefined) return undefined;
  const containers = pod.containers.map(({ name, ...used }) => ({ name, usage: formatUsage(used) }));
  return { apiVersion, kind: "PodMetrics", ...measurementFields(metadata, usage), containers };
}

function measurementFields({ name, namespace, labels }: ApiObject["metadata"], { measuredMs, windowMs }: BoardUsage) {
  const timestamp = formatTime(measuredMs);
  return {
    metadata: { name, namespace, labels, creationTimestamp: timestamp },
    timestamp,
    window: `${(windowMs / 1000).toFixed(3)}s`,
  };
}

function formatUsage({ cpuNanoCores, memoryBytes }: Usage): Record<string, string> {
  return { cpu: `${cpuNanoCores}n`, memory: `${Math.ceil(memoryBytes / 1024)}Ki` };
}

function boardOf(pod: ApiObject): string | undefined {
  return podResource.selectableFields(podResource.schema.parse(pod)).get("spec.nodeName") || undefined;
}
