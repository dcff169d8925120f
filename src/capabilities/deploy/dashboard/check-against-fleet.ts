/** Refuses an application that would replace another one, or could not run. Each function throws `UsageError`. */
import { ApiError, explainRefusal, findCause } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import { findObject, listObjects } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { nameKeptSecret, projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { toProjectKey } from "#capabilities/compose/contract/convert/conversion.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { explainDeviceRefusal } from "#capabilities/devices/contract/device-access.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { FieldError, UsageError } from "#lib/errors.ts";
import { checkForm } from "../contract/check-form.ts";
import { asKeys } from "../contract/compose-data.ts";
import type { ImageForm } from "../contract/image-form.ts";
import { findWebPortHolder, listHeldNames, listHeldPorts, readPortFacts } from "./held-ports.ts";
import { listDevices, listKnownBoards } from "./list-offers.ts";

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

/** A project of the same name would lose its services to the new one. */
export async function refuseTakenName(api: KubeApi, { name, namespace }: ImageForm): Promise<void> {
  const query = { labelSelector: `${projectLabel}=${toProjectKey(name, namespace)}` };
  const found = await Promise.all(
    ["deployments", "daemonsets", "statefulsets", "jobs"].flatMap((resource) => [
      findObject(api.send, apiPath({ resource, namespace, name })).catch(unlessForbidden),
      listObjects(api.send, { resource, namespace }, query).then(([first]) => first, unlessForbidden),
    ]),
  );
  if (found.some((object) => object !== undefined))
    throw new FieldError(
      "name",
      `The namespace ${namespace} already has an application named ${name}. Enter another name.`,
    );
}

/** An attempt keeps its Compose file last. So another kept file belongs to an application that was deployed since. */
export async function refuseFinishedNamesake(api: KubeApi, form: ImageForm, compose: string): Promise<void> {
  const { name, namespace } = form;
  const place = { resource: "secrets", namespace, name: nameKeptSecret(toProjectKey(name, namespace)) };
  const kept = readKeptProject(await findObject(api.send, apiPath(place)).catch(unlessForbidden));
  if (kept !== undefined && new TextDecoder().decode(kept.main) !== compose) await refuseTakenName(api, form);
}

/** Returns the checked form. `before` is the form of an edited application. */
export async function checkAgainstFleet(
  api: KubeApi,
  form: ImageForm,
  before: ImageForm | undefined,
): Promise<ImageForm> {
  const [facts, devices] = await Promise.all([readPortFacts(api), form.device === "" ? undefined : listDevices(api)]);
  const checked = checkForm(form, {
    heldPorts: listHeldPorts(facts, form, before),
    heldNames: listHeldNames(facts, form),
    boards: listKnownBoards(devices),
  });
  const { hostName, device, namespace } = checked;
  const holder = hostName === "" ? undefined : findWebPortHolder(facts, form);
  if (holder !== undefined)
    throw new FieldError(
      "hostName",
      `Host names need the ports 80 and 443, but ${holder} has one. Give it another port first.`,
    );
  const spec = devices?.find(({ metadata }) => metadata.name === device)?.spec;
  const refusal = devices && explainDeviceRefusal(device, spec, namespace);
  if (refusal !== undefined) throw new FieldError("device", refusal);
  return checked;
}

/** Quotas and limits refuse only the pods, not their workload. So this tries a pod in a dry run. */
export async function checkPodAdmission(api: KubeApi, workload: PlainObject, isEdit: boolean): Promise<void> {
  const { name, namespace = "" } = workload.metadata;
  if (!(await api.isAllowed({ verb: "create", group: "", resource: "pods", namespace }))) return;
  const { metadata, spec } = asKeys(asKeys(workload["spec"])["template"]);
  const body = { apiVersion: "v1", kind: "Pod", metadata: { ...asKeys(metadata), generateName: `${name}-` }, spec };
  try {
    await api.send({ method: "POST", path: apiPath({ resource: "pods", namespace }), query: { dryRun: "All" }, body });
  } catch (error) {
    // The preview of the workload shows any other failure.
    if (!(error instanceof ApiError) || error.code !== httpStatus.forbidden) return;
    // The running pod counts against the quota, until the new one replaces it.
    if (isEdit && findCause(error, "QuotaExceeded") !== undefined) return;
    throw new UsageError(
      `The namespace ${namespace} would refuse the application's pods: ${explainRefusal(error)}. Change that here or under "Further settings", or choose another namespace.`,
    );
  }
}
