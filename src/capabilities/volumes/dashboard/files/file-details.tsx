/** One file of a claim: its facts, and an editor if it is a small text. */
import { useState } from "preact/hooks";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { TextField } from "#dashboard/parts/form/fields.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Facts, Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatBytes } from "#dashboard/state/format-values.ts";
import { concatenate } from "#lib/byte-arrays.ts";
import { UsageError } from "#lib/errors.ts";
import { type ClaimFiles, FileConflictError } from "../../contract/files/claim-files.ts";
import { type EditableText, editableBytesMax, toEditableText } from "../../contract/files/editable-text.ts";
import type { FileEntry } from "../../contract/files/file-messages.ts";
import { kindWords } from "./folder-entries.tsx";

interface FileProps {
  readonly files: ClaimFiles;
  readonly path: string;
  readonly entry: FileEntry;
  readonly onChange: () => void;
}

const tooLarge = `Only a text of up to ${formatBytes(editableBytesMax)} can be edited here. Download this file, and upload it again.`;

export function FileDetails(props: FileProps) {
  const { kind, bytes, modifiedMs, uid, gid, mode, target } = props.entry;
  return (
    <>
      <Facts
        facts={[
          kind === "file" ? ["Size", formatBytes(bytes)] : ["Type", kindWords[kind]],
          ["Changed", <Ago key="changed" atMs={modifiedMs} />],
          ["Owner and mode", `${uid}:${gid}, ${mode.toString(8).padStart(4, "0")}`],
        ]}
      />
      {kind === "link" && <Nothing>It points to {target}. Links are not followed here.</Nothing>}
      {kind === "file" && (bytes > editableBytesMax ? <Nothing>{tooLarge}</Nothing> : <FileContent {...props} />)}
    </>
  );
}

function FileContent(props: FileProps) {
  const { files, path, entry } = props;
  const answer = useAnswer(() => readText(files, path), entry.version);
  return (
    <Answered answer={answer}>
      {({ content, version }) =>
        content === undefined ? (
          <Nothing>This file is no text in UTF-8 or UTF-16, so it cannot be edited here.</Nothing>
        ) : (
          <TextForm {...props} content={content} version={version} />
        )
      }
    </Answered>
  );
}

async function readText(files: ClaimFiles, path: string) {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const { entry } = await files.get(path, (chunk) => {
    bytes += chunk.length;
    if (bytes > editableBytesMax) throw new UsageError(tooLarge);
    chunks.push(chunk);
  });
  return { content: toEditableText(concatenate(chunks)), version: entry.version };
}

interface TextFormProps extends FileProps {
  readonly content: EditableText;
  readonly version: string;
}

function TextForm({ files, path, entry, content, version, onChange }: TextFormProps) {
  const { namespace, name } = files.claim;
  // The draft keeps the version from which the edit began, also when the page reads the file again.
  const draft = useDraft(`file ${namespace}/${name}/${path}`, { text: content.text, version });
  const [failure, setFailure] = useState<unknown>(undefined);
  const [isBusy, setBusy] = useState(false);
  const discard = () => {
    draft.clear();
    setFailure(undefined);
    onChange();
  };
  const save = async (expected: string | undefined) => {
    setBusy(true);
    try {
      const bytes = content.encode(draft.value.text);
      const { trashId } = await files.put({ path, bytes: bytes.length, version: expected }, [bytes]);
      const undo = trashId === undefined ? undefined : () => files.restore(trashId).then(onChange);
      showNotice("good", `${entry.name} is saved. A running application may need a restart to read it.`, undo);
      discard();
    } catch (error) {
      setFailure(error);
    } finally {
      setBusy(false);
    }
  };
  const submit = (event: Event) => {
    event.preventDefault();
    void save(draft.value.version);
  };
  return (
    <form class="form file-form" onSubmit={submit}>
      <TextField
        label="Content"
        lines={16}
        value={draft.value.text}
        onChange={(text) => draft.set({ text, version: draft.value.version })}
      />
      {failure !== undefined && (
        <p class="notice tone-bad" role="alert">
          {errorMessage(failure)}
        </p>
      )}
      <div class="actions">
        <button type="submit" class="button primary" disabled={!draft.isEdited || isBusy}>
          Save
        </button>
        {failure instanceof FileConflictError && (
          <button type="button" class="button danger" disabled={isBusy} onClick={() => void save(undefined)}>
            Save anyway
          </button>
        )}
        <button type="button" class="button" disabled={!draft.isEdited || isBusy} onClick={discard}>
          Discard my changes
        </button>
      </div>
    </form>
  );
}
