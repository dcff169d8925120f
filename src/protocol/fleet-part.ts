/**
 * The part of the fleet's state that boards share: Services and their endpoints, with the fields that boards need
 * (`down/fleet`).
 *
 * A voter numbers the changes, the same for all of its boards. A board names its last number in `hello`, and gets the
 * changes since. If the voter no longer has them, it sends the digests of the ring's arcs (`fleet-digest.ts`), and the
 * board asks (`up/fleet`) for the parts that differ, one by one.
 */
import { z } from "zod";
import { apiObject, fleetHeldSchema, type SliceObject } from "./board-link.ts";
import { endpointPatchSchema } from "./endpoint-patch.ts";
import { arcCount, ringLength } from "./fleet-digest.ts";

/**
 * The maximum message size, unless a single object is larger. Common brokers accept a megabyte, but Node's TLS keeps a
 * buffer per connection as large as its largest write.
 */
export const fleetMessageBytesMax = 64 << 10;

/** A range of ring positions, including `from` and excluding `to`. */
const rangeSchema = z.object({ from: z.int().min(0).max(ringLength), to: z.int().min(0).max(ringLength) });
export type RingRange = z.infer<typeof rangeSchema>;
const ranges = z.array(rangeSchema).min(1).max(arcCount);
const digest = z.string().max(64);

/** The message `up/fleet`, with which a board asks for fleet data. */
export const fleetQuestionSchema = z.discriminatedUnion("type", [
  /** Asks to compare digests, as `hello` does, after the board has missed a change. */
  z.object({ type: z.literal("compare"), held: fleetHeldSchema }),
  /** Asks for all objects in these ranges of the ring. */
  z.object({ type: z.literal("ranges"), epoch: z.string().max(64), ranges }),
]);
export type FleetQuestion = z.infer<typeof fleetQuestionSchema>;

const common = {
  /** An ID that changes at each start of the voter. Sequence numbers of different epochs cannot be compared. */
  epoch: z.string().max(64),
  /** The number of the voter's last change when it sent this. */
  sequence: z.int().nonnegative(),
  /** The last `resourceVersion` of each kind, which the board reports to the next voter that it connects to. */
  revisions: z.record(z.string(), z.string()),
};

/** The message `down/fleet`, with which a voter sends fleet data. */
export const fleetMessageSchema = z.discriminatedUnion("type", [
  /** The board has the voter's current state. */
  z.object({ type: z.literal("current"), ...common, digest }),
  /** The board's data differs. The voter sends a digest for each range of the hash ring, to find where. */
  z.object({ type: z.literal("arcs"), ...common, arcs: z.array(digest).length(arcCount) }),
  /** All objects in `ranges`, which may be only the first of the requested ranges. */
  z.object({ type: z.literal("ranges"), ...common, ranges, objects: z.array(apiObject) }),
  z.object({
    type: z.literal("change"),
    ...common,
    /** The sequence number that these changes follow. */
    after: z.int().nonnegative(),
    /** The digest of all entries after this change; absent if more changes follow immediately. */
    digest: digest.optional(),
    upserts: z.array(apiObject),
    /** The keys of the removed objects; see `sliceKey`. */
    removes: z.array(z.string()),
    patches: z.array(endpointPatchSchema).optional(),
  }),
]);
export type FleetMessage = z.infer<typeof fleetMessageSchema>;

/** Added or changed entries, and the keys of removed ones. */
export interface FleetChange {
  readonly upserts: readonly SliceObject[];
  readonly removes: readonly string[];
}
