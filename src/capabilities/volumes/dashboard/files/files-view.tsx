/** The files of a claim: the way to the chosen folder or file, that entry, and the claim's part of the trash. */

import { useState } from "preact/hooks";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import type { ClaimFiles } from "../../contract/files/claim-files.ts";
import type { FileEntry } from "../../contract/files/file-messages.ts";
import { listDataOfFiles, listFullTrashWarnings } from "../../contract/trash-space.ts";
import { execRight, filesOf, filesRoute } from "./browser-files.ts";
import { FileDetails } from "./file-details.tsx";
import { FolderEntries } from "./folder-entries.tsx";
import { DownloadButton, UploadButton } from "./transfer-buttons.tsx";
import { TrashedFiles } from "./trashed-files.tsx";

export interface FilesViewProps {
  readonly claim: ClaimName;
  /** The names from the claim's top to the chosen entry. */
  readonly names: readonly string[];
}

export function FilesView({ claim, names }: FilesViewProps) {
  const isAllowed = useIsAllowed(execRight(claim));
  const [changes, setChanges] = useState(0);
  if (isAllowed === undefined) return <p class="quiet loading">Loading…</p>;
  if (!isAllowed)
    return (
      <Nothing>
        Your roles do not allow this. Ask an administrator for the right to run commands (pods/exec) in the namespace{" "}
        {claim.namespace}.
      </Nothing>
    );
  const shared = { files: filesOf(claim), changes, onChange: () => setChanges((count) => count + 1) };
  return (
    <>
      <ChosenEntry key={names.join("/")} names={names} {...shared} />
      <TrashedFiles {...shared} />
    </>
  );
}

interface ChosenEntryProps {
  readonly files: ClaimFiles;
  readonly names: readonly string[];
  /** Counts this page's changes, after each of which the entry is read again. */
  readonly changes: number;
  readonly onChange: () => void;
}

function ChosenEntry({ files, names, changes, onChange }: ChosenEntryProps) {
  const path = names.join("/");
  const [after, setAfter] = useState<string | undefined>(undefined);
  const answer = useAnswer(() => files.list(path, after), JSON.stringify([changes, after]));
  const entry = answer.value?.entry;
  return (
    <section class="card stack files" aria-label="Files">
      <div class="card-head">
        <Breadcrumbs claim={files.claim} names={names} />
        <div class="actions">
          {entry?.kind === "folder" && <UploadButton files={files} folder={path} onChange={onChange} />}
          {entry?.kind === "file" && <DownloadButton files={files} path={path} entry={entry} />}
          <button type="button" class="button" onClick={onChange}>
            Refresh
          </button>
          {entry !== undefined && names.length > 0 && (
            <RemoveButton files={files} names={names} entry={entry} onChange={onChange} />
          )}
        </div>
      </div>
      <Answered answer={answer}>
        {(listed) =>
          listed.entry.kind === "folder" ? (
            <FolderEntries claim={files.claim} names={names} listed={listed} after={after} onAfter={setAfter} />
          ) : (
            <FileDetails files={files} path={path} entry={listed.entry} onChange={onChange} />
          )
        }
      </Answered>
    </section>
  );
}

function Breadcrumbs({ claim, names }: FilesViewProps) {
  return (
    <nav aria-label="Path">
      <ol class="file-path">
        {[claim.name, ...names].map((name, depth) => (
          <li key={depth}>
            {depth === names.length ? (
              <strong aria-current="page">{name}</strong>
            ) : (
              <a href={hrefOf(filesRoute(claim, names.slice(0, depth)))}>{name}</a>
            )}
          </li>
        ))}
      </ol>
    </nav>
  );
}

interface RemoveButtonProps extends Omit<ChosenEntryProps, "changes"> {
  readonly entry: FileEntry;
}

function RemoveButton({ files, names, entry: { name, kind }, onChange }: RemoveButtonProps) {
  const run = async () => {
    const { trashId } = await files.remove(names.join("/"), kind === "folder");
    location.hash = hrefOf(filesRoute(files.claim, names.slice(0, -1)));
    onChange();
    return trashId && (() => files.restore(trashId).then(onChange));
  };
  const subject = kind === "folder" ? "The folder goes to the trash, with all that is in it." : "It goes to the trash.";
  const plan = async (api: KubeApi) => {
    const session = openRequestSession(api);
    const warnings = await listFullTrashWarnings(session, await listDataOfFiles(session, files.claim));
    const confirm = { title: `Remove ${name}?`, text: `${subject} An application that uses it may fail.`, warnings };
    return { run, done: `${name} is removed.`, confirm };
  };
  return <ActionButton label="Remove" isDestructive action={execRight(files.claim)} plan={plan} />;
}
