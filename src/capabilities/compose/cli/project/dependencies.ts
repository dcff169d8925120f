/** Reads `depends_on` back from a project's workloads. */
import { z } from "zod";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { annotationItems, startsAfterAnnotation } from "../../contract/annotations.ts";
import type { DataWorkload } from "../../contract/workload-data.ts";

const specSchema = z.object({
  template: z.object({ metadata: z.object({ annotations: z.record(z.string(), z.string()) }) }),
});

export function listDependencies({ object }: DataWorkload): readonly { app: string; state: string }[] {
  const metadata = specSchema.safeParse(object["spec"]).data?.template.metadata ?? {};
  return annotationItems(metadata, startsAfterAnnotation).map((item) => {
    const [name = "", state = "started"] = item.split("=");
    return { app: name.split("/")[0] ?? name, state };
  });
}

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
    const needed = own.flatMap(listDependencies).flatMap(({ app }) => visit(app));
    const stopped = own.filter(({ object }) => readWorkloadState(object) === "stopped");
    return [...needed, ...(chosen.some(isService) ? chosen.filter(isService) : stopped)];
  }
  return chosen.flatMap(({ service }) => visit(service));
}
