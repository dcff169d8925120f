/** The messages between two boards during a copy, which journals also store (`docs/design/volume-copies.md`). */
import { z } from "zod";
import { copyFailures } from "./copy-error.ts";
import { isVolumePath } from "./volume-path.ts";

/** The version of the messages, frames and listing. Both boards must have the same. */
export const wireVersion = 1;

const count = z.int().nonnegative();
const path = z.string().refine(isVolumePath, "leads outside the volume, or is not a valid path");
const entryPath = path.refine((text) => text !== "", "is the volume itself");
const digest = z.string().regex(/^[0-9a-f]{32}$/);
const id = count.max(2 ** 32 - 2);
const nanoseconds = z.string().regex(/^-?\d{1,27}$/);

const attributes = z.object({
  uid: id,
  gid: id,
  permissions: count.max(0o7777),
  modifiedNs: nanoseconds,
  /** Extended attributes in hex: names and values alternate, each preceded by its length in four bytes. */
  extended: z.string().regex(/^[0-9a-f]*$/),
});
export type Attributes = z.infer<typeof attributes>;

/** Identifies a file's content. Hard links share one content, which is identified by the source's `inode`. */
const content = z.object({
  path: entryPath,
  inode: z
    .string()
    .regex(/^\d{1,20}$/)
    .optional(),
});
export type Content = z.infer<typeof content>;

const summary = z.object({
  time: z.number(),
  files: count,
  bytes: count,
  /** The digest of the source's unsorted listing. Set only if an equal digest proves that nothing has changed. */
  survey: digest.optional(),
});

export const copyRecord = summary.extend({ pages: z.array(digest) });
/** A complete copy, with the pages of its listing. */
export type CopyRecord = z.infer<typeof copyRecord>;

const changes = [
  z.object({ type: z.literal("remove"), path: entryPath }),
  z.object({ type: z.literal("directory"), path, attributes }),
  /** Resets a directory's modification time, which replacing one of its entries in the copy has changed. */
  z.object({ type: z.literal("directoryTime"), path, modifiedNs: nanoseconds }),
  /** Payload: the link's target. */
  z.object({ type: z.literal("symlink"), path: entryPath, attributes }),
  z.object({
    type: z.literal("special"),
    path: entryPath,
    kind: z.enum(["fifo", "socket", "character", "block"]),
    device: count.max(2 ** 32 - 1),
    attributes,
  }),
  /** Starts a file; `blocks`, `hole` and `fileEnd` follow. With `isWhole`, they apply to an empty file. */
  content.extend({ type: z.literal("file"), isWhole: z.boolean() }),
  z.object({ type: z.literal("blocks"), at: count }),
  z.object({ type: z.literal("hole"), at: count, length: count.min(1) }),
  z.object({ type: z.literal("fileEnd"), size: count, attributes }),
] as const;

const fromSource = [
  z.object({ type: z.literal("askPages") }),
  z.object({ type: z.literal("askPage"), digest }),
  content.extend({ type: z.literal("askHashes") }),
  z.object({ type: z.literal("passEnd") }),
  z.object({ type: z.literal("commit"), record: copyRecord }),
  z.object({ type: z.literal("unchanged"), time: z.number() }),
  /** A digest of the requested checksums. `changed` has the positions of entries that changed since the listing. */
  z.object({ type: z.literal("sums"), digest, changed: z.array(count) }),
  /** Payload: the individual checksums behind the last `sums` message, separated by commas. */
  z.object({ type: z.literal("eachSum") }),
] as const;

const fromTarget = [
  /** Requests checksums for lines of a listing page. Sent only before `copy`, and only if the source supports it. */
  z.object({ type: z.literal("askSums"), digest, lines: z.array(count).optional() }),
  z.object({ type: z.literal("askEachSum") }),
  z.object({ type: z.literal("copy"), copy: summary.extend({ id: digest }).optional() }),
  z.object({ type: z.literal("pages"), pages: z.array(digest) }),
  /** Payload: the hashes of one segment's blocks. */
  z.object({ type: z.literal("hashes"), segment: count.max(2 ** 32 - 1) }),
  z.object({ type: z.literal("done") }),
] as const;

export const message = z.discriminatedUnion("type", [
  ...changes,
  ...fromSource,
  ...fromTarget,
  /** Payload: a page of the listing. */
  z.object({ type: z.literal("page") }),
  z.object({ type: z.literal("failed"), reason: z.enum(copyFailures), message: z.string().max(2_000) }),
  /** Only in journals: moves the prepared file `name` from the journal's directory to `path`. */
  z.object({ type: z.literal("staged"), path: entryPath, name: count }),
]);

export type Message = z.infer<typeof message>;
export type MessageOf<Type extends Message["type"]> = Extract<Message, { type: Type }>;
export type Received<Type extends Message["type"] = Message["type"]> = MessageOf<Type> & { readonly payload: Buffer };
