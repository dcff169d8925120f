/** The API requests of one doctor run. They are retried across leader changes, and keep the run's heartbeat fresh. */
import { ApiError } from "#api/api-error.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import { isAlreadyExists } from "#client/refusal.ts";
import { UsageError } from "#lib/errors.ts";
import { retry } from "#lib/poll.ts";
import type { CliContext } from "../cli-actions.ts";

/** An annotation on a run's namespace whose value changes while the run is alive. No clocks are compared. */
export const heartbeatAnnotation = "bramble.io/doctor-heartbeat";
const heartbeatMs = 2_000;
const retryMs = 500;
const retryMsMax = 15_000;

export interface RunContext {
  readonly client: ApiClient;
  readonly io: CliContext;
}

/** Whether the API has rejected the request, so that a retry is useless. */
export function isRefusal(thrown: unknown): thrown is ApiError {
  return thrown instanceof ApiError && thrown.code < 500 && thrown.reason !== "TooManyRequests";
}

/** Retries a request while no voter is available, until `signal` aborts. */
export async function retryRequest<T>(io: CliContext, request: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const isTemporary = (thrown: unknown) =>
    !isRefusal(thrown) && !(signal?.aborted === true && thrown === signal.reason);
  return retry(io, { everyMs: retryMs, timeoutMs: retryMsMax }, isTemporary, () => {
    signal?.throwIfAborted();
    return request();
  });
}

export class DoctorRun {
  readonly namespace: string;
  readonly #context: RunContext;
  readonly #signal: AbortSignal;
  #beatMs: number;

  constructor(context: RunContext, namespace: string, signal: AbortSignal) {
    this.namespace = namespace;
    this.#context = context;
    this.#signal = signal;
    this.#beatMs = context.io.nowMs();
  }

  /** Creates an object. An interruption does not abort the request, or the object might appear after the clean-up. */
  create<T extends ApiObject>(resource: Resource<T>, object: T): Promise<T> {
    const { client } = this.#context;
    return this.#withRetries(() =>
      client.create(resource, object).catch((thrown: unknown) => {
        // An earlier try succeeded, but its response was lost.
        if (isAlreadyExists(thrown)) return client.get(resource, object.metadata);
        throw thrown;
      }),
    );
  }

  async list<T extends ApiObject>(resource: Resource<T>, namespace?: string): Promise<readonly T[]> {
    const options = namespace === undefined ? {} : { namespace };
    return (await this.#withRetries(() => this.#context.client.list(resource, options, this.#signal))).items;
  }

  /** Updates the heartbeat annotation of the test namespace. Throws `UsageError` if the namespace was deleted. */
  async sendHeartbeat(): Promise<void> {
    const { client, io } = this.#context;
    if (io.nowMs() - this.#beatMs < heartbeatMs) return;
    this.#beatMs = io.nowMs();
    const patch = { metadata: { annotations: { [heartbeatAnnotation]: `${this.#beatMs}` } } };
    const name = this.namespace;
    const { metadata } = await this.#withRetries(() =>
      client.mergePatch(namespaceResource, { name }, patch, this.#signal),
    );
    if (metadata.deletionTimestamp !== undefined)
      throw new UsageError(`somebody deleted the doctor's namespace ${name} during the run: run the doctor again`);
  }

  #withRetries<T>(request: () => Promise<T>): Promise<T> {
    return retryRequest(this.#context.io, request, this.#signal);
  }
}
