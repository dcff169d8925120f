/** Reports the lasting containers that had to be replaced. */
import { containersKeptCondition } from "#api/kinds/pod-disruption.ts";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import { label, type ObservedPod } from "./observed-pod.ts";

export function describeLostFiles(name: string, why: string): string {
  return `${name} got a new container, because ${why}. The files that it had written outside its mounts are lost: keep such files in a volume`;
}

export function lostFilesConditions({ containers }: ObservedPod): PodCondition[] {
  // The latest run comes last, and so wins.
  const losses = new Map(
    containers.toReversed().flatMap(({ name, labels }) => {
      const why = labels[label.replacedBecause];
      return why === undefined ? [] : [[name, describeLostFiles(name, why)] as const];
    }),
  );
  if (losses.size === 0) return [];
  const message = [...losses.values()].sort().join("; ");
  return [{ type: containersKeptCondition, status: "False", reason: "ContainerReplaced", message }];
}
