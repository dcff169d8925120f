/** Reads a workload's rollout from the caches: its state, its settings, and the limits that follow from both. */

import type { LabelSelector } from "#api/meta/label-selector.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { controllerKey, type Watch, watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { rolloutPolicyName } from "../../contract/annotations.ts";
import { type Project, projectResource } from "../../contract/projects/project.ts";
import { rolloutPolicyResource } from "../../contract/rollout-policy.ts";
import { type RolloutState, rolloutStateResource } from "../../contract/rollout-state.ts";
import { type ClosedFor, createHoursCheck, msUntilNextMinute } from "../../contract/stages/switch-hours.ts";
import { type RolloutSettings, readRolloutSettings } from "../../contract/stages/terms.ts";
import { type ValuesRecord, valuesRecord } from "../../contract/values/stamped-copies.ts";
import { findRolloutState } from "../find-rollout-state.ts";
import { buildRolloutLimits, type TimedLimits } from "./rollout-limits.ts";
import { isUnderRollout, type Workload } from "./workload.ts";

export class RolloutReader {
  readonly #states;
  readonly #policies;
  readonly #projects;
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#states = context.informers.for(rolloutStateResource);
    this.#policies = context.informers.for(rolloutPolicyResource);
    this.#projects = context.informers.for(projectResource);
    this.#context = context;
  }

  /** Returns the rollout's limits, if any. `pending`: no pod may change, as the RolloutState is outdated or a stop holds it. */
  limitsFor(workload: Workload, version: () => string): TimedLimits | "pending" | undefined {
    const project = this.findProject(workload);
    const owner = project !== undefined && project.metadata.uid === workload.metadata.uid ? project : workload;
    if (owner === workload && (project !== undefined || !isUnderRollout(workload))) return undefined;
    const status = this.findState(owner)?.status;
    if (status?.version !== version()) return "pending";
    if (hasStopOrder(workload) && (status.good ?? status.version) !== status.version) return "pending";
    const terms = this.settingsFor(workload);
    return { ...buildRolloutLimits(status, terms), closedFor: this.hoursCheckFor(terms) };
  }

  /** Returns the Project that has this DaemonSet's label, if it exists. */
  findProject({ kind, metadata: { namespace, labels } }: ApiObject): Project | undefined {
    const name = kind === "DaemonSet" ? labels?.[composeProjectLabel] : undefined;
    return name === undefined ? undefined : this.#projects.cache.get(`${namespace}/${name}`);
  }

  /** Whether the workload has no rollout of its own. A service that its Project has retired never gets one again. */
  followsProject(workload: ApiObject): boolean {
    return this.findProject(workload) !== undefined || controllerOf(workload)?.kind === projectResource.kind;
  }

  /** Returns the record of the workload's stamped values, if it has them. */
  findValuesRecord(workload: ApiObject): ValuesRecord | undefined {
    const holder = this.followsProject(workload) ? workload : this.findState(workload);
    return holder && valuesRecord.read(holder).value;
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

  /** Returns the watches that wake a workload's controller when its RolloutState or RolloutPolicy changes, or its Project comes or goes. */
  watchesFor<T extends ApiObject>(kind: string, workloads: Informer<T>): readonly Watch[] {
    return [
      watch(this.#states, ({ object }) => [controllerKey(object, kind) ?? []].flat()),
      watch(this.#policies, ({ object }) =>
        Array.from(workloads.cache.values())
          .filter((workload) => rolloutPolicyName(workload) === object.metadata.name)
          .map(objectKey),
      ),
      watch(this.#projects, ({ type, object: { metadata } }) =>
        type === "updated" || kind !== "DaemonSet"
          ? []
          : Array.from(workloads.cache.values())
              .filter(
                (set) =>
                  set.metadata.namespace === metadata.namespace &&
                  set.metadata.labels?.[composeProjectLabel] === metadata.name,
              )
              .map(objectKey),
      ),
    ];
  }
}
