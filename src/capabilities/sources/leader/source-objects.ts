/** Reads, applies and deletes single objects for a ManifestSource, with the rights of its ServiceAccount. */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { ApiReply, ApiRequest, ApiTransport } from "#api/exchange.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { KindFinder } from "#api/requests/kind-finder.ts";
import { deleteObject, findObject, mergePatch } from "#api/requests/plain-objects.ts";
import { objectPath } from "#api/resource-path.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceManager } from "#api/rules/manifests/plan-prune.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { retireObject } from "#capabilities/compose/contract/retirement.ts";
import { isProjectObject } from "#capabilities/compose/contract/seal-project.ts";
import { successBody } from "#client/reply.ts";
import type { AppliedObject } from "../contract/manifest-source.ts";
import { isWorkload } from "./plan.ts";
import { managersAfterTakeOver } from "./take-over.ts";

const allowedSchema = z.object({ status: z.object({ allowed: z.literal(true) }) });
const listSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string(), uid: z.string() }) })),
});

export interface Located {
  readonly ref: AppliedObject;
  readonly path: string;
}

/** API access for one round of applying. Each method throws `ApiError` if its request is refused. */
export class SourceObjects {
  readonly #reply: (request: ApiRequest) => Promise<ApiReply>;
  readonly #send: SendRequest = async (request) => successBody(await this.#reply(request));
  readonly #kinds = new KindFinder(this.#send);

  /** `changedBy` becomes the author of the revisions that this round causes. */
  constructor(transport: ApiTransport, changedBy: string, signal: AbortSignal) {
    this.#reply = (request) => transport.request({ ...request, query: { changedBy, ...request.query } }, signal);
  }

  /** Finds an object's API path; undefined if its kind is not served. Cluster-scoped kinds ignore the namespace. */
  async locate({ apiVersion, kind, namespace, name }: AppliedObject): Promise<Located | undefined> {
    const served = await this.#kinds.find(apiVersion, kind);
    if (served === undefined) return undefined;
    const ref = { apiVersion, kind, ...(served.namespaced && { namespace }), name };
    return { ref, path: objectPath(served, ref) };
  }

  /** Like `locate`, for an entry of the source's status. Undefined also if it has a uid that no object has any more. */
  async locateApplied(applied: AppliedObject): Promise<Located | undefined> {
    const located = await this.locate(applied);
    if (located === undefined || applied.uid === undefined) return located;
    const { path } = located;
    const list = await this.#send({ method: "GET", path: path.slice(0, path.lastIndexOf("/")) });
    const found = listSchema.parse(list).items.find(({ metadata }) => metadata.uid === applied.uid);
    return found && this.locate({ ...applied, name: found.metadata.name });
  }

  find({ path }: Located): Promise<PlainObject | undefined> {
    return findObject(this.#send, path);
  }

  /** Fetches the live versions of the objects. Leaves out those that the source may not read: applying them reports that. */
  async findReadable(objects: readonly PlainObject[]): Promise<readonly PlainObject[]> {
    const found: PlainObject[] = [];
    for (const { apiVersion, kind, metadata } of objects) {
      const located = await this.locate({ apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? "" });
      const live = located && (await this.find(located).catch(ignoreStatus(httpStatus.forbidden)));
      if (live !== undefined) found.push(live);
    }
    return found;
  }

  /** Applies an object. Fails with a conflict if a workload has changed since `live`, as after a rollback. */
  async apply(
    { path }: Located,
    configuration: PlainObject,
    live: PlainObject | undefined,
  ): Promise<{ readonly object: PlainObject; readonly warnings: readonly string[] }> {
    const pinned = live !== undefined &&
      (isWorkload(live) || isProjectObject(live)) && { resourceVersion: await this.#takeOverFields(path, live) };
    const warnings: string[] = [];
    const send: SendRequest = async (request) => {
      const reply = await this.#reply(request);
      warnings.push(...(reply.warnings ?? []));
      return successBody(reply);
    };
    const body = { ...configuration, metadata: { ...configuration.metadata, ...pinned } };
    return { object: await applyObject(send, path, body, { fieldManager: sourceManager, isForced: true }), warnings };
  }

  /** Throws if the object would be refused for another reason than that its name is taken. Changes nothing. */
  async checkCreation({ path }: Located, configuration: PlainObject): Promise<void> {
    await this.#send({
      method: "POST",
      path: path.slice(0, path.lastIndexOf("/")),
      query: { dryRun: "All", fieldManager: sourceManager, fieldValidation: "Strict" },
      body: configuration,
    }).catch(ignoreStatus(httpStatus.conflict));
  }

  /** Whether the account may create namespaces, and workloads in them. */
  async mayCreateNamespaces(): Promise<boolean> {
    const apiVersion = "authorization.k8s.io/v1";
    const mayCreate = async (group: string, resource: string) => {
      const spec = { resourceAttributes: { verb: "create", group, resource } };
      const body = { apiVersion, kind: "SelfSubjectAccessReview", spec };
      const path = apiPath({ resource: "selfsubjectaccessreviews" });
      return allowedSchema.safeParse(await this.#send({ method: "POST", path, body })).success;
    };
    return (await mayCreate("", "namespaces")) && mayCreate("apps", "deployments");
  }

  retire(live: PlainObject, project: PlainObject): Promise<void> {
    return retireObject(this.#send, live, project);
  }

  remove({ path }: Located, live: PlainObject): Promise<void> {
    return deleteObject(this.#send, live, { path });
  }

  /** Takes ownership of pod template fields that others wrote. Returns the resulting `resourceVersion`. */
  async #takeOverFields(path: string, live: PlainObject): Promise<string | undefined> {
    const { resourceVersion } = live.metadata;
    const managedFields = managersAfterTakeOver(live);
    if (managedFields === undefined) return resourceVersion;
    const patch = { metadata: { resourceVersion, managedFields } };
    return (await mergePatch(this.#send, path, patch, { fieldManager: sourceManager })).metadata.resourceVersion;
  }
}
