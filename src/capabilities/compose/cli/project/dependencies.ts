import { readWorkloadState } from "#api/rules/workload-state.ts";
import type { DataWorkload } from "../../contract/workload-data.ts";

/** Adds the stopped services that the chosen ones need, as Docker Compose does. Each follows those that it needs. */
export function withStoppedDependencies(
  chosen: readonly DataWorkload[],
  all: readonly DataWorkload[],
): readonly DataWorkload[] {
  const seen = new Set<string>();
  function visit(service: string): DataWorkload[] {
    if (seen.has(service)) return [];
    seen.add(service);
    const isService = (each: DataWorkload) => each.service === service;
    const own = all.filter(isService);
    const needed = own.flatMap(({ dependencies }) => dependencies).flatMap(({ app }) => visit(app));
    const stopped = own.filter(({ object }) => readWorkloadState(object) === "stopped");
    return [...needed, ...(chosen.some(isService) ? chosen.filter(isService) : stopped)];
  }
  return chosen.flatMap(({ service }) => visit(service));
}
