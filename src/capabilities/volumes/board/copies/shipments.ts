/** Decides which volumes a board sends together, and to which keepers. Pure. */
import { verificationRequests } from "../../contract/copy-verification.ts";
import { listKeepersToSendTo } from "./plan.ts";
import type { PlannedVolume } from "./ports.ts";

/** The volumes that are copied to one board together, with one pause of their pods. */
export interface Shipment {
  readonly keeper: string;
  readonly volumes: readonly PlannedVolume[];
}

/**
 * Groups the volumes to send, by keeper. `present` names those whose directories exist. A group waits while one of its
 * volumes cannot be sent, so that the keeper's copies stay from the same moment.
 */
export function planShipments(
  volumes: readonly PlannedVolume[],
  board: string,
  present: ReadonlySet<string>,
): Shipment[] {
  const own = volumes.filter(({ plan, isDeleted }) => plan.source === board && !isDeleted);
  const isDue = ({ name, plan }: PlannedVolume, keeper: string) =>
    present.has(name) && listKeepersToSendTo(plan, board).includes(keeper);
  return own
    .flatMap((volume) => volume.plan.keepers.map((keeper) => ({ volume, keeper })))
    .flatMap(({ volume, keeper }) => {
      const group = findVolumesSentTogether(volume, own, keeper);
      return group[0] === volume && group.every((member) => isDue(member, keeper)) ? [{ keeper, volumes: group }] : [];
    });
}

/** Finds this volume's group, sorted by name. One plan naming the other is enough, as plans update one by one. */
function findVolumesSentTogether(
  volume: PlannedVolume,
  volumes: readonly PlannedVolume[],
  keeper: string,
): PlannedVolume[] {
  const hasJoined = ({ plan }: PlannedVolume) => plan.group?.keepers.includes(keeper) === true;
  if (!hasJoined(volume)) return [volume];
  const listsInGroup = (one: PlannedVolume, { claim }: PlannedVolume) =>
    one.claim.namespace === claim.namespace && one.plan.group?.claims.includes(claim.name) === true;
  const group = new Set([volume]);
  // The loop also visits the volumes that it adds.
  for (const member of group) {
    for (const other of volumes.filter(hasJoined))
      if (listsInGroup(member, other) || listsInGroup(other, member)) group.add(other);
  }
  return [...group].sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Returns a key of all settings that a sender depends on. The sender is replaced when the key changes. */
export function shipmentKey({ keeper, volumes }: Shipment): string {
  const keys = volumes.map(({ name, claim, plan, verify }) => {
    const { epoch, round, intervalMs, mayBeEmpty, moveTo } = plan;
    const requests = verificationRequests(plan, verify, keeper);
    return [name, claim, epoch, round, intervalMs, mayBeEmpty, moveTo === keeper, requests];
  });
  return JSON.stringify([keeper, keys]);
}
