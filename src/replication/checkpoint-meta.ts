/** The term and the configuration that each checkpoint of the state carries, so that the log can continue from it. */
import { z } from "zod";
import { TerminalError } from "#lib/errors.ts";

const metaSchema = z.object({
  /** The term of the last applied entry. */
  term: z.int().nonnegative(),
  /** The Raft configuration at the last applied entry. */
  peers: z.array(z.object({ id: z.string(), role: z.enum(["voter", "learner"]), context: z.string() })).readonly(),
});

export type CheckpointMeta = Readonly<z.infer<typeof metaSchema>>;

export function encodeCheckpointMeta(meta: CheckpointMeta): string {
  return JSON.stringify(meta);
}

/** Parses a checkpoint's metadata. Throws `TerminalError` if the format is unknown. */
export function decodeCheckpointMeta(text: string | undefined): CheckpointMeta {
  if (text === undefined) return { term: 0, peers: [] };
  const parsed = metaSchema.safeParse(JSON.parse(text));
  if (parsed.success) return parsed.data;
  throw new TerminalError(
    "this version of bramble cannot read the state's checkpoint: install the version that wrote it, or a newer one",
  );
}
