/** The paths in backups that a board's pods mount. The board gets them in its slice, and does not create them empty. */

import { quote } from "shlex";
import { z } from "zod";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { normalizeAbsolutePath } from "#api/rules/volumes/data-path.ts";
import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";

/** The kind of the object in a slice. It has the board's name, and is not stored in the API. */
export const savedPathsKind = "SavedPaths";

const savedPathSchema = z.object({
  path: z.string(),
  /** The board from which the path was last saved. */
  board: z.string(),
  schedule: z.string(),
  /** Set if that is another board, which is connected. It then has newer data than the backup. */
  isOnOtherBoard: z.boolean().optional(),
});
export type SavedPath = z.infer<typeof savedPathSchema>;

export const savedPathsSchema = z.object({ paths: z.array(savedPathSchema) });

/** Lists the pod's `hostPath`s, also read-only ones and those of its claims' volumes. Mounting one may create it. */
export function listMountedHostPaths(
  pod: Pod,
  volumeOfClaimNamed: (name: string) => PersistentVolume | undefined,
): string[] {
  return (pod.spec.volumes ?? []).flatMap((volume) => {
    const claim = claimOfVolume(pod, volume);
    const hostPath = claim === undefined ? volume.hostPath : volumeOfClaimNamed(claim.name)?.spec.hostPath;
    return normalizeAbsolutePath(hostPath?.path ?? "") ?? [];
  });
}

export function formatPathRestoreCommand({ path, board }: BoardPath, ...options: readonly string[]): string {
  return ["bramble backup restore path", quote(path), "--board", board, ...options].join(" ");
}

/** Tells why a pod on `node` waits for a path, and how it goes on. */
export function describeMissingPath(saved: SavedPath, node: string): string {
  const { path, board, schedule, isOnOtherBoard } = saved;
  const restore = formatPathRestoreCommand(saved, ...(board === node ? [] : ["--to", node]), "--schedule", schedule);
  const source = board === node ? "If its disk is not mounted, mount it" : `It was saved from ${board}`;
  const newest = isOnOtherBoard === true ? ", which has its newest data: run the pod there with a nodeSelector" : "";
  return [
    `${path} is missing on ${node}, but a backup has it, so the pod does not start without it`,
    `${source}${newest}`,
    `To restore it: \`${restore}\``,
    `To start empty, create it on ${node}, as with \`mkdir -p ${quote(path)}\``,
  ].join(". ");
}

/** A pod of a DaemonSet or a BoardJob has data of its own on each board. */
export function runsOnEachBoard(pod: Pod): boolean {
  return ["DaemonSet", "BoardJob"].includes(controllerOf(pod)?.kind ?? "");
}
