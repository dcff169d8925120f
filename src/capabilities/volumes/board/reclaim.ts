/** Gives up the directories of deleted volumes once no pod of the board uses them. */

import { dirname } from "node:path";
import type { AgentContext } from "../../../agent/agent-context.ts";
import type { SliceView } from "../../../agent/slice/slice-view.ts";
import { ownDirectory } from "../../../agent/volumes/own-directory.ts";
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { boardsToReclaim } from "../../../api/rules/volumes/reclaiming.ts";
import { boardLabel } from "../../../api/volume-names.ts";
import { withDiskRemedy } from "../../../lib/disk-faults.ts";
import { messageOf } from "../../../lib/errors.ts";
import { reclaimData } from "./reclaim-data.ts";

type ReclaimerContext = Pick<AgentContext, "node" | "slice" | "mounts" | "directories" | "events" | "report">;

export class VolumeReclaimer {
  readonly #context: ReclaimerContext;
  readonly #reported = new Set<string>();
  readonly #usedBy = new Map<string, readonly string[]>();
  #pending: Promise<void> = Promise.resolve();

  constructor(context: ReclaimerContext) {
    this.#context = context;
  }

  /** Records the volumes that the pod uses according to the slice, until the pod is gone. */
  note(pod: Pod, slice: SliceView): void {
    const names = volumesOf(pod, slice);
    // A claim may name any volume, and must not keep that of another namespace from being moved, restored or deleted.
    const { uid = "", namespace } = pod.metadata;
    const isOwn = (name: string) => (slice.persistentVolume(name)?.spec.claimRef?.namespace ?? namespace) === namespace;
    if (names.length > 0) this.#usedBy.set(uid, names.filter(isOwn));
  }

  /** Nothing of the pod is left on the board. */
  podGone(uid: string): void {
    this.#usedBy.delete(uid);
  }

  /** Whether one of the recorded pods that `counts` uses the volume. */
  isUsed(volume: string, counts: (uid: string) => boolean): boolean {
    return Array.from(this.#usedBy).some(([uid, names]) => names.includes(volume) && counts(uid));
  }

  /** Removes or empties directories one after another. `isConfirmed`: a voter says that the slice is current. */
  check(slice: SliceView, isConfirmed: boolean): void {
    const used = new Set(Array.from(this.#usedBy.values()).flat());
    for (const volume of slice.persistentVolumes) {
      const { name, uid = "", deletionTimestamp } = volume.metadata;
      // An old slice may ask for what has been done: a directory of a server can serve another claim by now.
      const isReclaimed = isConfirmed && boardsToReclaim(volume).includes(this.#context.node);
      if (used.has(name) || !(isReclaimed || deletionTimestamp !== undefined)) continue;
      const id = isReclaimed ? idOf(volume) : uid;
      if (this.#reported.has(id)) continue;
      this.#reported.add(id);
      this.#pending = this.#pending.then(() => (isReclaimed ? this.#reclaim(volume, id) : this.#remove(volume)));
    }
  }

  async #reclaim(volume: PersistentVolume, id: string): Promise<void> {
    const { events, report, node, slice } = this.#context;
    const { name, uid = "" } = volume.metadata;
    // Others were reclaimed first, which may have taken long: by now, a person can have given this one to another claim.
    const current = slice().persistentVolume(name);
    const isDue = current !== undefined && idOf(current) === id && boardsToReclaim(current).includes(node);
    if (!isDue) {
      this.#reported.delete(id);
      return;
    }
    try {
      await reclaimData(volume, this.#context);
      report({ type: "volumeGone", name, uid });
    } catch (thrown) {
      this.#reported.delete(id);
      const subject = { kind: "PersistentVolume", name, uid };
      events.recordOf(subject, "Warning", "VolumeFailedRecycle", `Recycle failed: ${messageOf(thrown)}`);
    }
  }

  async #remove(volume: PersistentVolume): Promise<void> {
    const { directories, events, report, node } = this.#context;
    const { name, uid = "", labels } = volume.metadata;
    const directory = ownDirectory(volume, directories.volumesDirectory);
    if (directory === undefined) return;
    try {
      // As in Kubernetes, retained data outlasts its PersistentVolume, which a person may create again.
      if (volume.spec.persistentVolumeReclaimPolicy !== "Retain") {
        await directories.calls.requireAnswer(dirname(directory));
        await directories.giveUp(directory, "deleted");
      }
      // Boards that keep a copy, or had the volume before, get it in their slices, too.
      if ((labels?.[boardLabel] ?? node) === node) report({ type: "volumeGone", name, uid });
    } catch (thrown) {
      this.#reported.delete(uid);
      const message = `cannot move ${directory} to the trash: ${withDiskRemedy(thrown)}`;
      events.recordOf({ kind: "PersistentVolume", name, uid }, "Warning", "VolumeFailedDelete", message);
    }
  }

  async settled(): Promise<void> {
    await this.#pending;
  }
}

/** A volume can be recycled again after its next claim. */
function idOf({ metadata, spec }: PersistentVolume): string {
  return `${metadata.uid} ${spec.claimRef?.uid}`;
}

function volumesOf(pod: Pod, slice: SliceView): string[] {
  const namespace = pod.metadata.namespace ?? "";
  return claimsOfPod(pod).flatMap(({ name }) => slice.claim(namespace, name)?.spec.volumeName ?? []);
}
