/** Removes the objects of the doctor's runs: its own, and those of runs that were killed. */
import { type Namespace, namespaceResource } from "#api/kinds/namespace.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { boardLabel } from "#api/volume-names.ts";
import { isConflict, isNotFound } from "#client/refusal.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { poll } from "#lib/poll.ts";
import { doctorLabel, runPrefix } from "./doctor-objects.ts";
import { heartbeatAnnotation, type RunContext, retryRequest } from "./doctor-run.ts";

/** A doctor run counts as killed if its heartbeat has not changed for this long. */
const silenceMs = 10_000;
/** How long to wait without any object disappearing. After that, a board must be offline or stuck. */
const stallMs = 10_000;
const pollMs = 250;

/** The namespaces of all doctor runs, as listed at one moment. */
export interface SeenRuns {
  readonly atMs: number;
  readonly namespaces: readonly Namespace[];
}

export async function listRuns({ client, io }: RunContext): Promise<SeenRuns> {
  const { items } = await retryRequest(io, () => client.list(namespaceResource, { labelSelector: doctorLabel }));
  // Check the name too, because a user may have copied the label to another namespace.
  return { atMs: io.nowMs(), namespaces: items.filter(({ metadata }) => metadata.name.startsWith(runPrefix)) };
}

/** Returns the doctor runs in `before` whose heartbeat has stopped. Waits only until that is certain. */
export async function findKilledRuns(
  context: RunContext,
  before: SeenRuns,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const beatOf = ({ metadata }: Namespace) => `${metadata.name} ${metadata.annotations?.[heartbeatAnnotation]}`;
  const beats = new Set(before.namespaces.map(beatOf));
  return poll(context.io, { everyMs: 4 * pollMs }, async () => {
    if (beats.size === 0 || signal.aborted) return [];
    const { atMs, namespaces } = await listRuns(context);
    const silent = namespaces.filter((namespace) => beats.has(beatOf(namespace)));
    const isCertain = silent.every(({ metadata }) => metadata.deletionTimestamp !== undefined);
    return (isCertain || atMs - before.atMs >= silenceMs) && silent.map(({ metadata }) => metadata.name);
  });
}

/** Deletes the objects of these doctor runs and waits for that. Returns the leftovers, which the fleet removes later. */
export async function removeRuns(context: RunContext, names: readonly string[]): Promise<readonly string[]> {
  const { client, io } = context;
  for (const name of names) {
    for (const remove of [
      () => client.delete(namespaceResource, { name }),
      () => client.delete(storageClassResource, { name }),
    ]) {
      await retryRequest(io, remove).catch((thrown: unknown) => {
        // Deleting a namespace that is already terminating gives a conflict.
        if (!isNotFound(thrown) && !isConflict(thrown)) throw thrown;
      });
    }
  }
  const { pods, others } = await waitForRemoval(context, names);
  if (pods.length === 0) return others;
  // Force the deletion. An offline board removes the pods' containers when it reconnects.
  await inParallel(pods, 8, async (pod) => {
    await retryRequest(io, () => client.remove(podResource, pod, { gracePeriodSeconds: 0 }));
  });
  return (await waitForRemoval(context, names)).others;
}

interface Leftovers {
  readonly pods: readonly Pod[];
  /** The names of namespaces and volumes, for display. */
  readonly others: readonly string[];
}

async function waitForRemoval(context: RunContext, names: readonly string[]): Promise<Leftovers> {
  const { io } = context;
  let fewest = { count: Number.POSITIVE_INFINITY, atMs: 0 };
  let count = 0;
  return poll(io, { everyMs: () => Math.min(pollMs + 5 * count, 2_000) }, async () => {
    const remains = await retryRequest(io, () => listLeftovers(context, names));
    count = remains.pods.length + remains.others.length;
    if (count < fewest.count) fewest = { count, atMs: io.nowMs() };
    return (count === 0 || io.nowMs() - fewest.atMs >= stallMs) && remains;
  });
}

async function listLeftovers({ client }: RunContext, names: readonly string[]): Promise<Leftovers> {
  const pods: Pod[] = [];
  const others: string[] = [];
  for (const name of names) {
    if ((await client.find(namespaceResource, { name })) === undefined) continue;
    others.push(`namespace ${name}`);
    pods.push(...(await client.list(podResource, { namespace: name })).items);
  }
  for (const { metadata, spec } of (await client.list(persistentVolumeResource)).items) {
    if (names.includes(spec.storageClassName ?? ""))
      others.push(`persistentvolume ${metadata.name} on ${metadata.labels?.[boardLabel]}`);
  }
  return { pods, others };
}
