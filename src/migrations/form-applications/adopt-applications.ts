/**
 * Makes a Compose project of each application that the form of release 0.7.0 has made. Only metadata changes, so pods and
 * volumes stay. The application's next edit applies the file. One that the form cannot show remains plain objects.
 */

import { z } from "zod";
import { apiPath, pathOfObject } from "#api/api-path.ts";
import { applyManager } from "#api/requests/apply-object.ts";
import { findObject, listObjects, mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { appNameLabel, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { openProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { toProjectKey } from "#capabilities/compose/contract/convert/conversion.ts";
import { keepProject } from "#capabilities/compose/contract/kept-files.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { ComposeError } from "#capabilities/compose/contract/notes.ts";
import { filesInMemory } from "#capabilities/compose/contract/project-files.ts";
import { pastedFile } from "#capabilities/compose/contract/same-name.ts";
import { externalAnnotation } from "#capabilities/compose/contract/separate-project.ts";
import { type ApplicationFiles, asKeys, type Keys, secretsFile } from "#capabilities/deploy/contract/compose-data.ts";
import type { ImageForm } from "#capabilities/deploy/contract/image-form.ts";
import { writeCompose } from "#capabilities/deploy/contract/write-compose.ts";
import { UsageError } from "#lib/errors.ts";
import { readFormName } from "../contract/form-labels.ts";
import { readForm } from "./read-form.ts";

const workloadResources = ["deployments", "daemonsets"];
const partResources = ["configmaps", "secrets", "persistentvolumeclaims", "services"];
/** The parts of a Service's or a workload's `spec` that the form describes in full. */
const describedFields = [
  "f:ports",
  "f:selector",
  "f:type",
  "f:externalTrafficPolicy",
  "f:template",
  "f:strategy",
  "f:replicas",
];

const entriesSchema = z
  .array(
    z.looseObject({
      manager: z.string(),
      operation: z.string(),
      subresource: z.string().optional(),
      fieldsV1: z.unknown(),
    }),
  )
  .default([]);

/** A quota or a policy of one namespace must not hold up the fleet's migration. */
const unlessRefused = ignoreStatus(403, 404, 422);

export async function adoptApplications(send: SendRequest): Promise<void> {
  for (const resource of workloadResources)
    for (const workload of await listObjects(send, { resource }, { labelSelector: "app" })) {
      const { name, annotations } = workload.metadata;
      const hasOwner = (findGroup(workload.metadata) ?? annotations?.[sourceAnnotation]) !== undefined;
      if (readFormName(workload) === name && !hasOwner) await adoptApplication(send, workload).catch(unlessRefused);
    }
}

/** The workload gets its label last, so an interrupted run is repeated. */
async function adoptApplication(send: SendRequest, workload: PlainObject): Promise<void> {
  const { name = "", namespace = "" } = workload.metadata;
  const key = toProjectKey(name, namespace);
  const found = await Promise.all(
    partResources.map((resource) => findObject(send, apiPath({ resource, namespace, name }))),
  );
  const parts = found.flatMap((part) => (part !== undefined && readFormName(part) === name ? part : []));
  const variants = await listAll(send, ["configmaps", "secrets"], namespace, `${variantOfLabel}=${name}`);
  const form = readForm(workload, [...parts, ...variants]);
  const secret = typeof form === "string" ? undefined : buildKeptSecret(form);
  if (secret === undefined || (await isNameTaken(send, secret, key))) return;
  // A user of the namespace may have written the objects, so the file is not trusted.
  await keepProject(send, secret, false);
  const labels = { [projectLabel]: key, [appNameLabel]: name };
  for (const part of parts.filter((each) => !isUnusedValues(each, workload))) {
    const isClaim = part.kind === "PersistentVolumeClaim";
    const marks = isClaim ? { labels: { [projectLabel]: key }, annotations: { [externalAnnotation]: "" } } : { labels };
    await mergePatch(send, pathOfObject(part), { metadata: { uid: part.metadata.uid, ...marks } });
    if (!isClaim) await handOverFields(send, part);
  }
  await handOverFields(send, workload);
  await mergePatch(send, pathOfObject(workload), { metadata: { uid: workload.metadata.uid, labels } });
}

async function listAll(send: SendRequest, resources: readonly string[], namespace: string, labelSelector: string) {
  const lists = resources.map((resource) => listObjects(send, { resource, namespace }, { labelSelector }));
  return (await Promise.all(lists)).flat();
}

/** The file does not have such values, so an apply must not prune them. */
function isUnusedValues({ kind }: PlainObject, workload: PlainObject): boolean {
  const sources = listContainers(workload["spec"]).flatMap(({ envFrom = [] }) => envFrom);
  if (kind === "ConfigMap") return !sources.some(({ configMapRef }) => configMapRef !== undefined);
  return kind === "Secret" && !sources.some(({ secretRef }) => secretRef !== undefined);
}

/** Returns undefined if the converter refuses the application's settings. */
function buildKeptSecret(form: ImageForm): PlainObject | undefined {
  try {
    const source = openProject({
      request: { files: toFiles(writeCompose(form)), paths: [`${folder}/compose.yaml`], workingFolder: folder },
      options: { file: pastedFile, namespace: form.namespace },
    });
    return source.buildSecret(source.convert(), {});
  } catch (thrown) {
    if (thrown instanceof ComposeError || thrown instanceof UsageError) return undefined;
    throw thrown;
  }
}

const folder = "/.project";

function toFiles({ compose, secrets }: ApplicationFiles) {
  const encoder = new TextEncoder();
  const files = new Map([[`${folder}/compose.yaml`, encoder.encode(compose)]]);
  if (secrets !== "") files.set(`${folder}/${secretsFile}`, encoder.encode(secrets));
  return filesInMemory(files);
}

/** Whether another project has the name. A kept file without workloads is from an interrupted run. */
async function isNameTaken(send: SendRequest, secret: PlainObject, key: string): Promise<boolean> {
  const { namespace = "" } = secret.metadata;
  const workloads = await listAll(send, [...workloadResources, "jobs"], namespace, `${projectLabel}=${key}`);
  const stored = await findObject(send, pathOfObject(secret));
  return workloads.length > 0 || (stored !== undefined && readKeptProject(stored) === undefined);
}

/** An apply removes only its own fields. So these become its own first, or an old port or mount would stay. */
async function handOverFields(send: SendRequest, object: PlainObject): Promise<void> {
  const { apiVersion, metadata } = await readObject(send, pathOfObject(object));
  // An apply prunes only objects of which it owns a field.
  let applied: Keys = { "f:metadata": { "f:labels": { [`f:${projectLabel}`]: {} } } };
  const others = entriesSchema.parse(metadata["managedFields"]).flatMap((entry) => {
    if (entry.subresource !== undefined) return entry;
    const fields = asKeys(entry.fieldsV1);
    if (entry.manager === applyManager && entry.operation === "Apply") {
      applied = uniteFields(applied, fields);
      return [];
    }
    const spec = Object.entries(asKeys(fields["f:spec"]));
    const choose = (isDescribed: boolean) =>
      Object.fromEntries(spec.filter(([key]) => describedFields.includes(key) === isDescribed));
    if (Object.keys(choose(true)).length > 0) applied = uniteFields(applied, { "f:spec": choose(true) });
    const { "f:spec": _, ...rest } = fields;
    const kept = choose(false);
    return { ...entry, fieldsV1: Object.keys(kept).length > 0 ? { ...rest, "f:spec": kept } : rest };
  });
  const own = { manager: applyManager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1: applied };
  await mergePatch(send, pathOfObject(object), { metadata: { uid: metadata.uid, managedFields: [...others, own] } });
}

function uniteFields(one: Keys, other: Keys): Keys {
  const united = Object.keys(other).map((key) => [key, uniteFields(asKeys(one[key]), asKeys(other[key]))]);
  return { ...one, ...Object.fromEntries(united) };
}
