/** Passes the objects that the earlier form has made to the Compose project of the same name. Functions throw `ApiError`. */
import { z } from "zod";
import { apiPath, pathOfObject } from "#api/api-path.ts";
import { applyManager } from "#api/requests/apply-object.ts";
import { deleteObject, findObject, mergePatch, readObject } from "#api/requests/plain-objects.ts";
import { readEarlierFormName } from "#api/rules/applications/earlier-form.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import { asKeys, type Keys } from "./compose-data.ts";
import type { ImageForm } from "./image-form.ts";

const resources = ["configmaps", "secrets", "persistentvolumeclaims", "services", "deployments", "daemonsets"];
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

/** Lists those of the application's objects that the user may read. */
export async function listEarlierObjects(
  send: SendRequest,
  { namespace, name }: Pick<ImageForm, "namespace" | "name">,
): Promise<readonly PlainObject[]> {
  const found = await Promise.all(
    resources.map((resource) =>
      findObject(send, apiPath({ resource, namespace, name })).catch(ignoreStatus(httpStatus.forbidden)),
    ),
  );
  return found.flatMap((object) => (object !== undefined && readEarlierFormName(object) === name ? object : []));
}

/** Whether the object is a Service or a workload that no apply has changed yet. */
export function needsHandOver({ kind, metadata }: PlainObject): boolean {
  return ["Service", "Deployment", "DaemonSet"].includes(kind) && metadata.labels?.[projectLabel] === undefined;
}

/** An apply removes only its own fields. So these become its own first, or an old port or mount would stay. */
export async function handOverFields(send: SendRequest, object: PlainObject): Promise<void> {
  const { apiVersion, metadata } = await readObject(send, pathOfObject(object));
  let applied: Keys = {};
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
    applied = uniteFields(applied, { "f:spec": choose(true) });
    return {
      ...entry,
      fieldsV1: { ...fields, "f:spec": Object.keys(choose(false)).length > 0 ? choose(false) : undefined },
    };
  });
  const own = { manager: applyManager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1: applied };
  await mergePatch(send, pathOfObject(object), { metadata: { uid: metadata.uid, managedFields: [...others, own] } });
}

function uniteFields(one: Keys, other: Keys): Keys {
  const united = Object.keys(other).map((key) => [key, uniteFields(asKeys(one[key]), asKeys(other[key]))]);
  return { ...one, ...Object.fromEntries(united) };
}

/** Runs after the apply, for an object that the project lacks. A claim stays as it is. */
export async function retireObject(send: SendRequest, object: PlainObject, workload: PlainObject): Promise<void> {
  if (object.kind === "Service") return needsHandOver(object) ? deleteObject(send, object) : undefined;
  if (!["ConfigMap", "Secret"].includes(object.kind) || object.metadata.ownerReferences !== undefined) return;
  // The workload's previous revision reads its variables from there, so they stay for an undo, and go with the workload.
  const { apiVersion, kind, metadata } = await readObject(send, pathOfObject(workload));
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
  await mergePatch(send, pathOfObject(object), { metadata: { ownerReferences } });
}
