/** Finds by dry runs what the API server would refuse of a project, so that its apply does not stop halfway. */

import { z } from "zod";
import { ApiError, findCause } from "#api/api-error.ts";
import { apiPath, pathOfObject } from "#api/api-path.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { fixedAddressesAnnotation } from "#api/services/fixed-addresses.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import type { Converted } from "../convert/convert-project.ts";
import { isSharing, networkRequest } from "../networks.ts";
import { ComposeError } from "../notes.ts";
import { isProjectObject } from "../seal-project.ts";
import { ignoreForbidden, listKind } from "./live-objects.ts";

const containerSchema = z.looseObject({
  ports: z.array(z.looseObject({ hostPort: z.number().optional() })).optional(),
});
const workloadSchema = z.object({
  spec: z.object({
    replicas: z.number().optional(),
    template: z.object({ metadata: z.looseObject({}), spec: z.looseObject({ containers: z.array(containerSchema) }) }),
  }),
});

/** A Compose file has no such key. */
const hostPortHint =
  ". To publish `ports` without a hostPort, apply from a machine that is no board, and remove their addresses, `mode: host`, `mode: global` and constraints on node.hostname";

/** Returns the project's Namespace if the user may only work inside it. Throws `ComposeError` if not even that is allowed. */
export async function findForbiddenNamespace(
  session: RequestSession,
  { objects, namespace, at }: Converted,
  fieldManager: string,
  advice = "ask an administrator for a role in it",
): Promise<PlainObject | undefined> {
  const object = objects.find((each) => each.object.kind === "Namespace")?.object;
  if (object === undefined || (await findRefusal(session, object, fieldManager)) === undefined) return undefined;
  if (await ignoreForbidden(listKind(session, "Deployment", namespace))) return object;
  throw new ComposeError(at, `you may not create or use the namespace ${namespace}: ${advice}`);
}

/** Throws `ComposeError` if the Project cannot be written, as during an upgrade. Without it, the services would have no policy. */
export async function refuseWithoutProject(
  session: RequestSession,
  { objects, namespace, at }: Converted,
  fieldManager: string,
): Promise<void> {
  const project = objects.find(({ object }) => isProjectObject(object))?.object;
  const isServed = await ignoreForbidden(listKind(session, "Project", namespace)).then(
    () => true,
    ignoreStatus(httpStatus.notFound),
  );
  const refusal = isServed
    ? project && (await findRefusal(session, project, fieldManager))
    : "the voter that answers does not know the kind Project: first run `bramble upgrade`";
  if (refusal !== undefined) throw new ComposeError(at, `nothing is applied, because ${refusal}`);
}

/** Throws `ComposeError` if the API server forbids a Service that joins other projects, or has a fixed address. */
export async function refuseForbiddenNetworks(
  session: RequestSession,
  { objects }: Converted,
  fieldManager: string,
): Promise<void> {
  for (const { object, at } of objects) {
    const request = networkRequest.read(object).value;
    const isFixed = object.metadata.annotations?.[fixedAddressesAnnotation] !== undefined;
    if (!isFixed && (request === undefined || !isSharing(request))) continue;
    const refusal = await findRefusal(session, object, fieldManager);
    if (refusal !== undefined) throw new ComposeError(at, isFixed ? `${refusal}. Or remove ipv4_address` : refusal);
  }
}

/** Throws `ComposeError` if the user may not write the policies without which the project's networks isolate nothing. */
export async function refuseForbiddenPolicies(
  session: RequestSession,
  { objects }: Converted,
  fieldManager: string,
): Promise<void> {
  const policy = objects.find(({ object }) => object.kind === "NetworkPolicy");
  const refusal = policy && (await findRefusal(session, policy.object, fieldManager));
  if (policy === undefined || refusal === undefined) return;
  throw new ComposeError(
    policy.at,
    `nothing is applied, because the project's networks would not isolate its services (${refusal}): ask for the right to write NetworkPolicies, which the role edit has`,
  );
}

/** Throws `ComposeError` if Pod Security refuses a service's pod, which it would not do for the pod's workload. */
export async function refuseInsecurePods(session: RequestSession, { objects, namespace }: Converted): Promise<void> {
  for (const { object, at } of objects) {
    const workload = workloadSchema.safeParse(object).data?.spec;
    if (workload === undefined || workload.replicas === 0) continue;
    const { name, labels } = object.metadata;
    const { metadata, spec } = workload.template;
    const request = session.request({
      method: "POST",
      path: apiPath({ resource: "pods", namespace }),
      query: { dryRun: "All" },
      body: { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, labels, generateName: `${name}-` }, spec },
    });
    const violation = findCause(await readRefusal(request), "PodSecurity")?.message;
    if (violation === undefined) continue;
    const hasHostPort = spec.containers.some(({ ports = [] }) => ports.some(({ hostPort }) => hostPort));
    const hint = hasHostPort ? hostPortHint : "";
    throw new ComposeError(
      at,
      `nothing is applied, because the pod of ${name} ${violation}: remove these settings, or ask an administrator to apply them, or to set the label pod-security.kubernetes.io/enforce of the namespace ${namespace} to privileged${hint}`,
    );
  }
}

/** Returns the API server's message if it forbids the object in a dry run. */
async function findRefusal(session: RequestSession, object: PlainObject, fieldManager: string) {
  const options = { fieldManager, isDryRun: true, isForced: true };
  return (await readRefusal(applyObject(session.request, pathOfObject(object), object, options)))?.message;
}

async function readRefusal(request: Promise<unknown>): Promise<ApiError | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    // The apply reports other errors itself, or does not meet them: it creates a missing namespace first.
    if (!(error instanceof ApiError)) throw error;
    return error.reason === "Forbidden" ? error : undefined;
  }
}
