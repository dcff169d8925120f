/** Reads a workload's rollout from the caches: its state, its settings, and the limits that follow from both. */

import type { LabelSelector } from "#api/meta/label-selector.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { controllerKey, type Watch, watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { rolloutPolicyName } from "../../contract/annotations.ts";
import { rolloutPolicyResource } from "../../contract/rollout-policy.ts";
import { type RolloutState, rolloutStateResource } from "../../contract/rollout-state.ts";
import { type ClosedFor, createHoursCheck, msUntilNextMinute } from "../../contract/stages/switch-hours.ts";
import { type RolloutSettings, readRolloutSettings } from "../../contract/stages/terms.ts";
import { findRolloutState } from "../find-rollout-state.ts";
import { buildRolloutLimits, type TimedLimits } from "./rollout-limits.ts";
import { isUnderRollout, type Workload } from "./workload.ts";

export class RolloutReader {
  readonly #states;
  readonly #policies;
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#states = context.informers.for(rolloutStateResource);
    this.#policies = context.informers.for(rolloutPolicyResource);
    this.#context = context;
  }

  /** Returns the rollout's limits, if any. `pending`: no pod may change, as the RolloutState is outdated or a stop holds it. */
  limitsFor(workload: Workload, version: () => string): TimedLimits | "pending" | undefined {
    if (!isUnderRollout(workload)) return undefined;
    const status = this.findState(workload)?.status;
    if (status?.version !== version()) return "pending";
    if (hasStopOrder(workload) && (status.good ?? status.version) !== status.version) return "pending";
    const terms = this.settingsFor(workload);
    return { ...buildRolloutLimits(status, terms), closedFor: this.hoursCheckFor(terms) };
  }

  findState(workload: ApiObject): RolloutState | undefined {
    return findRolloutState(this.#states.cache, workload);
  }

  /** Returns the node selector of the current rollout stage of the ReplicaSet's Deployment, if there is one. */
  currentStageSelector(set: ApiObject): { readonly version: string; readonly nodes: LabelSelector } | undefined {
    const owner = controllerOf(set);
    if (owner?.kind !== "Deployment") return undefined;
    const { name, uid } = owner;
    const status = this.findState({ ...owner, metadata: { name, uid, namespace: set.metadata.namespace } })?.status;
    const nodes = status?.stages?.at(-1)?.nodeSelector;
    return status && nodes && { version: status.version, nodes };
  }

  settingsFor(workload: Workload): RolloutSettings {
    return readRolloutSettings(workload, (name) => this.#policies.cache.get(name));
  }

  hoursCheckFor({ hours }: RolloutSettings): ClosedFor {
    return createHoursCheck(hours, this.#context.timeMs());
  }

  /** Returns the time until the rollout's time windows must be checked again; undefined if there are none. */
  hoursRecheckMs({ hours }: Pick<RolloutSettings, "hours">): number | undefined {
    return hours?.switch?.length ? msUntilNextMinute(this.#context.timeMs()) : undefined;
  }

  /** Returns the watches that wake a workload's controller when its RolloutState or RolloutPolicy changes. */
  watchesFor<T extends ApiObject>(kind: string, workloads: Informer<T>): readonly Watch[] {
    return [
      watch(this.#states, ({ object }) => [controllerKey(object, kind) ?? []].flat()),
      watch(this.#policies, ({ object }) =>
        Array.from(workloads.cache.values())
          .filter((workload) => rolloutPolicyName(workload) === object.metadata.name)
          .map(objectKey),
      ),
    ];
  }
}
