/** Applies a pasted manifest or project. Previews the changes first, and shows each error at its line. */
import { type Signal, signal, useSignal } from "@preact/signals";
import { useContext, useEffect, useRef } from "preact/hooks";
import { Extensions, type Files, type ReopenedProject } from "../extension.tsx";
import type { Applier, Fault, Outcome } from "../link/apply-manifest.ts";
import type { Manifest } from "../link/read-manifests.ts";
import { errorMessage } from "../parts/actions.tsx";
import { Page } from "../parts/page.tsx";
import { showLine, TextEditor } from "../parts/text-editor.tsx";
import type { ObjectPlace, Route } from "../routes.ts";
import { session } from "../store.ts";
import { ApplyOutcome } from "./apply-outcome.tsx";

/** Loads these modules on first use, because the YAML parser is as large as the rest of the page. */
const loadApplyModules = () =>
  Promise.all([
    import("../link/read-manifests.ts"),
    import("../link/apply-manifest.ts"),
    import("../link/edited-object.ts"),
  ]);

/** The editor's text, kept while the user looks at another view. */
const draft = signal("");
/** The files that were opened together with a project's main file, such as its `.env`. */
const beside = signal<Files>(new Map());

interface Round {
  readonly isDryRun: boolean;
  readonly results: readonly { readonly manifest: Manifest; readonly outcome: Outcome }[];
}

export function ApplyView({ edited }: { readonly edited?: ObjectPlace }) {
  const text = useSignal(edited === undefined ? draft.peek() : "");
  const namespace = useSignal("default");
  const round = useSignal<Round | undefined>(undefined);
  const faults = useSignal<readonly Fault[]>([]);
  const notes = useSignal<readonly Fault[]>([]);
  const isBusy = useSignal(false);
  const version = useSignal<string | undefined>(undefined);
  const reopened = useSignal<ReopenedProject | undefined>(undefined);
  const field = useRef<HTMLTextAreaElement>(null);
  const format = useContext(Extensions).find((each) => each.format)?.format;

  const write = (changed: string) => {
    text.value = changed;
    if (edited === undefined) draft.value = changed;
    round.value = undefined;
    faults.value = [];
    notes.value = [];
    if (changed === "") beside.value = new Map();
  };
  const refuse = (error: unknown) => {
    const line = error instanceof Error && "line" in error ? Number(error.line) : 1;
    faults.value = [{ line, message: error instanceof Error && "line" in error ? error.message : errorMessage(error) }];
  };
  const load = async () => {
    const { value } = session;
    if (value === undefined || edited === undefined) return;
    reopened.value = await format?.reopen(value.api, edited);
    if (reopened.value !== undefined) return write(reopened.value.text);
    const [, , { openObject }] = await loadApplyModules();
    const opened = await openObject(value.api, edited);
    version.value = opened.version;
    write(opened.text);
  };
  useEffect(() => {
    load().catch(refuse);
  }, [edited?.namespace, edited?.resource, edited?.name]);

  const submit = async (isDryRun: boolean, isForced = false) => {
    const { value } = session;
    if (value === undefined) return;
    isBusy.value = true;
    round.value = undefined;
    faults.value = [];
    try {
      const [{ readManifests }, { Applier }] = await loadApplyModules();
      const defaultNamespace = namespace.value.trim() || "default";
      const project = await (edited === undefined
        ? format?.convert(value.api, text.value, beside.value, defaultNamespace)
        : reopened.value?.convert(text.value));
      notes.value = project?.notes ?? [];
      const removeLeft = await project?.planRemoval();
      const manifests = project?.manifests ?? readManifests(text.value);
      const options = {
        namespace: defaultNamespace,
        isDryRun,
        isForced,
        ...(version.value !== undefined && { editedVersion: version.value }),
      };
      // The editor reloads the new version. Show the result only after that, or the reload would overwrite new typing.
      const reloads = !isDryRun && edited !== undefined;
      let told: Round | undefined;
      if (!isDryRun) await project?.prepare();
      await applyInOrder(new Applier(value.api), manifests, options, (results) => {
        told = { isDryRun, results };
        if (!reloads) round.value = told;
        faults.value = results.flatMap(({ outcome }) => (outcome.type === "refused" ? outcome.faults : []));
      });
      const removed = faults.value.length === 0 ? await removeLeft?.(isDryRun) : undefined;
      if (reloads && faults.value.length === 0) await load().catch(refuse);
      notes.value = project?.notes ?? [];
      const removals = (removed ?? []).map((manifest) => ({ manifest, outcome: { type: "removed" } as const }));
      round.value = { isDryRun, results: [...(told?.results ?? []), ...removals] };
    } catch (error) {
      refuse(error);
    } finally {
      isBusy.value = false;
    }
  };
  const open = async (files: readonly File[]) => {
    try {
      const { textOfBytes } = await import("../../lib/text-of-bytes.ts");
      const contents = new Map(
        await Promise.all(files.map(async (file) => [file.name, new Uint8Array(await file.arrayBuffer())] as const)),
      );
      const project = await format?.open(contents);
      const shown = project === undefined ? [...contents.values()] : [project.main];
      write(shown.map((bytes) => textOfBytes(bytes)).join("\n---\n"));
      beside.value = project?.beside ?? new Map();
    } catch (error) {
      refuse(error);
    }
  };

  const isEmpty = text.value.trim() === "";
  const isConflict =
    round.value?.results.some(({ outcome }) => outcome.type === "refused" && outcome.isConflict) === true;
  const back =
    edited === undefined
      ? ({ to: { view: "workloads" }, label: "Workloads" } as const)
      : ({ to: routeToObject(edited), label: edited.name } as const);
  return (
    <Page title={edited === undefined ? "Apply YAML" : `Edit ${edited.name}`} back={back}>
      <section class="card" aria-label="Manifest">
        <TextEditor
          label="Manifest"
          field={field}
          value={text.value}
          faultyLines={faults.value.map(({ line }) => line)}
          onChange={write}
          onFiles={(files) => void open(files)}
        />
        {beside.value.size > 0 && edited === undefined && (
          <p class="quiet">With {[...beside.value.keys()].join(", ")}</p>
        )}
        <div class="tools editor-tools">
          <button type="button" class="button" disabled={isEmpty || isBusy.value} onClick={() => void submit(true)}>
            Preview changes
          </button>
          <button
            type="button"
            class="button primary"
            disabled={isEmpty || isBusy.value}
            onClick={() => void submit(false)}
          >
            Apply
          </button>
          {isConflict && (
            <button
              type="button"
              class="button danger"
              onClick={() => void submit(round.value?.isDryRun ?? true, true)}
            >
              Take over these fields
            </button>
          )}
          <span class="grow" />
          {edited === undefined && <SourceTools namespace={namespace} onFiles={(files) => void open(files)} />}
        </div>
      </section>
      <div aria-live="polite" class="stack">
        <Faults label="Errors" faults={faults.value} onShow={(line) => showLine(field.current, line)} />
        <Faults label="Notes" faults={notes.value} onShow={(line) => showLine(field.current, line)} />
        {round.value !== undefined && <ApplyOutcome {...round.value} namespace={namespace.value} />}
      </div>
    </Page>
  );
}

