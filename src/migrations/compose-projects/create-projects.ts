/**
 * Creates the Project of each Compose project of release 0.9.0, and moves the settings of its rollouts there. No template
 * changes. The leader then adopts the pods with their pins and values (`docs/design/projects.md`).
 */

import { z } from "zod";
import { apiPath, pathOfObject } from "#api/api-path.ts";
import { applyManager } from "#api/requests/apply-object.ts";
import { findObject, listObjects, mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { composeProjectLabel, findGroup } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation, sourceManager } from "#api/rules/manifests/plan-prune.ts";
import { hasStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { readProjectSpec } from "#capabilities/compose/contract/seal-project.ts";
import {
  approvedAnnotation,
  autoRollbackAnnotation,
  pausedAnnotation,
  policyAnnotation,
  readBooleanAnnotation,
  rolloutPolicyName,
  steeringAnnotations,
  undoneAnnotation,
} from "#capabilities/rollouts/contract/annotations.ts";
import { appliedAnnotation, readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import { messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { findKeptFiles, keepFirstFiles, nameFirstFiles } from "./keep-files.ts";

/** The next apply may overwrite what this manager has written. */
const asPatch = { fieldManager: "bramble-patch" };

const onDeleteSchema = z.object({ updateStrategy: z.object({ type: z.literal("OnDelete") }) });

export async function createProjects(send: SendRequest): Promise<void> {
  const lists = ["daemonsets", "deployments"].map((resource) =>
    listObjects(send, { resource }, { labelSelector: composeProjectLabel }),
  );
  const workloads = (await Promise.all(lists)).flat().filter(isService);
  const projects = Map.groupBy(workloads, ({ metadata }) => `${metadata.namespace}/${readKey({ metadata })}`);
  for (const services of projects.values())
    await createProject(send, services).catch(async (error: unknown) => {
      // A quota or a policy of one namespace must not hold up the fleet's migration.
      if (!hasStatus(error, 403, 404, 422)) throw error;
      await warnOfServices(send, services, messageOf(error));
    });
}

async function warnOfServices(send: SendRequest, services: readonly PlainObject[], cause: string): Promise<void> {
  const message = `The services of this Compose project roll out one by one until its next apply, because ${cause}`;
  for (const { apiVersion, kind, metadata } of services) {
    const { namespace, name, uid } = metadata;
    const involvedObject = { apiVersion, kind, namespace, name, uid };
    const body = {
      metadata: { generateName: `${name}.` },
      involvedObject,
      type: "Warning",
      reason: "NoProject",
      message,
    };
    await send({ method: "POST", path: apiPath({ resource: "events", namespace }), body }).catch(
      ignoreStatus(403, 404, 422),
    );
  }
}

function isService({ metadata }: PlainObject): boolean {
  const isOwned = metadata.ownerReferences?.some(({ controller }) => controller);
  return findGroup(metadata)?.type === "compose" && metadata.deletionTimestamp === undefined && !isOwned;
}

function readKey({ metadata }: Pick<PlainObject, "metadata">): string {
  return metadata.labels?.[composeProjectLabel] ?? "";
}

function readAnnotation({ metadata }: PlainObject, key: string): string | undefined {
  return metadata.annotations?.[key];
}

/** Lists the annotations that leave the service. A replicated one keeps them, because it has a rollout of its own. */
function listLeavingKeys(service: PlainObject): string[] {
  // A source would apply the failed template again without that mark. An approval names one DaemonSet's version.
  const undone = readAnnotation(service, sourceAnnotation) === undefined ? [undoneAnnotation] : [];
  const keys = service.kind === "DaemonSet" ? [...steeringAnnotations, approvedAnnotation, ...undone] : [];
  return keys.filter((key) => readAnnotation(service, key) !== undefined);
}

/** The services are marked last, so an interrupted run is repeated. */
async function createProject(send: SendRequest, services: readonly PlainObject[]): Promise<void> {
  const due = services.filter((each) => !readAnnotation(each, appliedAnnotation) || listLeavingKeys(each).length > 0);
  const [first] = due;
  const sets = due.filter(({ kind }) => kind === "DaemonSet");
  const settings = uniteSettings(sets);
  if (first === undefined) return;
  if (settings === undefined) return warnOfServices(send, sets, "their policies differ: give them one");
  // A Project would replace the pods that wait for their deletion.
  if (sets.some(({ spec }) => onDeleteSchema.safeParse(spec).success))
    return warnOfServices(send, sets, "one of them has the update strategy OnDelete");
  const { namespace } = first.metadata;
  const name = readKey(first);
  const path = apiPath({ resource: "projects", namespace, name });
  const stored = await findObject(send, path);
  // An apply during the upgrade's trial may have been interrupted, and its mixture must not become a revision.
  if (stored !== undefined && !listsServices(stored, services)) return;
  const source = readAnnotation(first, sourceAnnotation);
  const annotations = { ...settings, ...(source && { [sourceAnnotation]: source }) };
  const metadata = { name, labels: { [composeProjectLabel]: name }, annotations };
  const kept = source === undefined ? await findKeptFiles(send, namespace, name) : undefined;
  const files = stored === undefined ? kept && nameFirstFiles(kept) : readProjectSpec(stored).files;
  const body = {
    apiVersion: "bramble.io/v1",
    kind: "Project",
    metadata,
    spec: { services: toEntries(services), files },
  };
  // After a way back to 0.9.0, the Project exists, and that release may have changed the settings.
  if (stored !== undefined) await mergePatch(send, path, body, asPatch);
  else await send({ method: "POST", path: apiPath({ resource: "projects", namespace }), query: asPatch, body });
  if (stored === undefined || listApplies(stored).length === 0)
    await mergePatch(send, path, { metadata: { managedFields: assignFields(first, sets, Object.keys(settings)) } });
  // The project runs without its files, for which a quota may have no space.
  if (kept !== undefined && files === nameFirstFiles(kept))
    await keepFirstFiles(send, kept, await readObject(send, path)).catch(ignoreStatus(403));
  for (const service of due) {
    const removals = Object.fromEntries(listLeavingKeys(service).map((key) => [key, null]));
    const marks = { ...removals, [appliedAnnotation]: readAppliedDigest(service) };
    const { uid } = service.metadata;
    await mergePatch(send, pathOfObject(service), { metadata: { uid, annotations: marks } }, asPatch);
  }
}

function toEntries(services: readonly PlainObject[]) {
  return services
    .map((service) => ({ kind: service.kind, name: service.metadata.name ?? "", digest: readAppliedDigest(service) }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

function listsServices(project: PlainObject, services: readonly PlainObject[]): boolean {
  return sameJson(readProjectSpec(project).services, toEntries(services));
}

/** Returns undefined if the services contradict each other. They then go on rolling out one by one. */
function uniteSettings(sets: readonly PlainObject[]): Record<string, string> | undefined {
  const policies = new Set(sets.map(rolloutPolicyName));
  // The fleet has turned it on only for the services that take image updates.
  const rollbacks = new Set(sets.flatMap((set) => readAnnotation(set, autoRollbackAnnotation)?.toLowerCase() || []));
  if (policies.size > 1 || rollbacks.size > 1) return undefined;
  const [policy] = policies;
  const [rollback] = rollbacks;
  return {
    ...(policy && { [policyAnnotation]: policy }),
    ...(rollback && { [autoRollbackAnnotation]: rollback }),
    ...(sets.some((set) => readBooleanAnnotation(set, pausedAnnotation)) && { [pausedAnnotation]: "true" }),
  };
}

function listApplies({ metadata }: PlainObject) {
  return metadata.managedFields?.filter(({ operation }) => operation === "Apply") ?? [];
}

/** The next apply must remove a setting that has left the file, and keep one that a person has added. */
function assignFields(service: PlainObject, sets: readonly PlainObject[], keys: readonly string[]) {
  const isOfSource = readAnnotation(service, sourceAnnotation) !== undefined;
  const applier = isOfSource ? sourceManager : (listApplies(service)[0]?.manager ?? applyManager);
  const isWritten = (key: string) =>
    sets.flatMap(listApplies).some((entry) => JSON.stringify(entry["fieldsV1"]).includes(`"f:${key}"`));
  const toFields = (names: readonly string[]) => Object.fromEntries(names.map((name) => [`f:${name}`, {}]));
  const common = { apiVersion: "bramble.io/v1", fieldsType: "FieldsV1" };
  const written = { "f:labels": toFields([composeProjectLabel]), "f:annotations": toFields(keys.filter(isWritten)) };
  const added = { "f:annotations": toFields(keys.filter((key) => !isWritten(key))) };
  return [
    {
      ...common,
      manager: applier,
      operation: "Apply",
      fieldsV1: { "f:metadata": written, "f:spec": toFields(["services"]) },
    },
    { ...common, manager: asPatch.fieldManager, operation: "Update", fieldsV1: { "f:metadata": added } },
  ];
}
