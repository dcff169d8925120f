/** `bramble top`: the current CPU and memory use of boards and pods, and the boards' disks and temperatures. */
import { z } from "zod";
import { quantityMilliValue, quantityValue } from "#api/meta/quantity.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { UsageError } from "#lib/errors.ts";
import { formatTemperature, formatUsedShare, readBoardList } from "../board-measurements.ts";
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
  const rows = used
    .filter(({ metadata }) => name === undefined || metadata.name === name)
    .map((item) => {
      const { usage } = nodeMetricsSchema.parse(item);
      const node = nodes.find(({ metadata }) => metadata.name === item.metadata.name);
      const { allocatable } = nodeSchema.parse(node ?? { status: {} }).status;
      const { metrics } = measured?.find((board) => board.node === item.metadata.name) ?? {};
      return [
        item.metadata.name ?? "",
        formatCores(usage.cpu),
        formatPercentage(usage.cpu, allocatable?.cpu),
        formatMebibytes(usage.memory),
        formatPercentage(usage.memory, allocatable?.memory),
        ...(measured === undefined ? [] : [formatUsedShare(metrics?.disk) ?? "-", formatTemperature(metrics) ?? "-"]),
      ];
    });
  if (rows.length === 0) throw new UsageError(noMetricsMessage(name === undefined ? "boards" : `board ${name}`));
  const measuredHeads = measured === undefined ? [] : ["DISK%", "TEMP"];
  session.io.out(textTable([["NAME", "CPU(cores)", "CPU%", "MEMORY(bytes)", "MEMORY%", ...measuredHeads], ...rows]));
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
    const pod = [...(withNamespace ? [item.metadata.namespace ?? ""] : []), item.metadata.name ?? ""];
    if (containers)
      return used.map(({ name: of, usage }) => [...pod, of, formatCores(usage.cpu), formatMebibytes(usage.memory)]);
    const milliCores = used.reduce((sum, { usage }) => sum + quantityMilliValue(usage.cpu), 0);
    const bytes = used.reduce((sum, { usage }) => sum + quantityValue(usage.memory), 0);
    return [[...pod, `${milliCores}m`, `${Math.round(bytes / bytesPerMebibyte)}Mi`]];
  });
  if (rows.length === 0)
    throw new UsageError(noMetricsMessage(name === undefined ? "pods" : (application?.name ?? `pod ${name}`)));
  const header = [...(withNamespace ? ["NAMESPACE"] : []), "POD", ...(containers ? ["NAME"] : [])];
  session.io.out(textTable([[...header, "CPU(cores)", "MEMORY(bytes)"], ...rows]));
}

async function fetchItems(session: ObjectSession, path: string, query: Record<string, string> = {}) {
  return parsePlainList(await session.request({ method: "GET", path, query })).items;
}

function noMetricsMessage(what: string): string {
  return `there are no metrics of ${what} yet: check with \`bramble get boards\` and \`bramble get pods\` that they run`;
}

const formatCores = (cpu: string) => `${quantityMilliValue(cpu)}m`;
const formatMebibytes = (memory: string) => `${Math.round(quantityValue(memory) / bytesPerMebibyte)}Mi`;

function formatPercentage(used: string, of = "0"): string {
  const whole = quantityMilliValue(of);
  return whole === 0 ? "<unknown>" : `${Math.round((quantityMilliValue(used) / whole) * 100)}%`;
}
