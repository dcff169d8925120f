/**
 * A pod that NetworkPolicies select as a peer, sent in the fleet part. A board ignores the entries for its own pods,
 * because it has their data earlier, and also while offline.
 */
import { z } from "zod";

export const policyPeerKind = "PolicyPeer";

export const policyPeerSchema = z.object({
  kind: z.literal(policyPeerKind),
  metadata: z.object({ namespace: z.string(), name: z.string() }),
  spec: z.object({
    node: z.string(),
    /** The pod's IP address. This and the next fields are as in `PolicyPeer` of `api/rules/network-policy`. */
    address: z.string(),
    groups: z.array(z.string()),
    ports: z.record(z.string(), z.int()),
  }),
});
