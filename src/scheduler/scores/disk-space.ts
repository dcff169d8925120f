/**
 * Prefers boards whose disk has space for all their claims plus the pod's. Claim sizes are not enforced, so other
 * boards are not excluded.
 */
import { diskBytes } from "#api/rules/volumes/matching-volume.ts";
import type { Score } from "../candidate.ts";
import { bytesToCreate, volumesToCreate } from "../new-volumes.ts";

export const diskSpace: Score = {
  name: "disk-space",
  // This weight exceeds all others together, because a volume stays on the board where it is created.
  weight: 10,
  rate({ unbound }, { node }) {
    if (unbound === undefined) return 0;
    const bytes = bytesToCreate(volumesToCreate(unbound, node));
    return bytes === 0 || unbound.claimedBytes(node.metadata.name) + bytes <= diskBytes(node) ? 100 : 0;
  },
};
