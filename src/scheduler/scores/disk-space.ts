/**
 * Prefers boards on whose disk all claims fit together with those of the pod. The sizes of claims are not enforced, so a
 * board without that space may serve as well.
 */
import { diskBytes } from "../../api/rules/volumes/matching-volume.ts";
import type { Score } from "../candidate.ts";
import { bytesToCreate, volumesToCreate } from "../new-volumes.ts";

export const diskSpace: Score = {
  name: "disk-space",
  // More than all others together: data stays where it once is.
  weight: 10,
  rate({ unbound }, { node }) {
    if (unbound === undefined) return 0;
    const bytes = bytesToCreate(volumesToCreate(unbound, node));
    return bytes === 0 || unbound.claimedBytes(node.metadata.name) + bytes <= diskBytes(node) ? 100 : 0;
  },
};
