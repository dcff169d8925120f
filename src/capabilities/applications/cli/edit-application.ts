/** `bramble edit app`: opens a project's kept Compose file in the editor, and applies it. */

import { ApiError } from "#api/api-error.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { digestTemplate } from "#api/rules/template-essence.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { nameKeptSecret } from "#capabilities/compose/contract/annotations.ts";
import { applyProject, openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { ComposeError, formatNote } from "#capabilities/compose/contract/notes.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { isEntryOf, isProjectObject } from "#capabilities/compose/contract/seal-project.ts";
import { readTrust } from "#capabilities/compose/contract/trusted-files.ts";
import { readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { ProjectService } from "#capabilities/rollouts/contract/projects/project.ts";
import { stampAnnotation } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { CliActions } from "#cli/cli-actions.ts";
import type { NamedApplications } from "#cli/objects/application-words.ts";
import { editTarget } from "#cli/objects/edit/edit-command.ts";
import { editText } from "#cli/objects/edit/edit-text.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { findKeptSecret, readKeptInputs, refuseChangedFiles } from "../contract/kept-secret.ts";
import { refuseOwned } from "../contract/owner.ts";
import type { ReadApplication } from "../contract/read-application.ts";
import { requireWorkloads } from "../contract/steer.ts";
import { findTemplate } from "../contract/undo-revision.ts";
import { readProjectHistory } from "../contract/undo-target.ts";
import { confirm, confirmBorrowedRights, printWarnings, readNamed } from "./named-applications.ts";
import { type ReadAgeKeys, unlockInputs } from "./unlock-inputs.ts";

type Editor = Pick<CliActions, "runEditor">;

/** Notes stand below the file, so that the line numbers in them are right, and the file's own comments stay. */
const notePrefix = "# bramble: ";

export async function editApplication(
  named: NamedApplications,
  editor: Editor,
  readAgeKeys: ReadAgeKeys,
): Promise<void> {
  const { session } = named;
  if (named.names.length > 1) throw new UsageError("name one application, as in `app/notes`");
  for await (const application of readNamed(named)) {
    await refuseOwned(session, application);
    const secret = findKeptSecret(application);
    if (secret === undefined) return editWorkload(session, application, editor);
    // Refuse a project whose other files are missing before the user has typed anything.
    const { file } = readKeptInputs(secret).options;
    const original = textOfBytes(readKeptProject(secret)?.main ?? new Uint8Array());
    const laterChanges = await listLaterChanges(session, application);
    await editText(editor, {
      fileName: "compose.yaml",
      original,
      addNotes: (text, mistakes) => addNotes(text, [...laterChanges, ...mistakes]),
      removeNotes: (text) => text.replaceAll(new RegExp(`^${notePrefix}.*\r?\n?`, "gm"), ""),
      isMistake: (error) =>
        error instanceof ComposeError || (error instanceof ApiError && [400, 422].includes(error.code)),
      async save(text) {
        if (text === original || text.trim() === "") return session.io.err("Edit cancelled, no changes made.\n");
        await applyEdit(named, secret, text, readAgeKeys);
        session.io.out(`application/${application.name} edited\n`);
        if (file !== pastedFile)
          printWarnings(session, [
            `this does not change ${file}: change it too, or its next apply takes the edit back`,
          ]);
      },
    });
  }
}

function addNotes(text: string, notes: readonly string[]): string {
  return notes.length === 0 ? text : `${text.trimEnd()}\n${notes.join("\n").replaceAll(/^/gm, notePrefix)}\n`;
}

/** Names the services whose pods differ from the file, as after `set image`: they have another version with the same digest. */
async function listLaterChanges(session: ObjectSession, application: ReadApplication): Promise<readonly string[]> {
  const project = application.parts.find(isProjectObject);
  const revisions = project === undefined ? [] : await readProjectHistory(session.request, project);
  return application.workloads.flatMap((workload) => {
    const isApplied = (entry: ProjectService) =>
      isEntryOf(entry, workload) && entry.digest === readAppliedDigest(workload);
    const first = revisions.find(({ applied }) => applied.services.some(isApplied));
    const template = first?.findService(workload)?.template;
    if (template === undefined || digestOwnTemplate(template) === digestOwnTemplate(findTemplate(workload))) return [];
    return `${workload.metadata.name} was changed after this file was applied. Saving may take that change back.`;
  });
}

/** Leaves out the stamp of kept values, which the leader adds after the apply. */
function digestOwnTemplate(template: unknown): string {
  return digestTemplate(template, [stampAnnotation]);
}

async function applyEdit(named: NamedApplications, secret: PlainObject, text: string, readAgeKeys: ReadAgeKeys) {
  const { session } = named;
  const inputs = await unlockInputs(readKeptInputs(secret, new TextEncoder().encode(text)), readAgeKeys);
  const { key, at, notes } = openProject(inputs).convert();
  if (nameKeptSecret(key) !== secret.metadata.name)
    throw new ComposeError(at, "the project's name cannot be changed here: restore it");
  await refuseChangedFiles(session, secret);
  printWarnings(session, notes.filter(({ isAdvice }) => !isAdvice).map(formatNote));
  const options = {
    isTrusted: await readTrust(session.request, secret),
    consent: (warnings: readonly string[]) => confirmBorrowedRights(named, warnings),
  };
  try {
    await applyProject(session, inputs, options);
  } catch (error) {
    if (!hasStatus(error, httpStatus.conflict)) throw error;
    printWarnings(session, [messageOf(error)]);
    await confirm(named, "These fields were set outside the file. Overwrite them?");
    await refuseChangedFiles(session, secret);
    await applyProject(session, inputs, { ...options, isForced: true });
  }
}

/** An application without a Compose file is edited as its workload. */
function editWorkload(session: ObjectSession, application: ReadApplication, editor: Editor): Promise<void> {
  const [workload] = requireWorkloads(application);
  if (workload === undefined || application.type === "compose")
    throw new UsageError(
      `the fleet has no Compose file of ${application.name} that you may read: change the file in its folder, and run \`bramble compose up\``,
    );
  const { apiVersion, kind, metadata } = workload;
  return editTarget(session, { kind: session.kinds.kindOfObject(apiVersion, kind), name: metadata.name ?? "" }, editor);
}
