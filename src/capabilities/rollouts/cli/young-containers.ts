/** A container without a probe counts as ready as soon as it starts, even if it crashes a moment later. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { parseTime } from "#api/meta/time.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { readSelectedPods } from "../contract/history/read-history.ts";

const youngMs = 5_000;
const observationMs = 2_000;

/** Watches the containers that have just started without a probe for a moment. Returns whether they all still run. */
export async function confirmYoungContainers(session: ObjectSession, workload: PlainObject): Promise<boolean> {
  const readRuns = async () =>
    ((await readSelectedPods(session.request, workload)) ?? []).filter(isPodActive).flatMap(listRuns);
  // The board's clock may be ahead or behind.
  const young = (await readRuns()).filter(({ startedMs }) => Math.abs(session.io.nowMs() - startedMs) < youngMs);
  if (young.length === 0) return true;
  await session.io.pause(observationMs);
  const later = new Set((await readRuns()).map(({ id }) => id));
  return young.every(({ id }) => later.has(id));
}

/** Lists the pod's running containers that have no probe for their start. A restart gives a container another id. */
function listRuns({ metadata, spec, status }: Pod): readonly { readonly id: string; readonly startedMs: number }[] {
  return (status.containerStatuses ?? []).flatMap(({ name, restartCount, state: { running } }) => {
    const { readinessProbe, startupProbe } = spec.containers.find((container) => container.name === name) ?? {};
    const startedMs = parseTime(running?.startedAt ?? "");
    if (startedMs === undefined || readinessProbe !== undefined || startupProbe !== undefined) return [];
    return { id: `${metadata.uid} ${name} ${restartCount}`, startedMs };
  });
}
