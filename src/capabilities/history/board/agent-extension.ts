/** Notes what happens to pods while no voter sees it, and why the board shuts down. */

import type { BoardContext } from "#agent/board-context.ts";
import type { AgentExtension } from "#agent/extension.ts";
import { workloadOf } from "#agent/pod/observed-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { BoardJournal } from "./board-journal.ts";
import type { Stop } from "./plan.ts";

export interface HistoryExtensionOptions {
  readonly bootId: string;
  readonly slice: () => BoardContext["desired"]["slice"]["value"];
  readonly isCutOff: () => boolean;
}

export function historyExtension(
  journal: Pick<BoardJournal, "note" | "noteStop">,
  { bootId, slice, isCutOff }: HistoryExtensionOptions,
): AgentExtension {
  /** The ids of each pod's failed containers, as last seen. */
  const failedIds = new Map<string, readonly string[]>();
  return {
    podSeen(pod, status) {
      const { uid = "", deletionTimestamp } = pod.metadata;
      const known = failedIds.get(uid);
      const failures = listFailures(status);
      if (known !== undefined && status === undefined) return;
      failedIds.set(
        uid,
        failures.map(({ id }) => id),
      );
      // What the first look shows has happened before this process began.
      if (known === undefined || deletionTimestamp !== undefined || !isCutOff()) return;
      for (const { id, ...failure } of failures)
        if (!known.includes(id)) journal.note({ type: "crash", ...describePod(pod), ...failure });
    },
    podGone: (uid) => void failedIds.delete(uid),
    beforeShutDown: () => journal.noteStop(explainShutdown(slice().objects, bootId)),
  };
}

export function describePod(pod: Pod) {
  const { namespace = "default", name } = pod.metadata;
  const [resource, workload] = workloadOf(pod)?.split("/") ?? [];
  const owner = resource === undefined || workload === undefined ? undefined : { resource, name: workload };
  return { namespace, pod: name, application: findGroup(pod.metadata)?.name ?? workload, workload: owner };
}

function listFailures(status: PodStatus | undefined) {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap((each) => {
    const end = each.state?.terminated ?? each.lastState?.terminated;
    if (end === undefined || end.exitCode === 0 || end.reason === stoppedByOrder) return [];
    return {
      // A Compose service's container keeps its id when it starts again.
      id: `${end.containerID} ${end.startedAt} ${end.finishedAt}`,
      container: each.name,
      exitCode: end.exitCode,
      outOfMemory: end.reason === "OOMKilled",
    };
  });
}

function explainShutdown(objects: readonly SliceObject[], bootId: string): Stop {
  const hasOrder = (wanted: string, field: string, value: string) =>
    objects.some(({ kind, spec }) => kind === wanted && isPlainObject(spec) && spec[field] === value);
  if (hasOrder("Upgrade", "step", "start") && hasOrder("Upgrade", "target", "system")) return "upgraded";
  return hasOrder("Reboot", "bootID", bootId) ? "ordered" : "shutDown";
}
