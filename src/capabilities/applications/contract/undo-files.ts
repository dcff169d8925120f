/** Returns a Compose project to its previous files. Only the objects that these files convert differently are written. */
import { pathOfObject } from "#api/api-path.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { deleteObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { type RequestSession, withoutServerWarnings } from "#api/typed-requests.ts";
import { openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { findBorrowedRights, noBorrowedRights } from "#capabilities/compose/contract/apply/borrowed-rights.ts";
import { planProject } from "#capabilities/compose/contract/apply/plan-project.ts";
import { repeatFailedRuns } from "#capabilities/compose/contract/apply/run-again.ts";
import { keepProject, type ProjectInputs } from "#capabilities/compose/contract/kept-project.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { readTrust } from "#capabilities/compose/contract/trusted-files.ts";
import { listTemplateChanges } from "#capabilities/rollouts/contract/history/template-changes.ts";
import { sameJson } from "#lib/same-json.ts";
import { readKeptInputs, refuseChangedFiles } from "./kept-secret.ts";
import { findTemplate } from "./undo-revision.ts";
import type { UndoStep } from "./undo-step.ts";

/** Makes a project's encrypted files readable. Only a command has the keys for that. */
export type UnlockInputs = (inputs: ProjectInputs) => Promise<ProjectInputs>;

export async function planFileUndo(
  session: RequestSession,
  secrets: { readonly present: PlainObject; readonly previous: PlainObject },
  unlock: UnlockInputs = async (inputs) => inputs,
): Promise<UndoStep> {
  const send = session.request;
  const presentInputs = await unlock(readKeptInputs(secrets.present));
  const previousInputs = await unlock(readKeptInputs(secrets.previous));
  const warnings = listFileWarnings(presentInputs, previousInputs);
  // The notes on these files were shown when they were applied.
  const ignoring = withoutServerWarnings({ ...session, io: { ...session.io, err: () => {} } });
  const present = (await planProject(ignoring, openProject(presentInputs))).converted.objects.map(
    ({ object }) => object,
  );
  const plan = await planProject(ignoring, openProject(previousInputs));
  const { namespace } = plan.converted;
  const restored = plan.converted.objects
    .map(({ object }) => object)
    .filter((object) => !sameJson(object, findNamesake(present, object)));
  const objects = restored.map((object) => keepStopped(object, findNamesake(plan.workloads, object)));
  const isTrusted = (await readTrust(send, secrets.present)).previous;
  const { decrypted } = previousInputs;
  const rights = isTrusted ? noBorrowedRights : await findBorrowedRights(ignoring, { namespace, objects, decrypted });
  const leftovers = (await plan.findLeftovers()).filter((object) => findNamesake(present, object) !== undefined);
  const changes = [
    ...restored.flatMap((object) => describeChange(findNamesake(present, object), object)),
    ...leftovers.map(({ kind, metadata }) => `${kind} ${metadata.name} is deleted`),
    "The Compose file returns to its previous version",
  ];
  const run = async () => {
    await refuseChangedFiles(session, secrets.present);
    const write = (object: PlainObject, isDryRun: boolean) => {
      const isWithinNamespace = rights.isWithinNamespace(object);
      const options = { isForced: true, isDryRun, isWithinNamespace };
      return applyObject(isDryRun ? ignoring.request : send, pathOfObject(object), object, options);
    };
    for (const object of objects.filter(({ kind }) => kind !== "Job")) await write(object, true);
    await repeatFailedRuns(session, namespace, objects, false);
    for (const object of objects) await write(object, false);
    for (const object of leftovers) await deleteObject(send, object);
    const { name } = secrets.previous.metadata;
    await keepProject(send, { ...secrets.previous, metadata: { name, namespace } }, isTrusted);
  };
  return { changes, warnings, borrowed: rights.warnings, restored, run };
}

function listFileWarnings({ options }: ProjectInputs, previous: ProjectInputs): string[] {
  const rebuilt = [...(options.builds ?? [])].filter(([name, build]) => previous.options.builds?.get(name) !== build);
  const warnings = rebuilt.map(([name]) => `The image that was built for ${name} stays: build the earlier one again.`);
  if (options.file !== pastedFile)
    warnings.push(`This does not change ${options.file}: change it too, or its next apply repeats the change.`);
  return warnings;
}

function findNamesake(objects: readonly PlainObject[], { kind, metadata }: PlainObject): PlainObject | undefined {
  return objects.find((each) => each.kind === kind && each.metadata.name === metadata.name);
}

/** Of the stopped workloads, only a Deployment would be started by an apply, through its number of replicas. */
function keepStopped(object: PlainObject, live: PlainObject | undefined): PlainObject {
  if (live?.kind !== "Deployment" || readWorkloadState(live) !== "stopped") return object;
  return { ...object, spec: { ...Object(object["spec"]), replicas: undefined } };
}

function describeChange(present: PlainObject | undefined, restored: PlainObject): readonly string[] {
  const { kind, metadata } = restored;
  if (present === undefined) return [`${kind} ${metadata.name} is created again`];
  const before = findTemplate(present);
  const after = findTemplate(restored);
  const details = before && after ? listTemplateChanges(before, after, undefined) : [];
  if (details.length === 0) return [`${kind} ${metadata.name} changes back`];
  return details.map((detail) => `${metadata.name}: ${detail}`);
}
