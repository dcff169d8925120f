/** The location of a service's bind mounts depends on where the file is applied. A later apply must not move them. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { Conversion } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

/** On a workload with bind mounts: `BOARD:FOLDER` for a folder in place, `BOARD` for absolute paths, or `claims`. */
export const dataPlaceAnnotation = "bramble.io/compose-data";

export function bindMountLocation(pod: DraftPod, { options, project }: Conversion): string | undefined {
  if (pod.isGlobal) return undefined;
  if (pod.dataPaths.values().some((mount) => mount.get("source")?.isRelativePath))
    return `${options.board}:${project.folder}`;
  if (pod.dataPaths.size > 0) return options.board ?? "claims";
  return pod.hasFolderClaim ? "claims" : undefined;
}

/** Why applying `next` would move the data of `live`, with the remedy; undefined if the data stays in place. */
export function explainDataMove(live: PlainObject, next: PlainObject): string | undefined {
  const [before, after] = [live, next].map(({ metadata }) => metadata.annotations?.[dataPlaceAnnotation]);
  if (before === undefined || after === undefined || before === after) return undefined;
  // No data moves if only the folder was added or removed, as when a file gets its first relative path.
  if (after.startsWith(`${before}:`) || before.startsWith(`${after}:`)) return undefined;
  const describeLocation = (place: string) => {
    const [board, ...folder] = place.split(":");
    return place === "claims"
      ? "the fleet's choice of a board"
      : `${folder.length > 0 ? `${folder.join(":")} of ` : ""}the board ${board}`;
  };
  return `${next.metadata.name} would lose sight of its data, which would change from ${describeLocation(before)} to ${describeLocation(after)}: apply the file from the same folder and board as before`;
}
