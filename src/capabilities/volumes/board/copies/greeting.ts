/** One line of JSON in each direction before a copy: the source names the volume, and the keeper accepts or refuses. */

import { z } from "zod";
import { branchEndSchema, positionSchema } from "#api/kinds/data-position.ts";
import { type Clock, startDeadline } from "#lib/clock.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { encodeJsonLine } from "#protocol/json-lines.ts";
import type { CopyLink } from "../transfer/ports.ts";

export const offerSchema = z.object({
  volume: z.string(),
  epoch: z.int(),
  /** The position of the volume; null if the source cannot store one. */
  position: positionSchema.nullable(),
  /** Set only in the last pass of a move: the `round` number of the volume's copy plan. */
  lastPass: z.int().optional(),
  /** The verification requests that the source has seen. */
  verify: z.array(z.string()).readonly(),
  /** Identifies a pass of `size` volumes, which the keeper accepts all or none. */
  group: z.object({ id: z.string(), size: z.int() }).optional(),
  /** The current time on the source's clock, which also gives the copy its timestamp. */
  nowMs: z.number(),
});
export type Offer = z.infer<typeof offerSchema>;

export const answerSchema = z.object({
  refusal: z.string().optional(),
  /** The position of the keeper's copy, if that is the reason for the refusal. */
  ahead: positionSchema.optional(),
  /** The step at which the keeper's copy is, if it accepts the offer. */
  kept: branchEndSchema.optional(),
});

const lineBytesMax = 4_096;
const lineFeed = 10;

export function writeLine(link: CopyLink, message: Offer | z.infer<typeof answerSchema>): Promise<void> {
  return link.write(encodeJsonLine(message));
}

/** Reads one JSON line; `rest` is the link after that line. Closes the link if no line arrives in time. */
export async function readLine<T>(
  link: CopyLink,
  schema: z.ZodType<T>,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<{ readonly message: T; readonly rest: CopyLink }> {
  const chunks = link[Symbol.asyncIterator]();
  const cancel = startDeadline(clock, timeoutMs, () => link.close());
  let bytes = Buffer.alloc(0);
  try {
    while (!bytes.includes(lineFeed) && bytes.length < lineBytesMax) {
      const chunk = await chunks.next();
      if (chunk.done) throw new Error("the other board has not answered");
      bytes = Buffer.concat([bytes, chunk.value]);
    }
  } finally {
    cancel();
  }
  const end = bytes.indexOf(lineFeed);
  const parsed = schema.safeParse(parseJsonOrUndefined(bytes.toString("utf8", 0, end)));
  if (!parsed.success) throw new Error("the other board's first message cannot be read: both need the same release");
  const rest: CopyLink = {
    write: (more) => link.write(more),
    close: () => link.close(),
    async *[Symbol.asyncIterator]() {
      if (end + 1 < bytes.length) yield bytes.subarray(end + 1);
      yield* { [Symbol.asyncIterator]: () => chunks };
    },
  };
  return { message: parsed.data, rest };
}
