/** `bramble edit`: opens an object in the user's editor, and writes the fields that were changed there. */

import { ApiError } from "#api/api-error.ts";
import { manifestObjects } from "#api/rules/manifests/manifest-object.ts";
import { buildMergePatch } from "#api-machinery/patch/build-merge-patch.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import { isEditInConflict, toEditable } from "#api-machinery/patch/object-edit.ts";
import { refuseUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlText } from "#api-machinery/yaml/yaml-text.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { CliActions } from "../../cli-actions.ts";
import { formatObjectName, type ObjectSession } from "../object-session.ts";
import { type PlainObject, parsePlainObject } from "../plain-object.ts";
import type { NamedTarget } from "../select-objects.ts";
import { changeObject } from "./change-object.ts";
import { editText } from "./edit-text.ts";
import { findSourceWarning } from "./source-warning.ts";

const instructions = "Save your changes and leave the editor. An empty file changes nothing.";

/** A mistake in the file, which the user can correct in the editor. */
class EditMistake extends UsageError {}

export async function editTarget(
  session: ObjectSession,
  target: NamedTarget,
  actions: Pick<CliActions, "runEditor">,
): Promise<void> {
  const original = toEditable(parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) })));
  const warning = findSourceWarning(original);
  const advice = warning === undefined ? [instructions] : [instructions, `Warning: ${warning}.`];
  await editText(actions, {
    fileName: `${target.kind.singular}.yaml`,
    original: yamlText(original),
    addNotes(text, notes) {
      const header = [...advice, ...notes.flatMap((note) => ["", note])];
      return `${header.join("\n").replaceAll(/^/gm, "# ")}\n${text}`;
    },
    removeNotes: (text) => text.replace(/^(#.*\r?\n)+/, ""),
    isMistake: (error) =>
      error instanceof EditMistake || (error instanceof ApiError && [400, 422].includes(error.code)),
    save: (text) => saveEdit(session, target, original, text),
  });
}

async function saveEdit(session: ObjectSession, target: NamedTarget, original: PlainObject, text: string) {
  const shown = formatObjectName(target.kind, target.name);
  const warn = (warning: string) => session.io.err(`Warning: ${warning}\n`);
  const patch = buildMergePatch(original, parseEdited(text, original, warn) ?? original);
  if (Object.keys(patch).length === 0) return session.io.err("Edit cancelled, no changes made.\n");
  await changeObject(session, target, { fieldManager: "bramble-edit", dryRun: false }, (current) => {
    if (isEditInConflict(original, patch, toEditable(current)))
      throw new UsageError(`somebody has changed the same fields of ${shown} meanwhile: edit it again`);
    return applyMergePatch(current, patch);
  });
  session.io.out(`${shown} edited\n`);
}

/** Returns undefined for an empty file. Throws `EditMistake`. */
function parseEdited(text: string, original: PlainObject, warn: (warning: string) => void): PlainObject | undefined {
  let objects: readonly PlainObject[];
  try {
    const documents = parseYaml(text);
    // The editor has closed, so a key says more than a line.
    for (const { key = "an item of a list", message } of documents.flatMap((each) => refuseUnquotedValues(each)))
      warn(`${key}: ${message}`);
    objects = documents.flatMap((document) => manifestObjects(yamlValue(document), "the file"));
  } catch (cause) {
    throw new EditMistake(messageOf(cause), { cause });
  }
  const identify = ({ apiVersion, kind, metadata }: PlainObject) => [
    apiVersion,
    kind,
    metadata.name,
    metadata.namespace,
  ];
  if (objects.length > 1 || objects.some((object) => !sameJson(identify(object), identify(original))))
    throw new EditMistake(
      "the file must have one object, with the same apiVersion, kind, name and namespace as before",
    );
  return objects[0];
}
