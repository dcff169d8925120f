/**
 * Messages between a board and its home voter over MQTT (`bramble/<fleet>/v1/node/<node>/down|up/<kind>`).
 *
 * The voter sends the board's slice of desired state; the board reports its actual state. A session begins with the
 * board's `hello`, which has the digest of the slice that it holds: an unchanged slice is confirmed, not sent again.
 * Slices and reports are numbered within the session; after a gap the receiver asks for everything again.
 */
import { z } from "zod";
import { imageBuildSchema } from "#api/rules/images/image-build.ts";

/** The name (ALPN, RFC 7301) by which a board asks for the control broker at a voter's API port. */
export const linkProtocol = "bramble-mqtt";

/** An API object as stored: apiVersion, kind, metadata and the rest. */
export const apiObject = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({ name: z.string(), namespace: z.string().optional(), resourceVersion: z.string() }),
});
export type SliceObject = z.infer<typeof apiObject>;

const session = z.string().max(64);
const sequence = z.int().nonnegative();
/** SHA-256, in hex, over the sorted lines `<kind> <namespace>/<name> <resourceVersion>` of a slice. */
const digest = z.string().max(64);
/** The current time in milliseconds since 1970, if the voter has a source of its own for it. */
const timeMs = z.int().nonnegative().optional();

/** The board's version of the fleet part: the Services and endpoints that every board receives. */
export const fleetHeldSchema = z.object({
  digest,
  /** The number of the last change that the board got from a voter; absent if it lacks an earlier one. */
  position: z.object({ epoch: z.string().max(64), sequence }).optional(),
  /** The last `resourceVersion` that the board's data reflects, by kind. A voter that is behind must wait. */
  revisions: z.record(z.string(), z.string()),
  /** Whether the link is metered. Changes that do not concern the board's pods may then be batched. */
  metered: z.boolean().optional(),
});
export type FleetHeld = z.infer<typeof fleetHeldSchema>;

/** The message `up/hello`, with which a board starts a session. */
export const helloSchema = z.object({
  session,
  digest,
  version: z.string(),
  /** Identifies the Services and endpoints that the board already has. Without it, it gets none. */
  fleet: fleetHeldSchema.optional(),
  /** Whether the board's link unpacks compressed messages. */
  takesPacked: z.boolean().optional(),
  /** The digests of the slice's Nodes by arcs (`fleet-digest.ts`), so that only those that differ are sent. */
  nodeArcs: z.array(digest).max(64).optional(),
});
export type Hello = z.infer<typeof helloSchema>;

/** The message `down/slice`, which confirms, replaces or changes a board's slice. */
export const sliceMessageSchema = z.discriminatedUnion("type", [
  /** The board's slice is current. */
  z.object({ type: z.literal("current"), session, sequence, digest, timeMs }),
  z.object({
    type: z.literal("whole"),
    session,
    sequence,
    digest,
    timeMs,
    /** The answer to `nodeArcs`: `objects` has the Nodes of these arcs only, and the board keeps its others. */
    sentArcs: z.array(z.int()).optional(),
    objects: z.array(apiObject),
  }),
  z.object({
    type: z.literal("change"),
    session,
    sequence,
    digest,
    upserts: z.array(apiObject),
    /** The keys of the removed objects; see `sliceKey`. */
    removes: z.array(z.string()),
    /** Only after the voter's clock has been set. */
    timeMs,
  }),
]);
export type SliceMessage = z.infer<typeof sliceMessageSchema>;

const podRef = { namespace: z.string(), name: z.string(), uid: z.string() };

const reportItemSchema = z.discriminatedUnion("type", [
  /** The board's actual state: labels, annotations (WireGuard key and endpoint), capacity, addresses, conditions. */
  z.object({
    type: z.literal("node"),
    node: z.looseObject({ metadata: z.looseObject({ name: z.string() }) }),
    /** Labels that apply only when the Node is created. After that, users manage them. */
    firstLabels: z.record(z.string(), z.string()).optional(),
  }),
  z.object({
    type: z.literal("podStatus"),
    ...podRef,
    status: z.looseObject({}),
    /** A static pod, for the API's mirror pod. */
    mirror: z.looseObject({}).optional(),
  }),
  /** All containers of a deleted pod are gone from the board, or a mirror pod is outdated. */
  z.object({ type: z.literal("podGone"), ...podRef }),
  /** The directory of a released volume is gone from the board, or has been emptied there. */
  z.object({ type: z.literal("volumeGone"), name: z.string(), uid: z.string() }),
  z.object({ type: z.literal("event"), event: z.looseObject({}) }),
]);
export type ReportItem = z.infer<typeof reportItemSchema>;

