/** `bramble top`: the current CPU and memory use of boards and pods, and the boards' disks and temperatures. */

import { z } from "zod";
import { quantityMilliValue, quantityValue } from "#api/meta/quantity.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { UsageError } from "#lib/errors.ts";
import { listFacts } from "../answer.ts";
import {
  formatTemperature,
  formatUsedShare,
  measurementFacts,
  readBoardList,
  toPercent,
} from "../board-measurements.ts";
import { textTable } from "../output.ts";
import { findApplicationWord, isPartOf } from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";

const usageSchema = z.object({ cpu: z.string(), memory: z.string() });
const nodeMetricsSchema = z.looseObject({ usage: usageSchema });
const podMetricsSchema = z.looseObject({
  containers: z.array(z.looseObject({ name: z.string(), usage: usageSchema })),
});
const nodeSchema = z.looseObject({ status: z.looseObject({ allocatable: usageSchema.partial().optional() }) });

const metricsApi = "/apis/metrics.k8s.io/v1beta1";
const bytesPerMebibyte = 1024 * 1024;

export async function topNodes(session: ObjectSession, name: string | undefined): Promise<void> {
  const [used, nodes, measured] = await Promise.all([
    fetchItems(session, `${metricsApi}/nodes`),
    fetchItems(session, "/api/v1/nodes"),
    readBoardList(session),
  ]);
  const boards = used
    .filter(({ metadata }) => name === undefined || metadata.name === name)
    .map((item) => {
      const use = sumUsage([nodeMetricsSchema.parse(item).usage]);
      const node = nodes.find(({ metadata }) => metadata.name === item.metadata.name);
      const { cpu = "0", memory = "0" } = nodeSchema.parse(node ?? { status: {} }).status.allocatable ?? {};
      return {
        name: item.metadata.name ?? "",
        ...use,
        cpuPercent: toPercent(use.cpuMillicores, quantityMilliValue(cpu)),
        memoryPercent: toPercent(use.memoryBytes, quantityValue(memory)),
        metrics: measured?.find((board) => board.node === item.metadata.name)?.metrics,
      };
    });
  if (boards.length === 0) throw new UsageError(noMetricsMessage(name === undefined ? "boards" : `board ${name}`));
  const rows = boards.map(({ metrics, ...board }) => [
    board.name,
    `${board.cpuMillicores}m`,
    formatPercent(board.cpuPercent),
    formatMebibytes(board.memoryBytes),
    formatPercent(board.memoryPercent),
    ...(measured === undefined ? [] : [formatUsedShare(metrics?.disk) ?? "-", formatTemperature(metrics) ?? "-"]),
  ]);
  const measuredHeads = measured === undefined ? [] : ["DISK%", "TEMP"];
  await session.io.show({
    text: textTable([["NAME", "CPU(cores)", "CPU%", "MEMORY(bytes)", "MEMORY%", ...measuredHeads], ...rows]),
    items: listFacts(boards, "name", "cpuMillicores", "cpuPercent", "memoryBytes", "memoryPercent", measurementFacts),
  });
}

export interface TopPodsFlags extends PlaceFlags {
  readonly name?: string;
  readonly selector?: string;
  readonly containers: boolean;
}

export async function topPods(opened: ObjectSession, flags: TopPodsFlags): Promise<void> {
  const { name, selector, containers } = flags;
  const application = await findApplicationWord(opened, name ?? "", flags);
  const session = application?.session ?? opened;
  const isChosen = (pod = "") =>
    application === undefined ? pod === (name ?? pod) : isPartOf(application, { kind: "Pod", name: pod });
  const within = session.namespace === undefined ? "" : `/namespaces/${session.namespace}`;
  const query = selector === undefined ? {} : { labelSelector: selector };
  const pods = (await fetchItems(session, `${metricsApi}${within}/pods`, query)).filter(({ metadata }) =>
    isChosen(metadata.name),
  );
  const withNamespace = session.namespace === undefined;
  const rows = pods.flatMap((item) => {
    const { containers: used } = podMetricsSchema.parse(item);
    const { namespace = "", name: pod = "" } = item.metadata;
    const parts = containers ? used.map((each) => [each]) : [used];
    return parts.map((part) => ({
      namespace,
      pod,
      container: part[0]?.name ?? "",
      ...sumUsage(part.map(({ usage }) => usage)),
    }));
  });
  if (rows.length === 0)
    throw new UsageError(noMetricsMessage(name === undefined ? "pods" : (application?.name ?? `pod ${name}`)));
  const header = [...(withNamespace ? ["NAMESPACE"] : []), "POD", ...(containers ? ["NAME"] : [])];
  const cells = rows.map((row) => [
    ...(withNamespace ? [row.namespace] : []),
    row.pod,
    ...(containers ? [row.container] : []),
    `${row.cpuMillicores}m`,
    formatMebibytes(row.memoryBytes),
  ]);
  await session.io.show({
    text: textTable([[...header, "CPU(cores)", "MEMORY(bytes)"], ...cells]),
    items: listFacts(rows, "namespace", "pod", containers ? "container" : {}, "cpuMillicores", "memoryBytes"),
  });
}

async function fetchItems(session: ObjectSession, path: string, query: Record<string, string> = {}) {
  return parsePlainList(await session.request({ method: "GET", path, query })).items;
}

function noMetricsMessage(what: string): string {
  return `there are no metrics of ${what} yet: check with \`bramble get boards\` and \`bramble get pods\` that they run`;
}

function sumUsage(usages: readonly z.infer<typeof usageSchema>[]) {
  return {
    cpuMillicores: usages.reduce((sum, { cpu }) => sum + quantityMilliValue(cpu), 0),
    memoryBytes: usages.reduce((sum, { memory }) => sum + quantityValue(memory), 0),
  };
}

const formatMebibytes = (bytes: number) => `${Math.round(bytes / bytesPerMebibyte)}Mi`;
const formatPercent = (percent: number | undefined) => (percent === undefined ? "<unknown>" : `${percent}%`);
