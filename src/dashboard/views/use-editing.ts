/** The state of the manifest editor: the user's text, and the result of its last preview or apply. */
import { useSignal } from "@preact/signals";
import { useContext, useEffect, useRef } from "preact/hooks";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { UsageError } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { Extensions, type Files, type ProjectFormat } from "../extension.tsx";
import { applyText, ConsentError, openText, type Round, type TextRequest } from "../link/apply-text.ts";
import { type Edit, EditConflictError } from "../link/edited-object.ts";
import { ManifestError } from "../link/read-manifests.ts";
import { errorMessage } from "../parts/actions.tsx";
import { useDraft } from "../parts/form/use-draft.ts";
import { useAnswer } from "../parts/use-answer.tsx";
import { hrefOf, type ObjectPlace } from "../routes.ts";
import { connection, endSession, seenNamespaces, session } from "../store.ts";

export type EditorFormat = "yaml" | "compose";
export type Editing = ReturnType<typeof useEditing>;

interface Input extends Edit {
  readonly namespace: string;
  /** The other files of a project in base64, by their names. */
  readonly beside: Readonly<Record<string, string>>;
  /** The files that were opened without a main file since the last apply. They stay when a main file is opened. */
  readonly addedNames?: readonly string[];
}

const filesBytesMax = 4_000_000;

export function useEditing(editorFormat: EditorFormat, edited: ObjectPlace | undefined) {
  const format = useContext(Extensions).find((each) => each.format)?.format;
  const isProject = editorFormat === "compose";
  const fallbackNamespace = (isProject ? undefined : seenNamespaces.value?.[0]) ?? "default";
  /** The input that was opened or applied last. Only input that differs from it is a draft. */
  const saved = useSignal<Input>({ text: "", opened: "", namespace: isProject ? "" : fallbackNamespace, beside: {} });
  const draft = useDraft(`editor ${edited ? hrefOf({ view: "apply", edited }) : editorFormat}`, saved.value);
  const input = draft.value;
  const latest = useRef(input);
  latest.current = input;
  const round = useSignal<Round | undefined>(undefined);
  const error = useSignal<unknown>(undefined);
  const agreed = useRef<string | undefined>(undefined);

  const fetched = useAnswer(async (api) => edited && openText(api, format, edited), connection.value.type);
  useEffect(() => {
    if (fetched.value !== undefined) saved.value = { ...saved.value, text: fetched.value, opened: fetched.value };
  }, [fetched.value]);

  const clearResult = () => {
    round.value = undefined;
    error.value = undefined;
  };
  const change = (changed: Partial<Input>) => {
    clearResult();
    draft.set({ ...latest.current, ...changed });
  };
  const namespace = edited?.namespace ?? (input.namespace.trim() || fallbackNamespace);
  // Projects without a name must not share that of the user's namespace: each would remove the services of the previous one.
  const projectName = namespace === fallbackNamespace ? "default" : namespace;
  const submit = async (options: Pick<TextRequest, "isDryRun" | "isForced">) => {
    const api = session.value?.api;
    if (api === undefined) return;
    clearResult();
    try {
      const beside = decodeFiles(input.beside);
      const request = { ...input, ...options, format, isProject, edited, namespace, projectName, beside };
      const report = (progress: Round) => (round.value = progress);
      const isAccepted = await applyText(api, { ...request, agreed: agreed.current }, report);
      if (!isAccepted || options.isDryRun) return;
      agreed.current = undefined;
      const text = edited === undefined ? input.text : await openText(api, format, edited);
      saved.value = { ...input, text, opened: text, addedNames: [] };
      // The user may have typed on meanwhile.
      if (latest.current.text === input.text) draft.clear();
      else draft.set({ opened: input.text });
    } catch (thrown) {
      if (hasStatus(thrown, httpStatus.unauthorized)) endSession();
      error.value = thrown;
    }
  };
  const openFiles = (files: readonly File[]) => {
    if (files.length === 0) return;
    readFiles(files, edited ? undefined : format, isProject ? input : undefined).then(change, (thrown: unknown) => {
      error.value = thrown;
    });
  };
  const discard = () => {
    clearResult();
    draft.clear();
  };
  const agree = (question: string) => {
    agreed.current = question;
  };
  const actions = { change, submit, agree, openFiles, discard };
  return { input, namespace, openProblem: fetched.trouble, ...describeResult(round.value, error.value), ...actions };
}

function describeResult(round: Round | undefined, error: unknown) {
  const refusals = (round?.results ?? []).flatMap(({ outcome }) => (outcome.type === "refused" ? [outcome] : []));
  const isAtLine = error instanceof ManifestError;
  const question = error instanceof ConsentError ? error.message : undefined;
  return {
    round,
    faults: [
      ...refusals.flatMap(({ faults }) => faults),
      ...(isAtLine ? [{ line: error.line, message: error.message }] : []),
    ],
    /** An error that belongs to no line, such as a voter that does not answer. */
    problem: error === undefined || isAtLine || question !== undefined ? undefined : errorMessage(error),
    question,
    isConflict: error instanceof EditConflictError || refusals.some(({ isConflict }) => isConflict),
  };
}

/** Returns the input for the opened files. Files without a project's main file are added to `project`, if it is given. */
async function readFiles(
  files: readonly File[],
  format: ProjectFormat | undefined,
  project: Input | undefined,
): Promise<Partial<Input>> {
  if (files.reduce((sum, { size }) => sum + size, 0) > filesBytesMax)
    throw new UsageError(`These files have more than ${filesBytesMax / 1e6} MB. Open only the files that you deploy.`);
  const contents = new Map(
    await Promise.all(files.map(async (file) => [file.name, new Uint8Array(await file.arrayBuffer())] as const)),
  );
  const found = await format?.open(contents);
  const { beside = {}, addedNames = [] } = project ?? {};
  if (found !== undefined) {
    const added = Object.fromEntries(Object.entries(beside).filter(([name]) => addedNames.includes(name)));
    return { text: textOfBytes(found.main), beside: { ...added, ...encodeFiles(found.beside) }, addedNames: [] };
  }
  if (project !== undefined)
    return { beside: { ...beside, ...encodeFiles(contents) }, addedNames: [...addedNames, ...contents.keys()] };
  return { text: Array.from(contents.values(), (bytes) => textOfBytes(bytes)).join("\n---\n"), beside: {} };
}

function encodeFiles(files: Files): Input["beside"] {
  return Object.fromEntries(Array.from(files, ([name, bytes]) => [name, bytes.toBase64()]));
}

function decodeFiles(files: Input["beside"]): Files {
  return new Map(Object.entries(files).map(([name, base64]) => [name, Uint8Array.fromBase64(base64)]));
}
