/**
 * Watches the containers that write during an update's trial. The trial lasts only while each of them ends by itself soon
 * after its start. A version that runs on may acknowledge writes, also if it is never Ready.
 */
import type { ObservedPod, PodContainer } from "#agent/pod/observed-pod.ts";
import { runTimeMs } from "#agent/pod/restart.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import type { KeptRecords } from "./kept-records.ts";
import { type KeptRecord, runsUpdate, shortRunMs } from "./plan.ts";

/** The exit codes after SIGKILL, SIGTERM or the end of the engine. */
const killedCodes: readonly number[] = [137, 143, 255];

export class TrialRuns {
  readonly #records: KeptRecords;
  readonly #findVolume: (pod: Pod, claim: string) => string | undefined;
  /** The runs that this process has begun and not seen ending, as `<pod's uid>/<container>`. */
  readonly #open = new WeakMap<KeptRecord["volumes"], Set<string>>();

  constructor(records: KeptRecords, findVolume: (pod: Pod, claim: string) => string | undefined) {
    this.#records = records;
    this.#findVolume = findVolume;
  }

  /** Records the run before it begins. If a power cut or a restart hides its end, the record stays without the proof. */
  async beforeStart(pod: Pod, container: string): Promise<void> {
    const record = this.#findTrial(pod, container);
    if (record === undefined) return;
    const open = this.#openRunsOf(record);
    const isEndUnknown = open.has(runKey(pod, container)) || (open.size === 0 && record.hasOnlyCrashed !== true);
    open.add(runKey(pod, container));
    await this.#records.put(isEndUnknown ? { ...record, state: "kept" } : { ...record, hasOnlyCrashed: false });
  }

  async beforeStop(pod: Pod, container: string): Promise<void> {
    const record = this.#findTrial(pod, container);
    if (record !== undefined) await this.#records.put({ ...record, state: "kept" });
  }

  async podObserved(pod: Pod, { containers }: ObservedPod): Promise<void> {
    for (const [name, [latest]] of Map.groupBy(containers, (each) => each.name)) {
      const record = this.#findTrial(pod, name);
      if (record === undefined || latest === undefined) continue;
      const open = this.#openRunsOf(record);
      const key = runKey(pod, name);
      if (latest.state !== "exited" && open.has(key)) continue;
      if (!hasEndedEarly(latest)) await this.#records.put({ ...record, state: "kept" });
      else if (open.delete(key) && open.size === 0) await this.#records.put({ ...record, hasOnlyCrashed: true });
    }
  }

  /** Returns the trial of the pod's update, if the container can write to one of its volumes. */
  #findTrial(pod: Pod, container: string): KeptRecord | undefined {
    const { volumeMounts = [] } = containersOf(pod).find(({ name }) => name === container) ?? {};
    for (const volume of pod.spec.volumes ?? []) {
      const claim = claimOfVolume(pod, volume);
      if (claim === undefined || !volumeMounts.some(({ name, readOnly }) => name === volume.name && !readOnly))
        continue;
      const record = this.#records.find(this.#findVolume(pod, claim.name) ?? "");
      if (record?.state === "trial" && runsUpdate(pod, record.update)) return record;
    }
    return undefined;
  }

  /** All states of one record have the same list of volumes. */
  #openRunsOf({ volumes }: KeptRecord): Set<string> {
    return this.#open.getOrInsert(volumes, new Set());
  }
}

function runKey({ metadata }: Pod, container: string): string {
  return `${metadata.uid}/${container}`;
}

function hasEndedEarly(container: PodContainer): boolean {
  const { state, exitCode, outOfMemory } = container;
  return state === "exited" && (outOfMemory || !killedCodes.includes(exitCode)) && runTimeMs(container) < shortRunMs;
}
