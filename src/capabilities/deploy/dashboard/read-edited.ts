/** Reads an existing application for the form. */

import { apiPath } from "#api/api-path.ts";
import { textOfBase64 } from "#api/meta/base64.ts";
import { findObject, listObjects, readObject } from "#api/requests/plain-objects.ts";
import { readEarlierFormName } from "#api/rules/applications/earlier-form.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { listContainers, unescapeDollars } from "#api/rules/template-containers.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { nameKeptSecret, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { type KeptProject, readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { resolvePath } from "#capabilities/compose/contract/project-files.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";
import { asKeys, secretsFile } from "../contract/compose-data.ts";
import { listEarlierObjects } from "../contract/earlier-objects.ts";
import type { ImageForm } from "../contract/image-form.ts";
import { readCompose } from "../contract/read-compose.ts";
import { readEarlierApplication } from "../contract/read-earlier-application.ts";
import type { OpenedFile } from "../contract/write-compose.ts";

export interface EditedApplication {
  readonly workload: ObjectPlace;
  readonly form: ImageForm;
  /** The kept Compose file, and its Secret. An application of the earlier form has none. */
  readonly file?: OpenedFile & { readonly place: ObjectPlace };
  /** Differs after each edit. */
  readonly version: string;
  readonly isStopped: boolean;
}

/** An object to edit as text, because the form cannot show the application. */
export interface EditedText {
  readonly place: ObjectPlace;
  readonly reason: string;
}

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

/** Throws `ApiError`. */
export async function readEdited(send: SendRequest, place: ObjectPlace): Promise<EditedApplication | EditedText> {
  const workload = await readObject(send, apiPath(place));
  const { labels, annotations } = workload.metadata;
  if (annotations?.[sourceAnnotation] !== undefined) return { place, reason: "it comes from git" };
  const isStopped = readWorkloadState(workload) === "stopped";
  const key = labels?.[projectLabel];
  const keptPlace = { namespace: place.namespace, resource: "secrets", name: nameKeptSecret(key ?? "") };
  const kept = key && readKeptProject(await findObject(send, apiPath(keptPlace)).catch(unlessForbidden));
  if (kept) {
    const secrets = readSecretsFile(kept);
    const files = { compose: decodeLeniently(kept.main), secrets: secrets ?? "" };
    const form = secrets === undefined ? undefined : readCompose(files, place.namespace);
    if (form === undefined) return { place: keptPlace, reason: "its Compose file has more than one plain service" };
    const file = { compose: files.compose, form, place: keptPlace };
    const live = await withLiveValues(form, workload, send);
    return { workload: place, form: live, file, version: JSON.stringify(files), isStopped };
  }
  if (readEarlierFormName(workload) !== place.name)
    return { place, reason: "the fleet has no Compose file of it that you may read" };
  const form = readEarlierApplication(workload, await listUsedObjects(send, place));
  if (typeof form === "string") return { place, reason: form };
  return { workload: place, form, version: JSON.stringify(form), isStopped };
}

/** Returns undefined if the project's other files were not kept. */
function readSecretsFile(kept: KeptProject): string | undefined {
  const request = kept.withMain(kept.main)?.request;
  if (request === undefined) return undefined;
  const path = resolvePath(request.workingFolder, secretsFile);
  return request.files.stat(path)?.type === "file" ? decodeLeniently(request.files.read(path)) : "";
}

/** An update, or a change on the application's page, is not in the file. The next edit must not take it back. */
async function withLiveValues(form: ImageForm, workload: PlainObject, send: SendRequest): Promise<ImageForm> {
  const container = listContainers(workload["spec"]).find(({ name }) => name === form.name);
  const { image = form.image, env = [], envFrom } = container ?? {};
  const name = envFrom?.[0]?.secretRef?.name;
  const place = { namespace: workload.metadata.namespace, resource: "secrets", name };
  const stored = asKeys((name === undefined ? undefined : await findObject(send, apiPath(place)))?.["data"]);
  const variables = form.variables.map((row) => {
    const written = env.find((variable) => variable.name === row.name)?.value;
    const encoded = stored[row.name];
    const live = written ? unescapeDollars(written) : typeof encoded === "string" ? textOfBase64(encoded) : undefined;
    return { ...row, value: live ?? row.value };
  });
  const isGradual = workload.kind === "DaemonSet" ? rolloutPolicyName(workload) === gradualPolicyName : form.isGradual;
  return { ...form, image, variables, isGradual };
}

async function listUsedObjects(send: SendRequest, place: ObjectPlace): Promise<readonly PlainObject[]> {
  const { namespace, name } = place;
  const query = { labelSelector: `${variantOfLabel}=${name}` };
  const lists = await Promise.all([
    listEarlierObjects(send, place),
    ...["configmaps", "secrets"].map((resource) =>
      listObjects(send, { resource, namespace }, query).catch(unlessForbidden),
    ),
  ]);
  return lists.flatMap((list) => list ?? []);
}
