/**
 * Volumes of which each board has its own. A pod template names the volume as if it were a claim, and the pod of each
 * board gets that board's claim. Such a claim belongs to its board for good: it is neither moved nor copied.
 */
import type { Volume } from "../../kinds/volume.ts";

interface Marked {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/**
 * On a DaemonSet's pod template: `data,media=5Gi`. Each of these `claimName`s stands for one claim on each board, which is
 * created with the board's first pod, and requests that size.
 */
export const perBoardClaimsAnnotation = "bramble.io/per-board-claims";

/** A claim's label: the board whose own data it holds. */
export const ownBoardLabel = "bramble.io/own-board";

/** Returns the board that the claim belongs to; undefined for a claim that may be on any board. */
export function ownBoardOf({ metadata }: { readonly metadata: Marked }): string | undefined {
  return metadata.labels?.[ownBoardLabel];
}

/** The name of a board's claim, such as `data.shed`. No name from a Compose file has a dot, so none can collide with it. */
export function namePerBoardClaim(volume: string, board: string): string {
  return `${volume}.${board}`;
}

/** Returns the name by which templates call a board's claim; undefined for other claims. */
export function perBoardVolumeOf(claim: {
  readonly metadata: Marked & { readonly name?: string | undefined };
}): string | undefined {
  const { name = "" } = claim.metadata;
  const suffix = namePerBoardClaim("", ownBoardOf(claim) ?? "");
  return ownBoardOf(claim) !== undefined && name.endsWith(suffix) ? name.slice(0, -suffix.length) : undefined;
}

/** Reads `perBoardClaimsAnnotation`: the volumes' names, each with its size if it has one. */
export function readPerBoardVolumes(metadata: Marked | undefined): ReadonlyMap<string, string | undefined> {
  const items = (metadata?.annotations?.[perBoardClaimsAnnotation] ?? "").split(",").filter((item) => item !== "");
  return new Map(items.map((item) => item.split("=")).map(([name = "", size]) => [name, size]));
}

/** Gives a pod's volumes the claims of `board` in place of the names that `isPerBoard` accepts. */
export function withClaimsOfBoard(
  volumes: readonly Volume[],
  board: string,
  isPerBoard: (claimName: string) => boolean,
): Volume[] {
  return volumes.map((volume) => {
    const { persistentVolumeClaim: claim } = volume;
    if (claim === undefined || !isPerBoard(claim.claimName)) return volume;
    return { ...volume, persistentVolumeClaim: { ...claim, claimName: namePerBoardClaim(claim.claimName, board) } };
  });
}
