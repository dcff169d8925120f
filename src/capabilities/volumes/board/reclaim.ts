/** Reclaims the directories of deleted volumes once no pod of the board uses them. */

import { dirname } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardsToReclaim } from "#api/rules/volumes/reclaiming.ts";
import { boardLabel } from "#api/volume-names.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { messageOf } from "#lib/errors.ts";
import { findProvisionedDirectory } from "./own-directory.ts";
import type { TrashFilesContext } from "./trash/trash-files.ts";

interface ReclaimerContext
  extends Pick<AgentContext, "node" | "slice" | "mounts" | "events" | "report">,
    TrashFilesContext {}

export class VolumeReclaimer {
  readonly #context: ReclaimerContext;
  readonly #reported = new Set<string>();
  #pending: Promise<void> = Promise.resolve();

  constructor(context: ReclaimerContext) {
    this.#context = context;
  }

  /**
   * Removes or empties the directories of volumes that are not `used`, one after another. `isConfirmed`: a voter has
   * confirmed that the slice is current.
   */
  reclaimUnused(used: ReadonlySet<string>, isConfirmed: boolean): void {
    const volumes = [...this.#context.slice().persistentVolumes];
    this.#forgetGoneVolumes(volumes);
    for (const volume of volumes) {
      const { name, uid = "", deletionTimestamp } = volume.metadata;
      // Reclaims only with a confirmed state: an outdated one may name a directory that now serves another claim.
      const isReclaimed = isConfirmed && boardsToReclaim(volume).includes(this.#context.node);
      if (used.has(name) || !(isReclaimed || deletionTimestamp !== undefined)) continue;
      const id = isReclaimed ? reclaimKey(volume) : uid;
      if (this.#reported.has(id)) continue;
      this.#reported.add(id);
      this.#pending = this.#pending.then(() =>
        isReclaimed ? this.#reclaimVolume(volume, id) : this.#trashDeletedVolume(volume),
      );
    }
  }

  #forgetGoneVolumes(volumes: readonly PersistentVolume[]): void {
    if (this.#reported.size === 0) return;
    const present = new Set(volumes.flatMap((volume) => [volume.metadata.uid ?? "", reclaimKey(volume)]));
    for (const id of this.#reported) if (!present.has(id)) this.#reported.delete(id);
  }

  async #reclaimVolume(volume: PersistentVolume, id: string): Promise<void> {
    const { events, report, node, slice } = this.#context;
    const { name, uid = "" } = volume.metadata;
    // Reclaiming the other volumes may have taken long, and a user may have given this one to another claim since.
    const current = slice().persistentVolume(name);
    const isDue = current !== undefined && reclaimKey(current) === id && boardsToReclaim(current).includes(node);
    if (!isDue) {
      this.#reported.delete(id);
      return;
    }
    const subject = { kind: "PersistentVolume", name, uid };
    try {
      // Imported late, because few boards have such volumes.
      const { reclaimData } = await import("./reclaim-data.ts");
      if ((await reclaimData(volume, this.#context)) === "removed") {
        const message = `the files were removed for good: they are on another disk than the trash of ${node}, which has no room for them`;
        events.recordForSubject(subject, "Warning", "RemovedWithoutTrash", message);
      }
      report({ type: "volumeGone", name, uid });
    } catch (thrown) {
      this.#reported.delete(id);
      events.recordForSubject(subject, "Warning", "VolumeFailedRecycle", `Recycle failed: ${messageOf(thrown)}`);
    }
  }

  async #trashDeletedVolume(volume: PersistentVolume): Promise<void> {
    const { directories, events, report, node } = this.#context;
    const { name, uid = "", labels } = volume.metadata;
    const directory = findProvisionedDirectory(volume, directories.volumesDirectory);
    if (directory === undefined) return;
    try {
      // As in Kubernetes, retained data outlives its PersistentVolume, which a user may create again.
      if (volume.spec.persistentVolumeReclaimPolicy !== "Retain") {
        await directories.calls.requireAnswer(dirname(directory));
        await directories.moveToTrash(directory, "deleted");
      }
      // Only the volume's own board reports the deletion. Boards with copies or old data see the volume too.
      if ((labels?.[boardLabel] ?? node) === node) report({ type: "volumeGone", name, uid });
    } catch (thrown) {
      this.#reported.delete(uid);
      const message = `cannot move ${directory} to the trash: ${withDiskRemedy(thrown)}`;
      events.recordForSubject({ kind: "PersistentVolume", name, uid }, "Warning", "VolumeFailedDelete", message);
    }
  }

  async whenIdle(): Promise<void> {
    await this.#pending;
  }
}

/** Identifies one reclaim by the uids of volume and claim, because a volume can be recycled several times. */
function reclaimKey({ metadata, spec }: PersistentVolume): string {
  return `${metadata.uid} ${spec.claimRef?.uid}`;
}
