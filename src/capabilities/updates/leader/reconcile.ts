/** Keeps the ImageUpdate of each workload that wants updates, starts its looks, and takes the updates that are due. */

import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { autoRollbackAnnotation, rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { contentVersion } from "#lib/content-version.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type ImageUpdate, imageUpdateKey } from "../contract/image-update.ts";
import { isFromSource } from "../contract/is-from-source.ts";
import { isLookPending } from "../contract/newer-image.ts";
import type { UpdateSettings } from "../contract/update-settings.ts";
import type { ChosenUpdate } from "../contract/workload-images.ts";
import { readDataFacts } from "./data-facts.ts";
import { writeKeepOrders } from "./keep-orders.ts";
import { computeLookDelayMs } from "./look-schedule.ts";
import { findRequested, planContainer, withWait } from "./plan.ts";
import { type DataPlan, planData } from "./plan-data.ts";
import { UpdateWriter } from "./update-writer.ts";
import { readPodsOfUpdates } from "./waiting-pods.ts";
import { readWorkloadFacts, type WorkloadFacts } from "./workload-facts.ts";
import { type LookOrder, type OpenRegistry, WorkloadLooks } from "./workload-looks.ts";
import { findSteering } from "./workload-rollout.ts";

export interface UpdaterOptions extends ControllerContext {
  /** Undefined while the clock may be wrong. */
  readonly timeMs: () => number | undefined;
  readonly openRegistry: OpenRegistry;
  /** Queues a reconcile for the key of an ImageUpdate. */
  readonly wake: (key: string) => void;
  readonly electedMs: number;
}

/** An update is taken only this soon after a look, so that a release that was withdrawn meanwhile is not taken. */
const freshMs = 60_000;
/** The least time between two looks for a workload, however often users ask. */
const gapMs = 2_000;
/** The longest wait between reconciles. They notice minimum ages that are reached, and a clock that was set. */
const recheckMsMax = 600_000;

export class ImageUpdater {
  readonly #options: UpdaterOptions;
  readonly #writer: UpdateWriter;
  readonly #looks = new Map<string, WorkloadLooks>();
  /** One look runs at a time in each namespace, so a namespace's slow registry delays only its own workloads. */
  readonly #turns = new KeyedMutex();

  constructor(options: UpdaterOptions) {
    this.#options = options;
    this.#writer = new UpdateWriter(options);
  }

  forget(key: string): void {
    this.#looks.delete(key);
  }

  async reconcile(
    resource: Resource<Workload>,
    workload: Workload,
    settings: UpdateSettings,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { clock, informers, timeMs, openRegistry } = this.#options;
    const key = imageUpdateKey(workload);
    const looks = this.#looks.getOrInsertComputed(key, () => new WorkloadLooks(this.#options, openRegistry));
    const before = await this.#writer.ensureState(workload, signal);
    const facts = readWorkloadFacts(informers, workload);
    const inputs = hashInputs(workload, facts, settings);
    const look = looks.last?.inputs === inputs ? looks.last : undefined;
    const obstacle = looks.refusal ?? facts.obstacle;
    const rules = { settings, isFromSource: isFromSource(workload), obstacle, nowMs: timeMs() };
    const plans = facts.images.map((image) => {
      const previous = before.status.containers?.find(({ name }) => name === image.container);
      return planContainer(image, previous, look?.results.get(image.container), rules);
    });
    const { request } = before.spec;
    const containers = plans.map((plan) => plan.status);
    const requested = request && findRequested(request, containers);
    if (request !== undefined && requested === undefined) {
      await this.#writer.removeRequest(before, signal);
      return done;
    }
    const updates = requested ?? plans.flatMap((plan) => plan.due ?? []);
    const data = await this.#prepareData(workload, facts, updates, before, signal);
    const refusal = requested && looks.refusal;
    const wait =
      refusal === undefined
        ? undefined
        : { waits: refusal, command: formatCheckCommand(workload), advisesWithoutData: undefined };
    const { advisesWithoutData, ...dataStatus } = { ...data.status, ...wait, request };
    const { waits } = dataStatus;
    const status = {
      mode: settings.mode,
      problem: settings.problem,
      inputs: look?.inputs ?? (before.status.inputs === inputs ? inputs : undefined),
      lookRequest: look?.lookRequest ?? before.status.lookRequest,
      containers:
        waits === undefined
          ? containers
          : containers.map((each) => withWait(each, updates, { message: waits, advisesWithoutData })),
      data: Object.values(dataStatus).some((value) => value !== undefined) ? dataStatus : undefined,
    };
    const state = await this.#writer.writeStatus(before, status, signal);
    const steering = findSteering(informers, workload);
    if (needsRollbackTurnedOn(workload, steering, settings) && looks.refusal === undefined)
      return recordRefusal(looks, this.#writer.turnOnRollback(resource, steering, signal));
    const isDue = updates.length > 0 && waits === undefined;
    const isFresh = look !== undefined && clock.monotonicMs() - look.endedMs < freshMs;
    if (isDue && (isFresh || requested !== undefined))
      return recordRefusal(looks, this.#writer.takeUpdates(resource, workload, updates, data, signal));
    const order = { workload, facts, state, inputs, pattern: settings.pattern };
    return this.#scheduleLook(looks, order, isDue || isLookPending(state), signal);
  }

  /** Orders the boards to keep the workload's data for these updates, or withdraws orders that are no longer needed. */
  async #prepareData(
    workload: Workload,
    { offlineWriter }: WorkloadFacts,
    updates: readonly ChosenUpdate[],
    state: ImageUpdate,
    signal: AbortSignal,
  ): Promise<DataPlan> {
    const options = this.#options;
    const { informers } = options;
    const withoutData = state.spec.request?.withoutData === true;
    const facts = readDataFacts(informers, workload);
    const ordered = facts.volumes.flatMap(({ order }) => (order?.together === undefined ? [] : order.update));
    const pods = readPodsOfUpdates(informers, workload.metadata.namespace ?? "", ordered);
    const kept = state.status.data?.kept;
    const plan = planData({ ...facts, workload, updates, withoutData, offlineWriter, pods, kept });
    // An order ends only when the status has its result, which a new leader could not find again.
    if (plan.status.kept?.update !== kept?.update && plan.status.kept !== undefined) return plan;
    await writeKeepOrders(options, imageUpdateKey(workload), plan.orders, signal);
    return plan;
  }

  #scheduleLook(looks: WorkloadLooks, order: LookOrder, isWanted: boolean, signal: AbortSignal): Outcome {
    if (looks.isLooking) return done;
    const { clock, timeMs, electedMs, wake } = this.#options;
    const { uid = "", namespace = "" } = order.workload.metadata;
    const uptimeMs = clock.monotonicMs();
    const sinceLookMs = looks.last && uptimeMs - looks.last.endedMs;
    const failures = looks.last?.failures ?? 0;
    const history = { uid, nowMs: timeMs(), uptimeMs, sinceElectionMs: uptimeMs - electedMs, sinceLookMs, failures };
    const delayMs = isWanted ? gapMs - (sinceLookMs ?? gapMs) : computeLookDelayMs(history);
    if (delayMs > 0) return { kind: "after", delayMs: Math.min(delayMs, recheckMsMax) };
    looks.isLooking = true;
    void this.#turns
      .run(namespace, () => looks.run(order, signal))
      .then(() => {
        looks.isLooking = false;
        wake(imageUpdateKey(order.workload));
      });
    return done;
  }
}

/** Waits for a change of the workload. If a policy or a webhook refuses it, the next reconcile shows the cause. */
async function recordRefusal(looks: WorkloadLooks, change: Promise<void>): Promise<Outcome> {
  try {
    await change;
    return done;
  } catch (thrown) {
    if (!(thrown instanceof ApiError) || ![400, 403, 422].includes(thrown.code)) throw thrown;
    looks.refusal = `the workload cannot be changed: ${toOneLine(thrown.message, 400)}`;
    return { kind: "after", delayMs: 0 };
  }
}

function formatCheckCommand({ metadata }: Workload): string {
  return `bramble image updates --check -n ${metadata.namespace}`;
}

/** Nobody watches an automatic update, so a broken one must be undone, unless the user has decided otherwise. */
function needsRollbackTurnedOn(workload: Workload, steering: ApiObject, { mode }: UpdateSettings): boolean {
  if (mode === "notify" || workload.kind === "CronJob" || isFromSource(workload)) return false;
  return rolloutPolicyName(steering) === undefined && !steering.metadata.annotations?.[autoRollbackAnnotation];
}

function hashInputs(workload: Workload, { images, architectures }: WorkloadFacts, { pattern }: UpdateSettings): string {
  const { imagePullSecrets, serviceAccountName } = getTemplate(workload).spec;
  const names = images.map(({ container, image, policy, isLoaded }) => [container, image, policy, isLoaded]);
  return contentVersion(
    JSON.stringify([workload.metadata.uid, names, architectures, pattern, imagePullSecrets, serviceAccountName]),
  );
}
