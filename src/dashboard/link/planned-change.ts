/** The changes that a form asks for: their preview by a dry run, and the requests that make exactly those changes. */

import { ApiError } from "#api/api-error.ts";
import { KindFinder } from "#api/requests/kind-finder.ts";
import type { ObjectChange } from "#api/requests/object-change.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { hasStatus, httpStatus, ignoreStatus } from "#api/send-request.ts";
import { buildMergePatch } from "#api-machinery/patch/build-merge-patch.ts";
import { UsageError } from "#lib/errors.ts";
import { changesBetween } from "../state/object-changes.ts";
import {
  errorToLineFaults,
  findPrerequisite,
  maskSecretChange,
  type Outcome,
  refusedOutcome,
} from "./apply-manifest.ts";
import type { KubeApi, KubeRequest } from "./kube-api.ts";
import { listOriginWarnings } from "./object-origin.ts";
import type { Manifest } from "./read-manifests.ts";

export type PlannedChange =
  | ObjectChange
  /** Creates the object, or replaces its content. Other labels and annotations stay. */
  | { readonly type: "put"; readonly object: object };

export interface PreviewedChange {
  /** The object as the form wants it. Its body is empty if the form deletes the object. */
  readonly manifest: Manifest;
  readonly outcome: Outcome;
  /** The object at the time of the preview; absent if it did not exist. */
  readonly before?: PlainObject | undefined;
  /** Absent if there is nothing to send. */
  readonly write?: Write;
  /** Names the source that would take the change back. */
  readonly gitWarnings?: readonly string[];
}

interface Write {
  readonly method: "POST" | "PATCH" | "DELETE";
  /** The object's path. It ends with a slash if the server will generate the name. */
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly isProtected?: boolean;
  readonly keepsManagers?: boolean;
}

/** Previews and sends the changes of one form. */
export class ChangeSender {
  readonly #api: KubeApi;
  readonly #kinds: KindFinder;
  /** The paths of the objects that an unfinished attempt may have created. The next attempt may replace them. */
  readonly #created = new Set<string>();

  constructor(api: KubeApi) {
    this.#api = api;
    this.#kinds = new KindFinder(api.send);
  }

  /** Changes nothing. Throws `UsageError` for wrong input, and other errors if the voter or the session is gone. */
  preview(changes: readonly PlannedChange[]): Promise<readonly PreviewedChange[]> {
    const all = changes.map(buildManifest);
    return Promise.all(
      changes.map(async (change, index) => {
        const previewed = await this.#previewChange(change, buildManifest(change, index), all);
        return { ...previewed, gitWarnings: await listOriginWarnings(this.#api, previewed.write && previewed.before) };
      }),
    );
  }

  /**
   * Sends the previewed changes in order, unless one of their objects has changed since. With `isProtected`, a later
   * `bramble apply` reports a conflict instead of overwriting them. Calls `onMade` after each change, because a later
   * one may fail. Throws `ApiError`.
   */
  async send(
    previewed: readonly PreviewedChange[],
    isProtected: boolean,
    onMade: (manifest: Manifest) => void,
  ): Promise<"sent" | "outdated"> {
    const planned = previewed.flatMap(({ write, ...change }) => (write === undefined ? [] : [{ write, ...change }]));
    const current = await Promise.all(
      planned.map(({ write }) => this.#fetchObject(write.path, write.method === "POST")),
    );
    if (planned.some(({ before }, index) => changesBetween(before, current[index]).length > 0)) return "outdated";
    for (const [index, { write, manifest }] of planned.entries()) {
      if (!(await this.#sendWrite({ ...write, isProtected }, current[index]))) return "outdated";
      onMade(manifest);
    }
    this.#created.clear();
    return "sent";
  }

  /** Returns false if another client has changed the object. A new status is no such change. */
  async #sendWrite(write: Write, current: PlainObject | undefined, attemptsLeft = 3): Promise<boolean> {
    if (write.method === "POST") this.#created.add(write.path);
    try {
      await this.#api.request(buildRequest(write, current, false));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (write.method === "POST") this.#created.delete(write.path);
      if (error.code !== httpStatus.conflict || attemptsLeft === 0) throw error;
      const newer = await this.#fetchObject(write.path, write.method === "POST");
      return changesBetween(current, newer).length === 0 && this.#sendWrite(write, newer, attemptsLeft - 1);
    }
    const managedFields = write.keepsManagers === true ? current?.metadata["managedFields"] : undefined;
    if (managedFields !== undefined) await this.#api.mergePatch(write.path, { metadata: { managedFields } });
    return true;
  }

  async #previewChange(change: PlannedChange, named: Manifest, all: readonly Manifest[]): Promise<PreviewedChange> {
    const { apiVersion, kind, name, namespace = "default" } = named;
    const path = await this.#kinds.pathOf({ apiVersion, kind, namespace, name });
    if (path === undefined)
      throw new UsageError(`This voter does not serve the kind ${kind}. Upgrade the fleet first.`);
    const refuse = (message: string) => ({ manifest: named, outcome: refusedOutcome([{ line: named.line, message }]) });
    try {
      const before = await this.#fetchObject(path, "object" in change);
      if (change.type === "delete") return await this.#previewDeletion(named, path, before);
      if (before === undefined) {
        if (change.type === "update") return refuse(`${kind} ${name} does not exist any more.`);
        return await this.#previewCreation(change, named, path, findPrerequisite(named, namespace, all));
      }
      if (change.type === "create" && !this.#created.has(path)) {
        return refuse(`${kind} ${name} exists already. Choose another name.`);
      }
      const body =
        change.type === "update" ? change.change(structuredClone(before)) : replaceContent(before, named.body);
      const keepsManagers = "keepsManagers" in change && change.keepsManagers === true;
      return await this.#previewUpdate({ ...named, body: { ...body } }, path, before, keepsManagers);
    } catch (error) {
      if (!(error instanceof ApiError) || error.code === httpStatus.unauthorized) throw error;
      return { manifest: named, outcome: refusedOutcome(errorToLineFaults(error, named)) };
    }
  }

  async #previewCreation(
    change: PlannedChange,
    manifest: Manifest,
    path: string,
    needs: string | undefined,
  ): Promise<PreviewedChange> {
    const write: Write = { method: "POST", path, body: manifest.body };
    try {
      const reply = await this.#api.request(buildRequest(write, undefined, true));
      const warnings = reply.warnings.filter((each) => !(change.type === "create" && change.isExpectedWarning?.(each)));
      return { manifest, write, outcome: { type: "created", changes: [], warnings } };
    } catch (error) {
      if (!hasStatus(error, httpStatus.notFound) || needs === undefined) throw error;
      return { manifest, write, outcome: { type: "later", needs } };
    }
  }

  async #previewUpdate(
    manifest: Manifest,
    path: string,
    before: PlainObject,
    keepsManagers: boolean,
  ): Promise<PreviewedChange> {
    const write: Write = { method: "PATCH", path, body: buildMergePatch(before, manifest.body), keepsManagers };
    const { body: after, warnings } = await this.#api.request(buildRequest(write, undefined, true));
    const changes = changesBetween(before, after).map((each) =>
      manifest.kind === "Secret" ? maskSecretChange(each) : each,
    );
    if (changes.length === 0) return { manifest, before, outcome: { type: "unchanged", changes, warnings } };
    return { manifest, before, write, outcome: { type: "changed", changes, warnings } };
  }

  async #previewDeletion(manifest: Manifest, path: string, before: PlainObject | undefined): Promise<PreviewedChange> {
    if (before === undefined) return { manifest, outcome: { type: "unchanged", changes: [], warnings: [] } };
    const write: Write = { method: "DELETE", path, body: {} };
    await this.#api.request(buildRequest(write, undefined, true));
    return { manifest, before, write, outcome: { type: "removed" } };
  }

