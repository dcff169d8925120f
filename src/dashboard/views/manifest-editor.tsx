/** Edits and applies manifests or a Compose file. Previews the changes on request, and shows each error at its line. */
import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { groupOf } from "#api/api-path.ts";
import type { Fault } from "../link/apply-manifest.ts";
import { notAllowed, useIsAllowed } from "../parts/actions.tsx";
import { TextEditor, type TextEditorHandle } from "../parts/text-editor.tsx";
import type { ObjectPlace } from "../routes.ts";
import { ApplyOutcome } from "./apply-outcome.tsx";
import { type Editing, type EditorFormat, useEditing } from "./use-editing.ts";

export interface ManifestEditorProps {
  readonly format: EditorFormat;
  /** The object to edit; absent for a new text. */
  readonly edited?: ObjectPlace | undefined;
}

const wordsByFormat = {
  yaml: {
    label: "Manifest",
    hint: "Paste YAML or JSON here, or drop a file",
    help: "Paste Kubernetes manifests, or open their files. Separate several objects by a line with three dashes.",
    namespace: "Default namespace",
  },
  compose: {
    label: "Compose file",
    hint: "Paste compose.yaml here, or drop it together with its .env",
    help: "Paste your compose.yaml or docker-compose.yml, or open it. If it uses .env or other files of its folder, open those, too. A file without a line such as “name: home” needs a project name below.",
    namespace: "Project name",
  },
} as const;

export function ManifestEditor({ format, edited }: ManifestEditorProps) {
  const editing = useEditing(format, edited);
  const { input, round, faults } = editing;
  const handle = useRef<TextEditorHandle>(null);
  const words = wordsByFormat[format];
  // The rights for a new text depend on its objects, so only the preview can check them.
  const isAllowed = useIsAllowed(...(edited ? [{ verb: "update", group: groupOf(edited.resource), ...edited }] : []));
  const beside = Object.keys(input.beside);
  const showLine = (line: number) => handle.current?.showLine(line);
  const openProblem = editing.openProblem !== undefined && <p class="notice tone-bad">{editing.openProblem}</p>;
  if (edited !== undefined && input.opened === "") return openProblem || <p class="quiet loading">Loading…</p>;
  return (
    <>
      {openProblem}
      <section class="card stack">
        {edited === undefined && <p class="quiet">{words.help}</p>}
        <TextEditor
          label={words.label}
          hint={edited === undefined ? words.hint : ""}
          handle={handle}
          value={input.text}
          isReadOnly={isAllowed === false}
          faultyLines={faults.map(({ line }) => line)}
          onChange={(text) => editing.change({ text, ...(text === "" && { beside: {} }) })}
          onFiles={editing.openFiles}
        />
        {beside.length > 0 && <p class="quiet">With {beside.join(", ")}</p>}
        <div class="tools">
          {isAllowed === false ? <p class="quiet">{notAllowed}</p> : <ApplyButtons editing={editing} />}
          <span class="grow" />
          {edited === undefined && <NewTextTools editing={editing} namespaceLabel={words.namespace} />}
          {edited !== undefined && input.text !== input.opened && (
            <button type="button" class="button" onClick={editing.discard}>
              Discard my changes
            </button>
          )}
        </div>
      </section>
      <div aria-live="polite" class="stack">
        {editing.problem !== undefined && <p class="notice tone-bad">{editing.problem}</p>}
        {editing.question !== undefined && <p class="notice tone-warning">{editing.question}</p>}
        <Faults label="Errors" faults={faults} onShow={showLine} />
        <Faults label="Notes" faults={round?.notes ?? []} onShow={showLine} />
        {round !== undefined && <ApplyOutcome {...round} namespace={editing.namespace} />}
      </div>
    </>
  );
}

function ApplyButtons({ editing }: { readonly editing: Editing }) {
  const isSending = useSignal(false);
  const wasDryRun = useRef(true);
  // Unlike `disabled`, `aria-disabled` lets a button keep the keyboard's focus.
  const isBlocked = editing.input.text.trim() === "" || isSending.value;
  const submit = async (isDryRun: boolean, isForced: boolean) => {
    if (isBlocked || isSending.peek()) return;
    isSending.value = true;
    wasDryRun.current = isDryRun;
    await editing.submit({ isDryRun, isForced });
    isSending.value = false;
  };
  const { question } = editing;
  const agree = (asked: string) => {
    editing.agree(asked);
    void submit(wasDryRun.current, false);
  };
  return (
    <>
      <button
        type="button"
        class="button"
        aria-disabled={isBlocked}
        aria-busy={isSending.value && wasDryRun.current}
        onClick={() => void submit(true, false)}
      >
        Preview changes
      </button>
      <button
        type="button"
        class="button primary"
        aria-disabled={isBlocked}
        aria-busy={isSending.value && !wasDryRun.current}
        onClick={() => void submit(false, false)}
      >
        Apply
      </button>
      {editing.isConflict && (
        <button type="button" class="button danger" onClick={() => void submit(wasDryRun.current, true)}>
          {wasDryRun.current ? "Preview overwriting" : "Overwrite"}
        </button>
      )}
      {question !== undefined && (
        <button type="button" class="button danger" onClick={() => agree(question)}>
          {wasDryRun.current ? "Agree and preview" : "Agree and apply"}
        </button>
      )}
    </>
  );
}

function NewTextTools({ editing, namespaceLabel }: { readonly editing: Editing; readonly namespaceLabel: string }) {
  return (
    <>
      <label class="labelled inline">
        <span class="quiet">{namespaceLabel}</span>
        <input
          class="field"
          size={10}
          value={editing.input.namespace}
          autocapitalize="none"
          spellcheck={false}
          onInput={({ currentTarget }) => editing.change({ namespace: currentTarget.value })}
        />
      </label>
      <label class="button file">
        Open files
        <input
          type="file"
          class="unseen"
          multiple
          onChange={({ currentTarget }) => {
            editing.openFiles(Array.from(currentTarget.files ?? []));
            // Otherwise the browser would not report the same files again.
            currentTarget.value = "";
          }}
        />
      </label>
    </>
  );
}

interface FaultsProps {
  readonly label: "Errors" | "Notes";
  readonly faults: readonly Fault[];
  readonly onShow: (line: number) => void;
}

function Faults({ label, faults, onShow }: FaultsProps) {
  if (faults.length === 0) return null;
  return (
    <ul class={`card text-faults ${label.toLowerCase()}`} aria-label={label}>
      {faults.map(({ line, message }) => (
        <li key={`${line} ${message}`}>
          <button type="button" class="button small" onClick={() => onShow(line)}>
            Line {line}
          </button>
          <span>{message}</span>
        </li>
      ))}
    </ul>
  );
}
