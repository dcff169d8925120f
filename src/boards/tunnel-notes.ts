/** Passes the notes that boards send each other about their tunnel, through another voter if the receiver is connected there. */
import { jsonAs } from "../lib/parse-json.ts";
import type { BoardLinks } from "../protocol/board-link.ts";
import { type PassedNote, passedNoteSchema, type VoterNoteCarrier } from "../protocol/tunnel-notes.ts";

const encode = (message: unknown) => new TextEncoder().encode(JSON.stringify(message));

/** Returns the function that takes the notes of this voter's own boards. */
export function passTunnelNotes(links: BoardLinks, voters: VoterNoteCarrier | undefined): (note: PassedNote) => void {
  /** Returns the receivers that are not connected here. */
  const deliver = ({ note, from, to }: PassedNote): string[] => {
    const receivers = Array.from(new Set(to));
    for (const board of receivers) if (links.connected.has(board)) links.send(board, "tunnel", encode({ note, from }));
    return receivers.filter((board) => !links.connected.has(board));
  };
  voters?.onMessage((payload) => {
    const passed = jsonAs(passedNoteSchema, payload);
    if (passed !== undefined) deliver(passed);
  });
  return (note) => {
    const to = deliver(note);
    if (to.length > 0) voters?.send(encode({ ...note, to }));
  };
}