/** The message `up/report`, which a board repeats until it is acknowledged. */
export const reportSchema = z.object({ session, sequence, items: z.array(reportItemSchema).max(1000) });
export type Report = z.infer<typeof reportSchema>;

/** `down/ack`: every report up to `sequence` is committed. */
export const ackSchema = z.object({ session, sequence });
export type Ack = z.infer<typeof ackSchema>;

/** The message `up/token`, which requests a service account token for a pod. Repeated if unanswered. */
export const tokenRequestSchema = z.object({
  /** A request id, chosen by the board. */
  id: z.string().max(64),
  ...podRef,
  serviceAccount: z.string(),
  /** The token's audience. Empty means the API server. */
  audience: z.string(),
  expirationSeconds: z.int().positive(),
});
export type TokenRequest = z.infer<typeof tokenRequestSchema>;

/** The message `down/token`, which grants or refuses a token request. */
export const tokenAnswerSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("granted"), id: z.string(), token: z.string() }),
  z.object({ type: z.literal("refused"), id: z.string(), why: z.string() }),
]);
export type TokenAnswer = z.infer<typeof tokenAnswerSchema>;

/** `up/image`: a board asks which build of an image one of its pods should run. */
export const imageQuestionSchema = z.object({
  id: z.string().max(64),
  ...podRef,
  image: z.string(),
  policy: z.string(),
  /** Set if the image belongs to the next version that is announced on the pod. */
  nextVersion: z.string().optional(),
  /** Which of the announced pods has the image: its controller and revision. By default the first. */
  rollout: z.string().optional(),
});
export type ImageQuestion = z.infer<typeof imageQuestionSchema>;

/** `down/image`: the reply. It has no build if the voter cannot determine one. */
export const imageAnswerSchema = z.object({
  id: z.string(),
  build: imageBuildSchema.optional(),
  /** Set while the voter still waits for the registry. The board then asks again. */
  isPending: z.boolean().optional(),
});
export type ImageAnswer = z.infer<typeof imageAnswerSchema>;

/** Names an object within a slice: `Pod default/web-0`, `Node /b1`. */
export function sliceKey(object: SliceObject): string {
  return `${object.kind} ${object.metadata.namespace ?? ""}/${object.metadata.name}`;
}

/** Builds the text from which a slice's digest is computed: one sorted line per object. */
export function sliceInventory(objects: Iterable<SliceObject>): string {
  return Array.from(objects, (object) => `${sliceKey(object)} ${object.metadata.resourceVersion}`)
    .sort()
    .join("\n");
}

export const upKinds = ["hello", "report", "token", "image", "fleet", "part", "history", "tunnel"] as const;
export type UpKind = (typeof upKinds)[number];
export const downKinds = ["slice", "ack", "token", "image", "fleet", "part", "history", "tunnel"] as const;
export type DownKind = (typeof downKinds)[number];

/** The board's end of its one connection; the home voter behind it may change at any time. */
export interface AgentLink {
  /** Whether the voter may compress its messages. The link hands them on unpacked. */
  readonly takesPacked?: boolean;
  /** Resolves when the broker has acknowledged the message. Rejects if the link is down. */
  send(kind: UpKind, payload: Uint8Array): Promise<void>;
  onMessage(handler: (kind: DownKind, payload: Uint8Array) => void): void;
  /** Called with true at every (re)connection, possibly to another voter, and with false at every loss. */
  onConnection(handler: (connected: boolean) => void): void;
  /**
   * Sets the addresses of the voters' control brokers, such as `10.99.0.1:8883`. The addresses in `found` are
   * unverified, and are tried last.
   */
  setVoters(addresses: readonly string[], found?: readonly string[]): void;
}

/** The voter's end: every board that is connected to this voter's broker. `node` is proven by its certificate. */
export interface BoardLinks {
  /** Never throws. A board that is not connected here loses the message, and sends `hello` when it connects. */
  send(node: string, kind: DownKind, payload: Uint8Array): void;
  onMessage(handler: (node: string, kind: UpKind, payload: Uint8Array) => void): void;
  onPresence(handler: (node: string, connected: boolean) => void): void;
  /** Sets whether messages to the board are compressed. */
  setPacking?(node: string, isPacking: boolean): void;
  /** Boards connected to this broker now. */
  readonly connected: ReadonlySet<string>;
  /**
   * For each board that counts as lost, the monotonic time since which its machine has not answered. An entry stays
   * until the board connects again. Undefined if these times are unknown.
   */
  readonly silentSinceMs?: ReadonlyMap<string, number>;
}
