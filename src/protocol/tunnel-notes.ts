/** Notes about their tunnel that boards send each other through the voters (`docs/design/network.md`). They may be lost. */
import { z } from "zod";

/**
 * `call` asks the receiver to send the first packet. `hangUp` says that the sender has ended their session. A voter says
 * with `seen` and `unseen` whether the receiver's packets come from the address on its Node.
 */
const note = z.enum(["call", "hangUp", "seen", "unseen"]);
const board = z.string().max(253);

/** The message `up/tunnel`. */
export const sentNoteSchema = z.object({ note, to: z.array(board).max(4_096) });
export type SentNote = z.infer<typeof sentNoteSchema>;

/** The message `down/tunnel`. */
export const receivedNoteSchema = z.object({ note, from: board });

/** A note between voters, for boards that are not connected to the sender's voter. */
export const passedNoteSchema = sentNoteSchema.extend({ from: board });
export type PassedNote = z.infer<typeof passedNoteSchema>;

/** A voter's connections to the other voters. */
export interface VoterNoteCarrier {
  /** Sends the message to all of them at once, or drops it. */
  send(payload: Uint8Array): void;
  onMessage(handler: (payload: Uint8Array) => void): void;
}
