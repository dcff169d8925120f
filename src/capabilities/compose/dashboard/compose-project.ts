/** Plans the apply of a pasted or edited Compose file, and places its messages at their lines. Loaded only for Compose text. */

import { apiPath } from "#api/api-path.ts";
import { deleteObject, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { Files, Project, ReopenedProject } from "#dashboard/extension.tsx";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { type Manifest, ManifestError } from "#dashboard/link/read-manifests.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { nameKeptSecret } from "../contract/annotations.ts";
import { openProject } from "../contract/apply/apply-project.ts";
import { borrowedRightsQuestion, findBorrowedRights, noBorrowedRights } from "../contract/apply/borrowed-rights.ts";
import { planProject } from "../contract/apply/plan-project.ts";
import type { Converted } from "../contract/convert/convert-project.ts";
import { type ProjectInputs, readKeptProject } from "../contract/kept-project.ts";
import type { ProjectRequest } from "../contract/load/load-project.ts";
import { ComposeError, formatNote, MissingFileError, type Note, type Place } from "../contract/notes.ts";
import { baseName, filesInMemory } from "../contract/project-files.ts";
import { pastedFile } from "../contract/same-name.ts";
import { readTrust } from "../contract/trusted-files.ts";

const folder = "/.project";
const file = "compose.yaml";

/** Converts a pasted Compose file. `beside` holds related files, such as `.env`. Throws `ManifestError`. */
export function convertPastedProject(
  api: KubeApi,
  text: string,
  beside: Files,
  defaultName: string,
  namespace?: string,
): Promise<Project> {
  const contents = [...beside, [file, new TextEncoder().encode(text)] as const];
  const files = filesInMemory(new Map(contents.map(([name, bytes]) => [`${folder}/${name}`, bytes])));
  const request: ProjectRequest = { files, paths: [`${folder}/${file}`], workingFolder: folder, defaultName };
  return planInPage(api, { request, options: { file: pastedFile, namespace } }, ({ key }) =>
    // Unnamed projects would all share one name, and each would prune the services of the previous one.
    key === "default"
      ? "The project needs a name of its own: add a line such as `name: home`, or type a name in the field below the text."
      : undefined,
  );
}

/** Opens the Compose file that a Secret keeps. An edit is converted with the files and settings of the last apply. */
export async function reopenProject(api: KubeApi, place: ObjectPlace): Promise<ReopenedProject | undefined> {
  const secret = await readObject(api.send, apiPath(place));
  const kept = readKeptProject(secret);
  if (kept === undefined) return undefined;
  const keptText = textOfBytes(kept.main);
  const convert = async (text: string, beside: Files, opened: string) => {
    const inputs = kept.withMain(new TextEncoder().encode(text), beside);
    if (inputs === undefined)
      throw new ManifestError("The project's other files were too large to keep: edit and apply it in its folder.", 1);
    const options = { ...inputs.options, namespace: place.namespace };
    const findNameProblem = ({ key }: Converted) =>
      nameKeptSecret(key) === place.name ? undefined : "The project's name cannot be changed here: restore it.";
    const message = `An edit here does not change ${options.file}: make it there too, or the next apply takes it back.`;
    const remarks = options.file === pastedFile ? [] : [message];
    // The edit of an overwritten version may stem from anybody.
    const isTrusted = opened === keptText && (await readTrust(api.send, secret));
    return planInPage(api, { ...inputs, options }, findNameProblem, remarks, isTrusted);
  };
  return { text: keptText, convert };
}

/** Converts a project, and fits it into its namespace. Throws `ManifestError`, also for a text of `findNameProblem`. */
async function planInPage(
  api: KubeApi,
  { request, options }: ProjectInputs,
  findNameProblem: (converted: Converted) => string | undefined,
  remarks: readonly string[] = [],
  isTrusted = true,
): Promise<Project> {
  const isInText = (place: Place) => place.file === baseName(request.paths[0]);
  const toLineMessage = (note: Note) =>
    isInText(note) ? { line: note.line, message: note.text } : { line: 1, message: formatNote(note) };
  try {
    const source = openProject({ request, options });
    const plain = source.convert();
    const problem = findNameProblem(plain);
    if (problem !== undefined) throw new ManifestError(problem, 1);
    const namespace = options.namespace === undefined ? await findAllowedNamespace(api, plain.namespace) : undefined;
    if (namespace !== undefined) {
      const remark = `Your roles do not allow creating a namespace, so the project runs in the namespace ${namespace}.`;
      return await planInPage(api, { request, options: { ...options, namespace } }, findNameProblem, [remark]);
    }
    const notes = remarks.map((message) => ({ line: 1, message }));
    const note = (message: string) => void notes.push({ line: 1, message });
    const { request: send, io } = openRequestSession(api, note);
    const session = { request: send, io: { ...io, warn: note } };
    const plan = await planProject(session, source, { isTrusted });
    const { converted } = plan;
    notes.push(...converted.notes.map(toLineMessage));
    const objects = converted.objects.map(({ object }) => object);
    const { warnings, isWithinNamespace } = isTrusted
      ? noBorrowedRights
      : await findBorrowedRights(session, { namespace: converted.namespace, objects });
    return {
      manifests: converted.objects.map(({ object, at }) => ({
        ...toManifest(object, isInText(at) ? at.line : 1),
        isWithinNamespace: isWithinNamespace(object),
      })),
      question: warnings.length === 0 ? undefined : [...warnings, borrowedRightsQuestion].join(" "),
      notes,
      prepare: plan.prepare,
      async finish(isDryRun) {
        const leftovers = await plan.findLeftovers();
        for (const leftover of leftovers) await deleteObject(api.send, leftover, { isDryRun });
        if (!isDryRun) await plan.finish();
        return leftovers.map((leftover) => toManifest(leftover, 1));
      },
    };
  } catch (error) {
    if (!(error instanceof ComposeError)) throw error;
    const remedy =
      options.file === pastedFile ? "open it together with the Compose file" : "apply the project in its folder";
    const text = error instanceof MissingFileError ? `${error.file} is not here: ${remedy}` : error.note.text;
    const { line, message } = toLineMessage({ ...error.note, text });
    throw new ManifestError(message, line, { cause: error });
  }
}

function toManifest(body: PlainObject, line: number): Manifest {
  const { name = "", namespace } = body.metadata;
  const { apiVersion, kind } = body;
  return { apiVersion, kind, name, ...(namespace !== undefined && { namespace }), body, line, lineOf: () => line };
}

/**
 * Chooses the namespace for a user who may not create the project's `own`: that one if the user may work in it, or else one of
 * the user's. Returns undefined if the user may create it, or may work in none.
 */
async function findAllowedNamespace(api: KubeApi, own: string): Promise<string | undefined> {
  if (await api.isAllowed({ verb: "patch", group: "", resource: "namespaces", namespace: own, name: own }))
    return undefined;
  for (const namespace of [own, ...(seenNamespaces.value ?? [])])
    if (await api.isAllowed({ verb: "patch", group: "apps", resource: "deployments", namespace })) return namespace;
  return undefined;
}
