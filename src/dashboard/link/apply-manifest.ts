/** Applies one manifest, or previews its changes. */

import { ApiError } from "#api/api-error.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { describeRemoval } from "#api/removed-versions.ts";
import { applyManager, applyObject } from "#api/requests/apply-object.ts";
import { KindFinder } from "#api/requests/kind-finder.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { type Change, changesBetween } from "../state/object-changes.ts";
import type { KubeApi } from "./kube-api.ts";
import { listOriginWarnings } from "./object-origin.ts";
import type { Manifest } from "./read-manifests.ts";

export interface ApplyOptions {
  /** The namespace for manifests that name none. */
  readonly namespace: string;
  readonly isDryRun: boolean;
  /** Takes over fields that other managers own. */
  readonly isForced: boolean;
  /** Whether the manifest is an edited object with its `resourceVersion`, which replaces that object as a whole. */
  readonly isEdit: boolean;
}

export interface Fault {
  readonly line: number;
  readonly message: string;
}

export type Outcome =
  | {
      readonly type: "created" | "changed" | "unchanged";
      readonly changes: readonly Change[];
      readonly warnings: readonly string[];
    }
  /** The object belongs to a service that was removed from its Compose file. */
  | { readonly type: "removed" }
  /** Another object of the same text must be created first. */
  | { readonly type: "later"; readonly needs: string }
  | { readonly type: "refused"; readonly faults: readonly Fault[]; readonly isConflict: boolean };

export class Applier {
  readonly #api: KubeApi;
  readonly #kinds: KindFinder;

  constructor(api: KubeApi) {
    this.#api = api;
    this.#kinds = new KindFinder(api.send);
  }

  /** Applies one manifest; `all` are all manifests of its text. Throws only if the voter does not answer. */
  async apply(manifest: Manifest, all: readonly Manifest[], options: ApplyOptions): Promise<Outcome> {
    const { apiVersion, kind, name, namespace = options.namespace } = manifest;
    const needs = options.isDryRun ? findPrerequisite(manifest, namespace, all) : undefined;
    try {
      const path = await this.#kinds.pathOf({ apiVersion, kind, namespace, name });
      if (path === undefined) {
        const removal = describeRemoval(apiVersion, kind);
        if (needs !== undefined && removal === undefined) return { type: "later", needs };
        const message = removal ?? `The kind ${kind} does not exist in ${apiVersion}.`;
        return refusedOutcome([{ line: manifest.line, message }]);
      }
      // The user may be allowed to write an object, but not to read it.
      const before = await findObject(this.#api.send, path).catch(ignoreStatus(httpStatus.forbidden));
      const warnings: string[] = [];
      const send: SendRequest = async (request) => {
        const reply = await this.#api.request(request);
        warnings.push(...reply.warnings);
        return reply.body;
      };
      const after = options.isEdit
        ? await replaceObject(send, path, manifest.body, options)
        : await applyObject(send, path, manifest.body, { ...options, isWithinNamespace: manifest.isWithinNamespace });
      if (before === undefined) return { type: "created", changes: [], warnings };
      const changes = changesBetween(before, after).map((change) =>
        kind === "Secret" ? maskSecretChange(change) : change,
      );
      if (changes.length === 0) return { type: "unchanged", changes, warnings };
      return { type: "changed", changes, warnings: [...warnings, ...(await listOriginWarnings(this.#api, before))] };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === httpStatus.notFound && needs !== undefined) return { type: "later", needs };
      return refusedOutcome(errorToLineFaults(error, manifest), error.code === httpStatus.conflict && !options.isEdit);
    }
  }
}

function replaceObject(send: SendRequest, path: string, body: object, { isDryRun }: ApplyOptions): Promise<unknown> {
  const query = { fieldManager: applyManager, fieldValidation: "Strict", ...(isDryRun && { dryRun: "All" }) };
  return send({ method: "PUT", path, query, body });
}

/** The namespace or CustomResourceDefinition that the manifest needs, if the same text creates it. */
export function findPrerequisite(
  { kind, apiVersion }: Manifest,
  namespace: string,
  all: readonly Manifest[],
): string | undefined {
  const first = all.find((other) => {
    if (other.kind === "Namespace") return other.name === namespace;
    if (other.kind !== "CustomResourceDefinition" || !isPlainObject(other.body["spec"])) return false;
    const { group, names } = other.body["spec"];
    return apiVersion.startsWith(`${String(group)}/`) && isPlainObject(names) && names["kind"] === kind;
  });
  return first && `${first.kind} ${first.name}`;
}

export function errorToLineFaults({ message, details }: ApiError, manifest: Manifest): readonly Fault[] {
  const placed = (details?.causes ?? []).flatMap((cause) => {
    const { field = "", message = "" } = cause.inManifest ?? cause;
    if (field === "") return [];
    const line = manifest.lineOf(field);
    if (cause.reason === "FieldUnknownOrDuplicate")
      return { line, message: `${message.charAt(0).toUpperCase()}${message.slice(1)}` };
    return {
      line,
      message: `${field.replace(/^\./, "")}: ${cause.manager === undefined ? message : explainConflict(cause.manager)}`,
    };
  });
  return placed.length === 0 ? [{ line: manifest.line, message }] : placed;
}

function explainConflict(manager: string): string {
  const origin = manager === "bramble-dashboard" ? "in the dashboard" : `by ${manager}`;
  return `another value was set ${origin}. Write that value here to keep it, or overwrite it.`;
}

export function refusedOutcome(faults: readonly Fault[], isConflict = false): Outcome {
  return { type: "refused", faults, isConflict };
}

/** Hides the values of Secrets, which others could read on the screen. */
export function maskSecretChange(change: Change): Change {
  if (!/^(data|stringData)\b/.test(change.path)) return change;
  const { path, before, after } = change;
  return { path, ...(before !== undefined && { before: "•••" }), ...(after !== undefined && { after: "•••" }) };
}
