/** The leader's order to keep a volume's data before an update (`docs/design/updates.md`). */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";

/** On PersistentVolumes, by the leader: the ImageUpdate, and the ID of the update before which the board keeps the data. */
export const keepOrderAnnotation = "bramble.io/keep-for-update";

/**
 * `prepare`: boards copy beside the writers. `pause`: they pause the writers, and finish their copies. `resume`: all boards
 * have paused, so the copies are from one moment. `keep`: both of these steps at once, for volumes of one board.
 */
const stages = ["prepare", "pause", "resume", "keep"] as const;

/** The volumes of several services are kept when the leader says so. Those of one are kept when its new pod asks. */
export interface KeepTogether {
  /** Increases with each attempt. Boards repeat it in their answers. */
  readonly round: number;
  readonly stage: (typeof stages)[number];
  /** All claims that are kept, on any board. */
  readonly claims: readonly string[];
}

export interface KeepOrder {
  /** The name of an ImageUpdate in the namespace of the volume's claim. */
  readonly owner: string;
  readonly update: string;
  readonly together?: KeepTogether | undefined;
}

export function formatKeepOrder({ owner, update, together }: KeepOrder): string {
  const more = together === undefined ? [] : [together.round, together.stage, together.claims.join()];
  return [owner, update, ...more].join("/");
}

export function readKeepOrder({ metadata }: PersistentVolume): KeepOrder | undefined {
  const text = metadata.annotations?.[keepOrderAnnotation] ?? "";
  const [, owner, update, round, named, claims] = /^([^/]+)\/(\w+)(?:\/(\d+)\/(\w+)\/([^/]+))?$/.exec(text) ?? [];
  if (owner === undefined || update === undefined) return undefined;
  if (claims === undefined) return { owner, update };
  const stage = stages.find((each) => each === named);
  return stage && { owner, update, together: { round: Number(round), stage, claims: claims.split(",") } };
}

/**
 * Tells a user how to get the data from before an undone update back. `entry` is its ID in the trash. `claims` are those of
 * several services, which return together.
 */
export function describeKeptOffer(
  entry: string,
  claims?: readonly string[],
): { readonly message: string; readonly command: string } {
  const command = `bramble volume trash restore ${entry} --replace`;
  const data = claims === undefined ? "its data" : `the data of ${claims.join(", ")}`;
  const remedy = `To return to the data from before the update, and put the present data into the trash, run \`${command}\``;
  return { message: `the update was undone, but ${data} stayed, because it may have new entries. ${remedy}`, command };
}

export const lostDataText =
  "the update was undone, but the trash no longer has the data from before it. If the earlier version cannot use the present data, restore a backup";

export const returnedDataText =
  "the update was undone, and its claims have returned to the data from before it. The trash has what the new version wrote";
