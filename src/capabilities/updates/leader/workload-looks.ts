/** Runs the looks for one workload in the background, so that a slow registry does not delay its reconciles. */
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import type { RegistryAccess, RegistryReader } from "#capabilities/images/contract/registry-reader.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { ImageUpdate } from "../contract/image-update.ts";
import { ImageLookout } from "./image-lookout.ts";
import { findSkipReason, type LookResult, type WatchedImage, wasTried } from "./plan.ts";
import type { WorkloadFacts } from "./workload-facts.ts";

export type OpenRegistry = (access: RegistryAccess, client: ApiClient, signal: AbortSignal) => Promise<RegistryReader>;

export interface LookOrder {
  readonly workload: Workload;
  readonly facts: WorkloadFacts;
  readonly state: ImageUpdate;
  readonly pattern: string | undefined;
  /** The hash of the images and settings. The result counts only while it stays the same. */
  readonly inputs: string;
}

interface FinishedLook {
  readonly inputs: string;
  readonly lookRequest: number;
  readonly endedMs: number;
  /** The number of looks in a row that have failed. */
  readonly failures: number;
  /** By container. */
  readonly results: ReadonlyMap<string, LookResult>;
}

/** Long enough for 1,000 pages of tags. */
const registryTimeoutMs = 600_000;
const waitingTagsMax = 5;

export class WorkloadLooks {
  last: FinishedLook | undefined;
  isLooking = false;
  /** Why the API has refused to change the workload. The change is tried again after the next look. */
  refusal: string | undefined;
  readonly #client: ApiClient;
  readonly #clock: Clock;
  readonly #openRegistry: OpenRegistry;
  #lookouts = new Map<string, ImageLookout>();

  constructor({ client, clock }: { readonly client: ApiClient; readonly clock: Clock }, openRegistry: OpenRegistry) {
    this.#client = client;
    this.#clock = clock;
    this.#openRegistry = openRegistry;
  }

  /** Looks for all containers, and sets `last`. Never rejects. */
  async run(order: LookOrder, signal: AbortSignal): Promise<void> {
    const { facts, inputs, state } = order;
    const results = new Map<string, LookResult>();
    const lookouts = new Map<string, ImageLookout>();
    for (const image of facts.images.filter((each) => findSkipReason(each) === undefined)) {
      const lookout = this.#lookouts.get(image.container) ?? new ImageLookout();
      lookouts.set(image.container, lookout);
      results.set(image.container, await this.#lookWithinLimit(lookout, image, order, signal));
    }
    this.#lookouts = lookouts;
    this.refusal = undefined;
    const hasFailed = results.values().some(({ problem }) => problem !== undefined);
    const failures = hasFailed ? (this.last?.failures ?? 0) + 1 : 0;
    this.last = { inputs, lookRequest: state.spec.lookRequest, endedMs: this.#clock.monotonicMs(), failures, results };
  }

  async #lookWithinLimit(
    lookout: ImageLookout,
    image: WatchedImage,
    order: LookOrder,
    ended: AbortSignal,
  ): Promise<LookResult> {
    const limit = new AbortController();
    const cancel = this.#clock.after(registryTimeoutMs, () =>
      limit.abort(new Error("the registry has not answered in 10 minutes")),
    );
    const signal = AbortSignal.any([ended, limit.signal]);
    let ofOwnTag: LookResult = {};
    const onOwnTag = (result: LookResult) => {
      ofOwnTag = result;
    };
    try {
      signal.throwIfAborted();
      return await untilAborted(this.#look(lookout, image, order, onOwnTag, signal), signal);
    } catch (thrown) {
      return { ...ofOwnTag, problem: toOneLine(messageOf(thrown), 400) };
    } finally {
      cancel();
    }
  }

  async #look(
    lookout: ImageLookout,
    { container, image, tag = "", running }: WatchedImage,
    { workload, facts: { architectures, board }, state, pattern }: LookOrder,
    onOwnTag: (result: LookResult) => void,
    signal: AbortSignal,
  ): Promise<LookResult> {
    const { namespace } = workload.metadata;
    const pullSecrets = await this.#listPullSecrets(workload, signal);
    const reader = await this.#openRegistry({ image, namespace, pullSecrets, board }, this.#client, signal);
    const { tried = [], newer = [] } = state.status.containers?.find(({ name }) => name === container) ?? {};
    const waitingTags = newer.flatMap((each) => (each.state === "Waiting" ? each.tag : [])).slice(-waitingTagsMax);
    return lookout.look(
      reader,
      {
        tag,
        running,
        pattern,
        architectures,
        waitingTags,
        onOwnTag,
        wasTried: (found) => wasTried(tried, image, found),
      },
      signal,
    );
  }

  /** Returns the Secrets that the workload's pods get: those of the template, or else of its ServiceAccount. */
  async #listPullSecrets(workload: Workload, signal: AbortSignal): Promise<readonly string[]> {
    const { imagePullSecrets: own = [], serviceAccountName = "default" } = getTemplate(workload).spec;
    const place = { namespace: workload.metadata.namespace, name: serviceAccountName };
    const account = own.length > 0 ? undefined : await this.#client.find(serviceAccountResource, place, signal);
    return (account?.imagePullSecrets ?? own).flatMap(({ name }) => name || []);
  }
}
