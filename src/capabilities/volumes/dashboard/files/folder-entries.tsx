/** The entries of a claim's folder, as many as one answer has. */
import { Ago } from "#dashboard/parts/figures.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatBytes } from "#dashboard/state/format-values.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import type { FileNoteOf } from "../../contract/files/file-messages.ts";
import { filesRoute } from "./browser-files.ts";

interface FolderEntriesProps {
  readonly claim: ClaimName;
  readonly names: readonly string[];
  readonly listed: FileNoteOf<"listed">;
  /** The name after which the entries begin. */
  readonly after: string | undefined;
  readonly onAfter: (name: string | undefined) => void;
}

export const kindWords = { file: "file", folder: "folder", link: "link", other: "special file" } as const;

export function FolderEntries({ claim, names, listed: { entries, more }, after, onAfter }: FolderEntriesProps) {
  const foldersFirst = entries.toSorted(
    (one, other) => Number(other.kind === "folder") - Number(one.kind === "folder"),
  );
  if (entries.length === 0 && after === undefined) return <Nothing>This folder is empty.</Nothing>;
  return (
    <>
      <ul class="file-list" aria-label="Entries">
        {foldersFirst.map(({ name, kind, bytes, modifiedMs }) => (
          <li key={name}>
            <a href={hrefOf(filesRoute(claim, [...names, name]))}>{kind === "folder" ? `${name}/` : name}</a>
            <span class="quiet">{kind === "file" ? formatBytes(bytes) : kindWords[kind]}</span>
            <span class="quiet file-time">
              <Ago atMs={modifiedMs} />
            </span>
          </li>
        ))}
      </ul>
      {(more > 0 || after !== undefined) && (
        <div class="actions">
          <button type="button" class="button" disabled={after === undefined} onClick={() => onAfter(undefined)}>
            First entries
          </button>
          <button type="button" class="button" disabled={more === 0} onClick={() => onAfter(entries.at(-1)?.name)}>
            Next entries
          </button>
          <span class="quiet">{more.toLocaleString("en")} more follow.</span>
        </div>
      )}
    </>
  );
}
