/** The facts about a container from which its log files and links are named. */

import { parseTime } from "#api/meta/time.ts";
import type { PodOwner } from "#api/rules/pod-owner.ts";
import { contentVersion } from "#lib/content-version.ts";
import { kernelMs } from "#lib/dates.ts";
import { resourceWithoutLabel } from "#migrations/contract/container-labels.ts";
import type { BoardRun } from "#protocol/log-runs.ts";
import { label } from "../pod/observed-pod.ts";
import { engineIdOf, type RuntimeContainer } from "../ports/runtime.ts";

export interface LoggedContainer extends BoardRun {
  readonly id: string;
  readonly namespace: string;
  readonly podUid: string;
  /** The pod's workload, or the pod itself if it has none. */
  readonly owner: PodOwner;
  readonly attempt: string;
  readonly logFile: string | undefined;
}

/** Matches names that are safe in log paths. Valid API names have no slash, underscore or leading dot. */
const fileName = /^[a-z0-9][a-z0-9.-]*$/i;

/** Reads a container's log metadata. Undefined for a sandbox, a container that never ran, or invalid labels. */
export function readLogMetadata(container: RuntimeContainer): LoggedContainer | undefined {
  const { id, labels, state, startedAtMs, finishedAtMs, exitCode, logFile } = container;
  const [namespace = "", pod = "", podUid = "", name = "", attempt = ""] = [
    ...[label.namespace, label.pod, label.uid, label.container, label.attempt],
  ].map((key) => labels[key]);
  const [resource = resourceWithoutLabel(logFile), owner = pod] = labels[label.workload]?.split("/") ?? [];
  const areNames = [namespace, pod, podUid, name, attempt, resource, owner].every((text) => fileName.test(text));
  if (!areNames || startedAtMs === undefined) return undefined;
  return {
    id,
    run: id === engineIdOf(id) ? id.slice(0, 12) : contentVersion(id).slice(0, 12),
    namespace,
    pod,
    podUid,
    container: name,
    attempt,
    logFile,
    startMs: kernelMs(startedAtMs),
    podCreatedMs: parseTime(labels[label.created] ?? ""),
    version: fileName.exec(labels[label.version] ?? "")?.[0],
    owner: { resource, name: owner },
    ...(state === "exited" && { endMs: kernelMs(finishedAtMs ?? startedAtMs), exitCode }),
  };
}
