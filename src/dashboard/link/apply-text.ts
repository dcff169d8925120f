/** Previews or applies the editor's text: manifests, a project, or an edit of one of the two. */
import { describeUnobeyedByHand } from "#api/rules/manifests/foreign-instructions.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { Files, Project, ProjectFormat } from "../extension.tsx";
import type { ObjectPlace } from "../routes.ts";
import { Applier, type Fault, type Outcome } from "./apply-manifest.ts";
import { type Edit, EditConflictError, mergeEdit, openObject } from "./edited-object.ts";
import type { KubeApi } from "./kube-api.ts";
import { type Manifest, readManifests } from "./read-manifests.ts";

export interface TextRequest extends Edit {
  readonly format: ProjectFormat | undefined;
  /** Whether the text must be a project. Otherwise its content decides. */
  readonly isProject: boolean;
  /** The name for a project whose text has none. */
  readonly projectName: string;
  /** An existing namespace for a new project, which otherwise gets one of its own name. */
  readonly projectNamespace?: string;
  /** The object that was opened; undefined for a new text. */
  readonly edited: ObjectPlace | undefined;
  /** The files that were opened together with a project's main file, such as its `.env`. */
  readonly beside: Files;
  /** The namespace for manifests that name none. */
  readonly namespace: string;
  readonly isDryRun: boolean;
  /** Overwrites what others have set. */
  readonly isForced: boolean;
  /** The question of a `ConsentError` to which the user has agreed. */
  readonly agreed?: string | undefined;
}

/** Nothing was applied, because the user must first agree to the question in the message. */
export class ConsentError extends Error {}

export interface Round {
  readonly isDryRun: boolean;
  readonly results: readonly { readonly manifest: Manifest; readonly outcome: Outcome }[];
  readonly notes: readonly Fault[];
}

/** Fetches the text to edit: the project that the object keeps, or else the object. Throws `ApiError`. */
export async function openText(api: KubeApi, format: ProjectFormat | undefined, place: ObjectPlace): Promise<string> {
  return (await format?.reopen(api, place))?.text ?? openObject(api, place);
}

/**
 * Applies the objects in order, because later ones may need earlier ones. Stops at the first refusal, except in a dry run.
 * Calls `report` after each step. Returns whether nothing was refused. Throws `ManifestError`, `ConsentError` and the
 * errors of `KubeApi`.
 */
export async function applyText(api: KubeApi, request: TextRequest, report: (round: Round) => void): Promise<boolean> {
  const { edited, text, namespace, isDryRun, isForced } = request;
  const project = await convertProject(api, request);
  if (project?.question !== undefined && project.question !== request.agreed) throw new ConsentError(project.question);
  const edit = project === undefined && edited !== undefined && (await mergeEdit(api, edited, request, isForced));
  const manifests = project?.manifests ?? (edit ? [edit] : readManifests(text));
  await project?.prepare(isDryRun);

  const applier = new Applier(api);
  let round: Round = {
    isDryRun,
    results: [],
    notes: project?.notes ?? manifests.flatMap((each) => listNotes(each, edit !== false)),
  };
  const addResult = (manifest: Manifest, outcome: Outcome) => {
    round = { ...round, results: [...round.results, { manifest, outcome }] };
    report(round);
  };
  for (const manifest of manifests) {
    const outcome = await applier.apply(manifest, manifests, { namespace, isDryRun, isForced, isEdit: edit !== false });
    addResult(manifest, outcome);
    if (outcome.type === "refused" && !isDryRun) break;
  }
  if (round.results.some(({ outcome }) => outcome.type === "refused")) return false;
  for (const manifest of (await project?.finish(isDryRun)) ?? []) addResult(manifest, { type: "removed" });
  if (project !== undefined) report({ ...round, notes: [...project.notes] });
  return true;
}

function listNotes({ body, line, warnings = [] }: Manifest, isEdit: boolean): readonly Fault[] {
  const unobeyed = isEdit ? [] : describeUnobeyedByHand(plainObjectSchema.safeParse(body).data?.metadata);
  return [...warnings, ...unobeyed.map((text) => ({ line, message: `${text}.` }))];
}

/** Returns undefined if the text is not a project. */
async function convertProject(api: KubeApi, request: TextRequest): Promise<Project | undefined> {
  const { format, edited, text } = request;
  if (edited === undefined) {
    const isProject = request.isProject || (await format?.recognize(text));
    return isProject
      ? format?.convert(api, text, request.beside, request.projectName, request.projectNamespace)
      : undefined;
  }
  const current = await format?.reopen(api, edited);
  if (current !== undefined && !request.isForced && ![request.opened, text].includes(current.text))
    throw new EditConflictError(
      "Somebody has applied another file since you opened it. Your text would replace it.",
      1,
    );
  return current?.convert(text, request.beside, request.opened);
}
