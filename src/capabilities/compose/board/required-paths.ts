/** Holds a pod back until the paths exist that its board must not create, such as the socket of a desktop session. */
import { stat } from "node:fs/promises";
import type { AgentContext } from "#agent/agent-context.ts";
import { MissingPathError } from "#agent/pod/step-error.ts";
import { requireResponsive } from "#agent/volumes/host-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { annotationItems, requiredPathsAnnotation } from "../contract/annotations.ts";

/** Throws `StepError` (`FailedMount`) for the first missing path. A path may be of any type. */
export async function requirePaths(pod: Pod, { mounts }: AgentContext): Promise<void> {
  const required = annotationItems(pod.metadata, requiredPathsAnnotation);
  for (const { name, hostPath } of pod.spec.volumes ?? []) {
    if (hostPath === undefined || !required.includes(name)) continue;
    await requireResponsive(hostPath.path, mounts);
    if ((await stat(hostPath.path).catch(() => undefined)) === undefined)
      throw new MissingPathError(
        hostPath.path,
        "so the pod waits for it: create it, or remove create_host_path: false",
      );
  }
}
