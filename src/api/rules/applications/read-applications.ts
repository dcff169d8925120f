/** Reads applications through the API, for commands and pages. */
import { listObjects } from "../../requests/plain-objects.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "../../send-request.ts";
import { chooseByName, workloadResourceNames } from "./application-ref.ts";
import { type Application, findApplications } from "./find-applications.ts";

/** Lists the applications of a namespace, or of all. They have their workloads and claims, but no other parts. */
export async function listApplications(send: SendRequest, namespace: string | undefined): Promise<Application[]> {
  const { objects } = await listResources(send, namespace, [...workloadResourceNames, "persistentvolumeclaims"]);
  return findApplications(objects);
}

/**
 * Finds an application as `listApplications` lists it. With `orOwnNamespace`, it also finds a Compose project in the
 * namespace of its own name, where an apply puts it by default. Throws `UsageError` if two have the name.
 */
export async function findApplication(
  send: SendRequest,
  namespace: string,
  name: string,
  { orOwnNamespace = false } = {},
): Promise<Application | undefined> {
  const found = chooseByName(await listApplications(send, namespace), name);
  if (found !== undefined || !orOwnNamespace || name === namespace) return found;
  const elsewhere = await listApplications(send, name).catch(ignoreStatus(httpStatus.forbidden));
  return elsewhere?.find((each) => each.type === "compose" && each.name === name);
}

/** Lists the objects of several resources. Throws if the user may not list the first resource. */
export async function listResources(send: SendRequest, namespace: string | undefined, resources: readonly string[]) {
  const lists = await Promise.all(
    resources.map((resource, place) => {
      const listing = listObjects(send, { resource, namespace });
      return place === 0 ? listing : listing.catch(ignoreStatus(httpStatus.forbidden, httpStatus.notFound));
    }),
  );
  return {
    objects: lists.flatMap((list) => list ?? []),
    unreadable: resources.filter((_, place) => lists[place] === undefined),
  };
}
