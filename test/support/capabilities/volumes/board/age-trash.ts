import type { Trash } from "#capabilities/volumes/board/trash/trash.ts";

/** Makes every entry a day older, so that it may give way on a full disk. */
export function ageTrash({ entriesAndFiles }: Trash): void {
  for (const { note } of entriesAndFiles) Object.assign(note, { keptMs: note.keptMs + 24 * 3_600_000 });
}
