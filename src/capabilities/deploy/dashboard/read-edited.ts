/** Reads an existing application for the form. */

import { apiPath } from "#api/api-path.ts";
import type { EnvFromSource } from "#api/kinds/container.ts";
import { textOfBase64 } from "#api/meta/base64.ts";
import { findObject, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { listContainers, unescapeDollars } from "#api/rules/template-containers.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { nameKeptSecret, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { type KeptProject, readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { resolvePath } from "#capabilities/compose/contract/project-files.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { findProjectOf } from "#capabilities/rollouts/contract/history/read-history.ts";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";
import { asKeys, secretsFile } from "../contract/compose-data.ts";
import type { ImageForm } from "../contract/image-form.ts";
import { readCompose } from "../contract/read-compose.ts";
import type { OpenedFile } from "../contract/write-compose.ts";

export interface EditedApplication {
  readonly workload: ObjectPlace;
  readonly form: ImageForm;
  /** The kept Compose file, and its Secret. */
  readonly file: OpenedFile & { readonly place: ObjectPlace };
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
  if (!kept) return { place, reason: "the fleet has no Compose file of it that you may read" };
  const secrets = readSecretsFile(kept);
  const files = { compose: decodeLeniently(kept.main), secrets: secrets ?? "" };
  const form = secrets === undefined ? undefined : readCompose(files, place.namespace);
  if (form === undefined) return { place: keptPlace, reason: "its Compose file has more than one plain service" };
  const file = { compose: files.compose, form, place: keptPlace };
  const live = await withLiveValues(form, workload, send);
  return { workload: place, form: live, file, version: JSON.stringify(files), isStopped };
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
  const { image = form.image, env = [], envFrom = [] } = container ?? {};
  const sources = await Promise.all(envFrom.map((source) => readValues(send, workload.metadata.namespace, source)));
  const stored = new Map(sources.flat());
  const variables = form.variables.map((row) => {
    const written = env.find((variable) => variable.name === row.name)?.value;
    return { ...row, value: (written ? unescapeDollars(written) : stored.get(row.name)) ?? row.value };
  });
  const steered = workload.kind === "DaemonSet" ? ((await findProjectOf(send, workload)) ?? workload) : undefined;
  const isGradual = steered === undefined ? form.isGradual : rolloutPolicyName(steered) !== undefined;
  return { ...form, image, variables, isGradual };
}

async function readValues(
  send: SendRequest,
  namespace: string | undefined,
  { secretRef, configMapRef }: EnvFromSource,
) {
  const place = { namespace, resource: secretRef ? "secrets" : "configmaps", name: (secretRef ?? configMapRef)?.name };
  const data = asKeys((await findObject(send, apiPath(place)).catch(unlessForbidden))?.["data"]);
  return Object.entries(data).map(
    ([key, text]) => [key, secretRef ? textOfBase64(String(text)) : String(text)] as const,
  );
}