interface SourceToolsProps {
  /** The namespace for manifests that name none. */
  readonly namespace: Signal<string>;
  readonly onFiles: (files: readonly File[]) => void;
}

function SourceTools({ namespace, onFiles }: SourceToolsProps) {
  return (
    <>
      <label class="labelled inline">
        <span class="quiet">Default namespace</span>
        <input
          class="field number"
          value={namespace.value}
          autocapitalize="none"
          spellcheck={false}
          onInput={({ currentTarget }) => (namespace.value = currentTarget.value)}
        />
      </label>
      <label class="button file">
        Open file
        <input
          type="file"
          class="unseen"
          multiple
          onChange={({ currentTarget }) => onFiles(Array.from(currentTarget.files ?? []))}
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
    <ul class={`card faults ${label.toLowerCase()}`} aria-label={label}>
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

/**
 * Applies the objects in order, because later ones may need earlier ones. Stops at the first error, except in a dry
 * run.
 */
async function applyInOrder(
  applier: Applier,
  manifests: readonly Manifest[],
  options: Parameters<Applier["apply"]>[2],
  tell: (results: Round["results"]) => void,
): Promise<void> {
  const results: Round["results"][number][] = [];
  for (const manifest of manifests) {
    const outcome = await applier.apply(manifest, manifests, options);
    results.push({ manifest, outcome });
    tell([...results]);
    if (outcome.type === "refused" && !options.isDryRun) return;
  }
}

function routeToObject({ resource, ...place }: ObjectPlace): Route {
  return resource === "configmaps" || resource === "secrets"
    ? { view: "config", resource, ...place }
    : { view: "workload", resource, ...place };
}
