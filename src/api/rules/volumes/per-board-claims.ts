/**
 * Volumes of which each board has its own. A pod template names the volume as if it were a claim, and the pod of each
 * board gets that board's claim. Such a claim belongs to its board for good: it is neither moved nor copied.
 */
import type { Volume } from "../../kinds/volume.ts";

interface Marked {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

interface NamedClaim {
  readonly metadata: Marked & { readonly name?: string | undefined };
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
export function perBoardVolumeOf(claim: NamedClaim): string | undefined {
  const { name = "" } = claim.metadata;
  const suffix = namePerBoardClaim("", ownBoardOf(claim) ?? "");
  return ownBoardOf(claim) !== undefined && name.endsWith(suffix) ? name.slice(0, -suffix.length) : undefined;
}

/** Names claims for a message. The claims that the boards have of one volume count as one: `data (on 48 boards)`. */
export function summarizeClaims(claims: readonly NamedClaim[]): string[] {
  const counts = Map.groupBy(claims, perBoardVolumeOf);
  const names = claims.map((claim) => {
    const volume = perBoardVolumeOf(claim);
    const count = volume === undefined ? 1 : (counts.get(volume)?.length ?? 1);
    return count === 1 ? `${claim.metadata.name}` : `${volume} (on ${count} boards)`;
  });
  return [...new Set(names)];
}

/** Says why a board's own claim cannot go to `board`; undefined if it may. */
export function explainOtherBoard(claim: NamedClaim, board: string | undefined): string | undefined {
  const own = ownBoardOf(claim);
  if (own === undefined || board === undefined || board === own) return undefined;
  return `${claim.metadata.name} has the data of ${own} alone, and only the pods of that board use it, so it cannot go to ${board}`;
}

/** Reads `perBoardClaimsAnnotation`: the volumes' names, each with its size if it has one. */
export function readPerBoardVolumes(metadata: Marked | undefined): ReadonlyMap<string, string | undefined> {
  const items = (metadata?.annotations?.[perBoardClaimsAnnotation] ?? "").split(",").filter((item) => item !== "");
  return new Map(items.map((item) => item.split("=")).map(([name = "", size]) => [name, size]));
}

export function formatPerBoardVolumes(volumes: Iterable<readonly [string, string | undefined]>): string {
  return Array.from(volumes, ([name, size]) => (size === undefined ? name : `${name}=${size}`)).join(",");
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
