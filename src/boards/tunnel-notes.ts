/** Passes the notes that boards send each other about their tunnel, through another voter if the receiver is connected there. */
import type { Clock } from "#lib/clock.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import { type PassedNote, passedNoteSchema, type VoterNoteCarrier } from "#protocol/tunnel-notes.ts";

const encode = (message: unknown) => new TextEncoder().encode(JSON.stringify(message));

/** Within this time a board gets the same note of another one only once. Each note costs it bytes and a check of its tunnel. */
const repeatMs = 2_000;

export interface TunnelNotesOptions {
  readonly links: Pick<BoardLinks, "connected" | "send">;
  readonly voters: VoterNoteCarrier | undefined;
  readonly isBoard: (name: string) => boolean;
  readonly clock: Clock;
}

/** Returns the function that takes the notes of this voter's own boards. */
export function passTunnelNotes({ links, voters, isBoard, clock }: TunnelNotesOptions): (note: PassedNote) => void {
  /** Returns the receivers that are not connected here. */
  const deliver = ({ note, from, to }: PassedNote): string[] => {
    for (const board of to) if (links.connected.has(board)) links.send(board, "tunnel", encode({ note, from }));
    return to.filter((board) => !links.connected.has(board));
  };
  voters?.onMessage((payload) => {
    const passed = jsonAs(passedNoteSchema, payload);
    if (passed !== undefined) deliver(passed);
  });
  const recent = new Set<string>();
  const admit = ({ note, from }: PassedNote, board: string): boolean => {
    const key = `${note} ${from} ${board}`;
    if (!isBoard(board) || recent.has(key)) return false;
    if (recent.size === 0) clock.after(repeatMs, () => recent.clear());
    recent.add(key);
    return true;
  };
  return (note) => {
    const to = deliver({ ...note, to: note.to.filter((board) => admit(note, board)) });
    if (to.length > 0) voters?.send(encode({ ...note, to }));
  };
}
