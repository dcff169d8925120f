/**
 * Serves a board's usage at the kubelet's paths and in its formats, for monitoring tools. Only processor and memory are
 * measured, so all other series and fields are left out.
 */
import type { Node } from "#api/kinds/node.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { formatTime } from "#api/meta/time.ts";
import type { MetricFamily, Sample } from "#lib/metrics.ts";
import { MetricRegistry, metricsContentType } from "#lib/metrics.ts";
import { ownValue } from "#lib/own-value.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type BoardCounters, boardCountersSchema } from "#protocol/board-usage.ts";
import { apiReply, type HttpReply } from "../http/send-reply.ts";
import { queryBoard } from "../streams/read-answer.ts";

type KubeletPath = "/metrics/cadvisor" | "/metrics/resource" | "/stats/summary";
type Labels = Sample["labels"];

/** The board, a pod or a container. */
interface Measured {
  readonly labels: Labels;
  readonly cpuNs: number;
  readonly memoryBytes: number;
  readonly startedMs?: number | undefined;
}

/** Throws `ApiError`: 503 or 504 if the board is away. */
export async function serveKubeletUsage(
  boards: BoardStreams,
  node: Node,
  path: KubeletPath,
  signal: AbortSignal,
): Promise<HttpReply> {
  const { name } = node.metadata;
  const answer = await queryBoard(boards, name, { type: "usage", withCounters: true }, { signal });
  const counters = boardCountersSchema.parse(JSON.parse(answer.toString()));
  if (path === "/stats/summary") return apiReply(200, buildSummary(name, counters));
  const families = path === "/metrics/cadvisor" ? cadvisorFamilies(node, counters) : resourceFamilies(counters);
  const text = await new MetricRegistry().render(families);
  // Each sample ends with the time of its measurement, which the library cannot write.
  const body = Buffer.from(text.replace(/(?<=^|\n)\w[^\n]*/g, `$& ${Math.round(counters.measuredMs)}`));
  return { status: 200, contentType: metricsContentType, body };
}

/** As in cAdvisor, `id="/"` is the whole board, and `name` is the engine's id, so that a restart begins a new series. */
function cadvisorFamilies({ status }: Node, { board, pods, measuredMs }: BoardCounters): MetricFamily[] {
  const containers = pods.flatMap(({ namespace, name: pod, containers }) =>
    containers.map(({ name, id, image, ...used }) => ({
      ...used,
      labels: { container: name, image, name: id, namespace, pod },
    })),
  );
  const all = [{ ...board, labels: { id: "/" } }, ...containers];
  const capacity = (resource: string) => {
    const quantity = ownValue(status.capacity, resource);
    return quantity === undefined ? [] : [{ labels: {}, value: quantityValue(quantity) }];
  };
  const seen = all.map(({ labels }) => ({ labels, value: Math.floor(measuredMs / 1000) }));
  return [
    ...usageFamilies("container", all, { cpu: "total" }),
    startTimes(containers),
    { name: "container_last_seen", help: "The time of the measurement, in seconds since 1970.", samples: seen },
    { name: "machine_cpu_cores", help: "The board's processors.", samples: capacity("cpu") },
    { name: "machine_memory_bytes", help: "The board's memory.", samples: capacity("memory") },
  ];
}

function resourceFamilies({ board, pods }: BoardCounters): MetricFamily[] {
  const containers = pods.flatMap(({ namespace, name: pod, containers }) =>
    containers.map((each) => ({ ...each, labels: { container: each.name, namespace, pod } })),
  );
  const wholePods = pods.map((pod) => ({ ...sumPod(pod), labels: { namespace: pod.namespace, pod: pod.name } }));
  return [
    ...usageFamilies("node", [{ ...board, labels: {} }]),
    ...usageFamilies("pod", wholePods),
    ...usageFamilies("container", containers),
    startTimes(containers),
  ];
}

function usageFamilies(subject: string, all: readonly Measured[], cpuLabels: Labels = {}): MetricFamily[] {
  const cpu = all.map(({ labels, cpuNs }) => ({ labels: { ...labels, ...cpuLabels }, value: cpuNs / 1e9 }));
  const memory = all.map(({ labels, memoryBytes }) => ({ labels, value: memoryBytes }));
  return [
    { name: `${subject}_cpu_usage_seconds_total`, help: "The processor time used.", samples: cpu },
    {
      name: `${subject}_memory_working_set_bytes`,
      help: "The memory in use, without cache that can be dropped.",
      samples: memory,
    },
  ];
}

function startTimes(containers: readonly Measured[]): MetricFamily {
  const samples = containers.flatMap(({ labels, startedMs }) =>
    startedMs === undefined ? [] : [{ labels, value: Math.floor(startedMs / 1000) }],
  );
  return { name: "container_start_time_seconds", help: "When the container started, in seconds since 1970.", samples };
}

/** The `Summary` of the kubelet's API `stats/v1alpha1`. */
function buildSummary(nodeName: string, { board, pods, measuredMs }: BoardCounters) {
  const time = formatTime(measuredMs);
  const stats = ({ cpuNanoCores, cpuNs, memoryBytes }: BoardCounters["board"]) => ({
    cpu: { time, usageNanoCores: cpuNanoCores, usageCoreNanoSeconds: cpuNs },
    memory: { time, workingSetBytes: memoryBytes },
  });
  return {
    node: { nodeName, ...stats(board) },
    pods: pods.map((pod) => ({
      podRef: { name: pod.name, namespace: pod.namespace, uid: pod.uid },
      containers: pod.containers.map(({ name, startedMs, ...used }) => ({
        name,
        ...(startedMs !== undefined && { startTime: formatTime(startedMs) }),
        ...stats(used),
      })),
      ...stats(sumPod(pod)),
    })),
  };
}

function sumPod({ cpuNs, containers }: BoardCounters["pods"][number]): BoardCounters["board"] {
  return {
    cpuNs,
    cpuNanoCores: containers.reduce((sum, each) => sum + each.cpuNanoCores, 0),
    memoryBytes: containers.reduce((sum, each) => sum + each.memoryBytes, 0),
  };
}
