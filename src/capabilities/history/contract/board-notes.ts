/** The messages with which a board hands in what only it has seen: `up/history`, and the answer `down/history`. */
import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";

const name = z.string().max(253);

/** `lostPower` stands for every end without a shutdown. `booted` follows a stop of Bramble alone, and tells nothing. */
const startCauses = ["lostPower", "shutDown", "ordered", "upgraded", "booted", "restarted", "crashed"] as const;
export type StartCause = (typeof startCauses)[number];

const podFields = {
  namespace: z.string().regex(/^[a-z0-9-]{1,63}$/),
  pod: name,
  application: name.optional(),
  workload: z.object({ resource: name, name }).optional(),
};

export const happeningSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("start"), cause: z.enum(startCauses), newVersion: name.optional() }),
  z.object({ type: z.literal("crash"), ...podFields, container: name, exitCode: z.int(), outOfMemory: z.boolean() }),
  z.object({ type: z.literal("fallback"), ...podFields }),
]);
export type Happening = z.infer<typeof happeningSchema>;

/** Times are ages at the moment of sending, so that the board's date does not matter. */
const noteSchema = z.object({
  id: z.string().max(100),
  happening: happeningSchema,
  count: z.int().positive(),
  agoMs: z.number().nonnegative(),
  /** From the first time to the last. */
  lastedMs: z.number().nonnegative(),
  /** The board has lost power since, and had no date: the age is the least possible. */
  mayBeOlder: z.boolean(),
  /** For a boot: the time since the board's last sign of life before it. */
  offMsMax: z.number().nonnegative().optional(),
});
export type BoardNote = z.infer<typeof noteSchema>;

/** Each note is parsed by itself, because a later release may have other kinds. */
export const handInSchema = z.object({
  id: z.string().max(64),
  notes: z.array(z.unknown()).max(lifetimes.boardJournal.countMax),
});
export const receiptSchema = handInSchema.pick({ id: true });

export function parseNotes(notes: readonly unknown[]): BoardNote[] {
  return notes.flatMap((note) => noteSchema.safeParse(note).data ?? []);
}
