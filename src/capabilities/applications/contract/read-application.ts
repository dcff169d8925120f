/** Reads one application with all its parts. */
import { type ApplicationRef, applicationKey, workloadResourceNames } from "#api/rules/applications/application-ref.ts";
import { type Application, findApplications } from "#api/rules/applications/find-applications.ts";
import { listResources } from "#api/rules/applications/read-applications.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";

export interface ReadApplication extends Application {
  /** All objects that were listed in the namespace, also those of other applications. */
  readonly objects: readonly PlainObject[];
  /** The resources that the user may not list. The application may have more parts, and its parts more users. */
  readonly unreadable: readonly string[];
}

export const partResources = [
  "services",
  "ingresses",
  "configmaps",
  "secrets",
  "persistentvolumeclaims",
  "networkpolicies",
  "poddisruptionbudgets",
  "horizontalpodautoscalers",
  "projects",
  "replicasets",
  "pods",
];

/** Reads an application with all its parts; undefined if nothing is left of it. */
export async function readApplication(send: SendRequest, ref: ApplicationRef): Promise<ReadApplication | undefined> {
  const listed = await listResources(send, ref.namespace, [...workloadResourceNames, ...partResources]);
  const found = findApplications(listed.objects).find((each) => applicationKey(each) === applicationKey(ref));
  return found && { ...found, ...listed };
}
