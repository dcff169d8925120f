/** A voter records the notes of its boards, and confirms them once they are stored. */
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardLinks } from "#protocol/board-link.ts";
import { type BoardNote, handInSchema, parseNotes } from "../../contract/board-notes.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { describeNote } from "./plan.ts";

/** Returns the board of a pod; undefined if there is no such pod. */
export type FindBoardOfPod = (namespace: string, name: string) => string | undefined;

export function receiveNotes(
  history: Pick<FleetHistory, "record" | "whenWritten">,
  links: Pick<BoardLinks, "send" | "onMessage">,
  findBoardOfPod: FindBoardOfPod,
  signal: AbortSignal,
): void {
  /** The latest message of each board that waits for its receipt. */
  const waiting = new Map<string, string>();

  async function confirm(board: string): Promise<void> {
    for (let id = waiting.get(board); id !== undefined && !signal.aborted; id = waiting.get(board)) {
      if (await history.whenWritten()) links.send(board, "history", new TextEncoder().encode(JSON.stringify({ id })));
      if (waiting.get(board) === id) waiting.delete(board);
    }
  }

  links.onMessage((board, kind, payload) => {
    if (kind !== "history" || signal.aborted) return;
    const handIn = jsonAs(handInSchema, payload);
    if (handIn === undefined) return;
    for (const note of parseNotes(handIn.notes)) history.record(placeNote(board, note, findBoardOfPod));
    const isConfirming = waiting.has(board);
    waiting.set(board, handIn.id);
    if (!isConfirming) void confirm(board);
  });
}

/**
 * A note enters a namespace's history only if its pod is on the sender. Any other stays in the board's own history,
 * because the fleet may have replaced the pod while the board was away.
 */
function placeNote(board: string, note: BoardNote, findBoardOfPod: FindBoardOfPod): HistoryDraft {
  const draft = describeNote(board, note);
  const { happening } = note;
  if (happening.type === "start" || findBoardOfPod(happening.namespace, happening.pod) === board) return draft;
  const { namespace: _, application: __, workload: ___, ...ofBoard } = draft;
  return { ...ofBoard, page: `#/boards/${board}`, needs: { group: "", resource: "pods" } };
}
