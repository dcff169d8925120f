/** The input of every verb: the parsed request, and the server's services. */

import type { ChooseBoard, DuplicateField, Identity } from "#api/exchange.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { AdmissionContext, AdmissionRequest } from "../admission/admission.ts";
import type { WebhookAnswers } from "../admission/webhooks/admission-review.ts";
import type { ObjectWrite } from "../api-plugin.ts";
import type { Extensions } from "../extensions/extensions.ts";
import { dryRunOption } from "../routing/query-options.ts";
import type { ObjectStore, WriteOptions } from "../storage/object-store.ts";
import type { MeasuredKinds } from "../usage/measured-kinds.ts";

export interface ServerContext extends AdmissionContext {
  /** The store of the request's kind. */
  readonly objects: ObjectStore;
  /** Serves the kinds that are computed for each request, such as pod metrics. */
  readonly measured: MeasuredKinds;
  /** Calls webhooks and aggregated APIs. */
  readonly extensions: Extensions;
}

export interface VerbRequest {
  readonly resource: AnyResource;
  /** Absent for cluster-scoped kinds, and for all namespaces. */
  readonly namespace: string | undefined;
  readonly subresource: string | undefined;
  readonly query: Readonly<Record<string, string>>;
  readonly contentType: string | undefined;
  readonly body: unknown;
  /** The fields that occur more than once in the body; undefined for in-process requests. */
  readonly duplicateFields: readonly DuplicateField[] | undefined;
  readonly userAgent: string | undefined;
  /** Whether the response may be JSON text instead of an object. */
  readonly asText: boolean;
  /** Whether the body already is the output of the kind's schema; never for a request from another process. */
  readonly isParsed: boolean;
  readonly chooseBoard?: ChooseBoard | undefined;
  readonly identity: Identity;
  /** The Raft term of the controller that writes; undefined for other clients. */
  readonly fence: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** Frees the request's concurrency slot while the request waits for another program. */
  readonly stepAside: () => void;
  /** Sends a warning to the client in a response header; the request still proceeds. */
  readonly warn: (text: string) => void;
  /** Adds an annotation to the request's audit event. */
  readonly note: (key: string, value: string) => void;
  /** The cached webhook responses for this request, which may be retried. */
  readonly answers: WebhookAnswers;
  readonly onWritten?: WriteListener | undefined;
}

export type WriteListener = (write: Omit<ObjectWrite, "isInProcess">) => void;

export interface ObjectRequest extends VerbRequest {
  readonly name: string;
}

/** Builds the request for admission steps. `details` has the operation and its objects. */
export function toAdmissionRequest<Details extends AdmissionDetails>(request: VerbRequest, details: Details) {
  const { resource, subresource, namespace, identity, warn, note, query, signal, stepAside, answers } = request;
  const name = details.oldObject?.metadata.name ?? details.object?.metadata.name ?? "";
  const dryRun = dryRunOption(query);
  return {
    resource,
    subresource,
    namespace,
    name,
    identity,
    warn,
    note,
    query,
    signal,
    stepAside,
    answers,
    dryRun,
    ...details,
  };
}

interface AdmissionDetails extends Pick<AdmissionRequest, "operation" | "oldObject" | "options"> {
  readonly object?: ApiObject;
  readonly dryRun?: boolean;
}

export function writeOptions(request: VerbRequest): WriteOptions {
  const { resource, subresource, identity, query, fence, signal } = request;
  return {
    dryRun: dryRunOption(query),
    fence,
    signal,
    onWritten: (before, after) => request.onWritten?.({ resource, subresource, identity, query, before, after }),
  };
}
