/** The Kubernetes API, with the signed-in user's token. Errors have the server's message. */
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { buildManualJob } from "#api/rules/cron-job/manual-job.ts";
import type { SendRequest } from "#api/send-request.ts";
import { ownNamespacesAnnotation } from "#protocol/access/own-namespaces.ts";
import type { ObjectPlace } from "../routes.ts";

export interface KubeRequest extends ApiRequest {
  /** A custom timeout, for a request that may take longer than usual. */
  readonly timeoutMs?: number;
}

export interface KubeReply {
  readonly body: unknown;
  /** The server's warnings, as `kubectl` prints them. */
  readonly warnings: readonly string[];
}

const reviewSchema = z.object({ status: z.object({ userInfo: z.object({ username: z.string().default("") }) }) });
const annotatedSchema = z.object({ metadata: z.object({ annotations: z.record(z.string(), z.string()) }) });
const accessSchema = z.object({ status: z.object({ allowed: z.boolean() }) });
const namesSchema = z.object({ items: z.array(z.object({ metadata: z.object({ name: z.string() }) })) });
/** An action to authorize: a verb and a resource, as in RBAC rules. */
export interface Action {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
}

/** A request for a path that is no resource. No role in a namespace allows one. */
export interface PathAction {
  readonly verb: string;
  readonly path: string;
}

const requestMsMax = 15_000;

export class KubeApi {
  readonly #token: string;

  constructor(token: string) {
    this.#token = token;
  }

  /** Sends a request of an operation that commands use too. */
  readonly send: SendRequest = async (request) => (await this.request(request)).body;

  /** The user's name. Throws `ApiError` (401) for an invalid token. */
  async whoAmI(): Promise<string> {
    return reviewSchema.parse(await this.#reviewSelf({})).status.userInfo.username;
  }

  async isAllowed(action: Action | PathAction): Promise<boolean> {
    const body = {
      apiVersion: "authorization.k8s.io/v1",
      kind: "SelfSubjectAccessReview",
      spec: "path" in action ? { nonResourceAttributes: action } : { resourceAttributes: action },
    };
    const answer = await this.send({ method: "POST", path: apiPath({ resource: "selfsubjectaccessreviews" }), body });
    return accessSchema.parse(answer).status.allowed;
  }

  /** Lists the namespaces in which the user has a role, which every user may ask. */
  async listOwnNamespaces(): Promise<readonly string[]> {
    const answer = await this.#reviewSelf({ annotations: { [ownNamespacesAnnotation]: "" } });
    return annotatedSchema.parse(answer).metadata.annotations[ownNamespacesAnnotation]?.match(/[^,]+/g) ?? [];
  }

  async listNamespaces(): Promise<readonly string[]> {
    const { items } = namesSchema.parse(await this.send({ method: "GET", path: apiPath({ resource: "namespaces" }) }));
    return items.map(({ metadata }) => metadata.name);
  }

  async setCordoned(node: string, isCordoned: boolean): Promise<void> {
    await this.mergePatch(apiPath({ resource: "nodes", name: node }), { spec: { unschedulable: isCordoned || null } });
  }

  async scale(workload: ObjectPlace, replicas: number): Promise<void> {
    await this.mergePatch(apiPath(workload, "scale"), { spec: { replicas } });
  }

  /** Suspends or resumes a Job or CronJob, or pauses the rollout of a Deployment. */
  async setSuspended(workload: ObjectPlace, isSuspended: boolean): Promise<void> {
    const spec = workload.resource === "deployments" ? { paused: isSuspended } : { suspend: isSuspended };
    await this.mergePatch(apiPath(workload), { spec });
  }

  /** Like `kubectl create job --from=cronjob/<name>`. */
  async runNow(cronJob: ObjectPlace): Promise<void> {
    const job = buildManualJob(await this.send({ method: "GET", path: apiPath(cronJob) }), {
      generateName: `${cronJob.name}-manual-`,
    });
    await this.send({ method: "POST", path: apiPath({ resource: "jobs", namespace: cronJob.namespace }), body: job });
  }

  async deletePod(namespace: string, name: string): Promise<void> {
    await this.send({ method: "DELETE", path: apiPath({ resource: "pods", namespace, name }) });
  }

  /** Returns the response as a stream, which may never end. Throws `ApiError`. */
  async stream(path: string, signal: AbortSignal): Promise<ReadableStream<Uint8Array>> {
    const response = await fetch(path, { headers: this.#headers(), signal, cache: "no-store" });
    if (!response.ok || response.body === null) throw await readRefusal(response);
    return response.body;
  }

  /** The token as a WebSocket protocol, because browsers cannot set headers there. */
  get bearerProtocol(): string {
    const encoded = new TextEncoder().encode(this.#token).toBase64({ alphabet: "base64url", omitPadding: true });
    return `base64url.bearer.authorization.k8s.io.${encoded}`;
  }

  /** Sends a request. Throws `ApiError`, or `TypeError` or `TimeoutError` if the voter does not answer. */
  async request(request: KubeRequest): Promise<KubeReply> {
    const { method, path, query, body, contentType = "application/json", accept = "application/json" } = request;
    const response = await fetch(query === undefined ? path : `${path}?${new URLSearchParams(query)}`, {
      method,
      headers: {
        ...this.#headers(),
        accept,
        ...(body !== undefined && { "content-type": contentType }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(request.timeoutMs ?? requestMsMax),
      cache: "no-store",
    });
    if (!response.ok) throw await readRefusal(response);
    return { body: await response.json(), warnings: parseWarningHeader(response.headers.get("warning") ?? "") };
  }

  /** Returns the objects of a list without parsing them, for kinds whose schemas are too large for the page. */
  async listItems<T>(path: string, query: Readonly<Record<string, string>> = {}): Promise<readonly T[]> {
    return ((await this.send({ method: "GET", path, query })) as { items: T[] }).items;
  }

  async mergePatch(path: string, body: unknown): Promise<void> {
    await this.request({ method: "PATCH", path, body, contentType: "application/merge-patch+json" });
  }

  #reviewSelf(metadata: object): Promise<unknown> {
    const body = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview", metadata };
    return this.send({ method: "POST", path: apiPath({ resource: "selfsubjectreviews" }), body });
  }

  #headers(): Record<string, string> {
    return { authorization: `Bearer ${this.#token}` };
  }
}

async function readRefusal(response: Response): Promise<ApiError> {
  const error = ApiError.fromReply(response.status, await response.json().catch(() => undefined));
  const right = error.details?.missingRight;
  if (right === undefined) return error;
  const place = right.namespace === undefined ? "the whole fleet" : `the namespace ${right.namespace}`;
  error.message = `Your roles do not allow this. Ask an administrator for the right to ${right.verb} ${right.resource ?? right.path} in ${place}.`;
  return error;
}

/** Parses a `Warning` header, such as `299 - "one", 299 - "other"`. */
function parseWarningHeader(header: string): readonly string[] {
  return Array.from(header.matchAll(/299 - "((?:[^"\\]|\\.)*)"/g), ([, text = ""]) => text.replace(/\\(.)/g, "$1"));
}