  /** Returns undefined if the object does not exist. A role may allow creating objects that it cannot read. */
  async #fetchObject(path: string, mayBeNew: boolean): Promise<PlainObject | undefined> {
    if (path.endsWith("/")) return undefined;
    return findObject(this.#api.send, path).catch(ignoreStatus(...(mayBeNew ? [httpStatus.forbidden] : [])));
  }
}

function buildManifest(change: PlannedChange, index: number): Manifest {
  const place = { line: index, lineOf: () => index };
  if ("target" in change) {
    const { namespace, ...target } = change.target;
    return { ...target, ...(namespace !== undefined && { namespace }), ...place, body: {} };
  }
  const { apiVersion, kind, metadata } = plainObjectSchema.parse(change.object);
  const { name = "", namespace } = metadata;
  return {
    apiVersion,
    kind,
    name,
    ...(namespace !== undefined && { namespace }),
    ...place,
    body: { ...change.object },
  };
}

function replaceContent({ metadata, status }: PlainObject, object: unknown): PlainObject {
  const wanted = plainObjectSchema.parse(object);
  const labels = { ...metadata.labels, ...wanted.metadata.labels };
  const annotations = { ...metadata.annotations, ...wanted.metadata.annotations };
  return { ...wanted, metadata: { ...metadata, labels, annotations }, status };
}

/**
 * Builds the request, which fails if the object is no longer `current`. The usual field managers are those of
 * `bramble create` and `bramble set`, whose fields a later `bramble apply` overwrites without a conflict.
 */
function buildRequest(write: Write, current: PlainObject | undefined, isDryRun: boolean): KubeRequest {
  const { method, path, body, isProtected } = write;
  const dryRun = isDryRun ? { dryRun: "All" } : {};
  const resourceVersion = current?.metadata.resourceVersion;
  if (method === "DELETE") return { method, path, query: dryRun, body: { preconditions: { resourceVersion } } };
  const query = {
    fieldManager: isProtected ? "bramble-dashboard" : method === "POST" ? "bramble-create" : "bramble-set",
    fieldValidation: "Strict",
    ...dryRun,
  };
  if (method === "POST") return { method, path: path.slice(0, path.lastIndexOf("/")), query, body };
  const metadata = Object.assign({}, body["metadata"], { resourceVersion });
  return { method, path, query, contentType: "application/merge-patch+json", body: { ...body, metadata } };
}
