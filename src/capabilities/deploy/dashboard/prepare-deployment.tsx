/** Writes the form's Compose file, previews its apply, and prepares to send it. */

import { resourceOfKind } from "#api/api-path.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { describeUnkeptData } from "#capabilities/compose/contract/unkept-data.ts";
import { workloadKinds } from "#capabilities/compose/contract/workload-data.ts";
import type { ProjectFormat } from "#dashboard/extension.tsx";
import { applyText, ConsentError, type Round, type TextRequest } from "#dashboard/link/apply-text.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { PreviewedChange } from "#dashboard/link/planned-change.ts";
import { type Manifest, ManifestError } from "#dashboard/link/read-manifests.ts";
import type { PreparedChanges } from "#dashboard/parts/form/use-preview.ts";
import { FieldError, UsageError } from "#lib/errors.ts";
import { checkIdentity } from "../contract/check-form.ts";
import { type ApplicationFiles, asKeys, secretsFile } from "../contract/compose-data.ts";
import { findField } from "../contract/find-field.ts";
import type { ImageForm } from "../contract/image-form.ts";
import { writeCompose } from "../contract/write-compose.ts";
import {
  checkAgainstFleet,
  checkPodAdmission,
  refuseFinishedNamesake,
  refuseTakenName,
} from "./check-against-fleet.ts";
import { FilesPreview } from "./files-preview.tsx";
import { type EditedApplication, readEdited } from "./read-edited.ts";

export interface Deployment {
  readonly format: ProjectFormat | undefined;
  readonly form: ImageForm;
  /** The application as it was when the user began to edit it; undefined for a new one. */
  readonly edited: EditedApplication | undefined;
  /** Whether the user has chosen to overwrite the changes of others. */
  readonly isForced: boolean;
  /** The question to which the user has agreed, if the kept files have raised one. */
  readonly agreed: string | undefined;
  /** The applications that this tab has begun to send. The next attempt may finish them. */
  readonly begun: { has(key: string): boolean; add(key: string): void; delete(key: string): void };
}

/** Throws `UsageError` with the remedy. */
export async function prepareDeployment(api: KubeApi, deployment: Deployment): Promise<PreparedChanges> {
  const { edited, begun } = deployment;
  const form = { ...deployment.form, ...checkIdentity(deployment.form) };
  const { namespace } = form;
  const key = `${edited === undefined ? "new" : "edit"} ${namespace}/${form.name}`;
  const refuseOutdated = () => {
    if (edited !== undefined) return deployment.isForced ? undefined : refuseNewerVersion(api, edited);
    return begun.has(key) ? undefined : refuseTakenName(api, form);
  };
  await refuseOutdated();
  const files = writeCompose(await checkAgainstFleet(api, form, edited?.form), edited?.file);
  if (edited === undefined && begun.has(key)) await refuseFinishedNamesake(api, form, files.compose);
  const request = buildRequest(deployment, files, namespace);
  const { results: changes, notes } = await previewApply(api, request, form);
  const objects = changes.flatMap(({ manifest, outcome }) => (outcome.type === "removed" ? [] : toObject(manifest)));
  const workload = objects.find(({ kind }) => workloadKinds.has(kind));
  if (workload === undefined) throw new FieldError("more", "These settings leave nothing to run. Correct them.");
  const [loss] = await Promise.all([
    edited && findDataLoss(api, workload),
    checkPodAdmission(api, workload, edited !== undefined),
  ]);
  refuseConflict(changes);
  const send = async (onMade: (manifest: Manifest) => void) => {
    await refuseOutdated();
    begun.add(key);
    await sendApply(api, request, onMade);
    begun.delete(key);
    return "sent" as const;
  };
  const warnings = [
    ...(begun.has(key) ? [`The last attempt for ${form.name} did not finish. Send the form again to finish it.`] : []),
    ...(edited?.isStopped ? [`${form.name} is stopped. Saving starts it.`] : []),
    ...(loss === undefined ? [] : [`Saving replaces the pod. ${loss}`]),
    ...notes.map(({ message }) => toSentence(message)),
  ];
  return {
    changes,
    send,
    // The Compose file is kept last, and is in no preview.
    isUnfinished: begun.has(key),
    details: <FilesPreview files={files} namespace={namespace} warnings={warnings} />,
    page: { view: "workload", namespace, resource: resourceOfKind(workload.kind), name: workload.metadata.name ?? "" },
  };
}

function toObject({ body }: Manifest): PlainObject {
  return plainObjectSchema.parse(body);
}

function toSentence(text: string): string {
  return /[.?]$/.test(text) ? text : `${text}.`;
}

async function refuseNewerVersion(api: KubeApi, { workload, version }: EditedApplication): Promise<void> {
  const current = await readEdited(api.send, workload);
  if ("version" in current && current.version === version) return;
  throw new FieldError(
    "isForced",
    `Somebody has changed ${workload.name} since you opened it. Cancel and edit it again, or overwrite that change.`,
  );
}

function buildRequest(
  { format, edited, isForced, agreed }: Deployment,
  files: ApplicationFiles,
  namespace: string,
): TextRequest {
  return {
    format,
    isProject: true,
    projectName: "",
    projectNamespace: namespace,
    namespace,
    text: files.compose,
    beside: new Map(files.secrets === "" ? [] : [[secretsFile, new TextEncoder().encode(files.secrets)]]),
    edited: edited?.file.place,
    opened: edited?.file.compose ?? "",
    isDryRun: true,
    isForced,
    agreed,
  };
}

async function previewApply(api: KubeApi, request: TextRequest, form: ImageForm): Promise<Round> {
  let round: Round = { isDryRun: true, results: [], notes: [] };
  try {
    await applyText(api, request, (progress) => (round = progress));
  } catch (error) {
    if (error instanceof ConsentError) throw new FieldError("agreed", error.message);
    if (!(error instanceof ManifestError)) throw error;
    const field = findField(request.text, error, form);
    throw field === undefined
      ? new UsageError(toSentence(error.message))
      : new FieldError(field, toSentence(error.message));
  }
  return round;
}

function refuseConflict(changes: readonly PreviewedChange[]): void {
  const faults = changes.flatMap(({ outcome }) =>
    outcome.type === "refused" && outcome.isConflict ? outcome.faults : [],
  );
  if (faults.length > 0) throw new FieldError("isForced", faults.map(({ message }) => message).join(" "));
}

async function findDataLoss(api: KubeApi, { metadata, spec }: PlainObject): Promise<string | undefined> {
  const labels = Object.entries(asKeys(asKeys(asKeys(spec)["selector"])["matchLabels"]));
  if (labels.length === 0) return undefined;
  const query = { labelSelector: labels.map((pair) => pair.join("=")).join(",") };
  const pods = await listObjects(api.send, { resource: "pods", namespace: metadata.namespace }, query).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  return describeUnkeptData(pods ?? []);
}

async function sendApply(api: KubeApi, request: TextRequest, onMade: (manifest: Manifest) => void): Promise<void> {
  const faults: string[] = [];
  await applyText(api, { ...request, isDryRun: false }, ({ results }) => {
    for (const { manifest, outcome } of results.slice(-1)) {
      if (outcome.type === "refused") faults.push(...outcome.faults.map(({ message }) => message));
      else if (outcome.type !== "unchanged") onMade(manifest);
    }
  });
  if (faults.length > 0) throw new UsageError(faults.join(" "));
}
