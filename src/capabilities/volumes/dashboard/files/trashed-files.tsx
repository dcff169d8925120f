/** The files that were removed or replaced in a claim, each with the button that brings it back. */
import { shortDuration } from "#api/printing.ts";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatBytes } from "#dashboard/state/format-values.ts";
import type { ClaimFiles } from "../../contract/files/claim-files.ts";
import type { TrashedFile } from "../../contract/files/file-messages.ts";

interface TrashedFilesProps {
  readonly files: ClaimFiles;
  readonly changes: number;
  readonly onChange: () => void;
}

/** Renders nothing while the trash has none. The section above it tells of a board that does not answer. */
export function TrashedFiles({ files, changes, onChange }: TrashedFilesProps) {
  const entries = useAnswer(() => files.listTrash(), `${changes}`).value ?? [];
  const restore = async ({ id, path }: TrashedFile) => {
    try {
      const { trashId } = await files.restore(id);
      showNotice("good", `${path} is restored.${trashId === undefined ? "" : " What was there is in the trash now."}`);
    } catch (error) {
      showNotice("bad", errorMessage(error));
    }
    onChange();
  };
  if (entries.length === 0) return null;
  return (
    <section class="card" aria-labelledby="trashed-files">
      <h2 id="trashed-files">In the trash</h2>
      <ul class="trash trashed-files" aria-labelledby="trashed-files">
        {entries.map((entry) => (
          <li key={entry.id}>
            <span>
              <strong>{entry.kind === "folder" ? `${entry.path}/` : entry.path}</strong>
              {entry.bytes !== undefined && `, ${formatBytes(entry.bytes)}`}
              <span class="reason">
                {entry.isReplaced ? "Replaced" : "Removed"} <Ago atMs={entry.timeMs} />. Kept for{" "}
                {shortDuration(entry.keepMs)}, or until the disk needs the space.
              </span>
            </span>
            <button
              type="button"
              class="button"
              aria-label={`Restore ${entry.path}`}
              onClick={() => void restore(entry)}
            >
              Restore
            </button>
          </li>
        ))}
      </ul>
    </section>
  );
}
