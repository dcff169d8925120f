/** A Deployment whose ReplicaSets obey their sizes in the model's own time: for tests of a plan's results. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { revisionKey } from "#api/rules/deployment/names.ts";

import { type DeploymentPlan, planDeployment } from "#controllers/deployment/plan.ts";

interface ModelSet {
  set: ReplicaSet;
  /** Whether each pod is available. */
  pods: boolean[];
}

export class ModelRollout {
  deployment: Deployment;
  stalledMs = 0;
  nowMs = Date.parse("2026-01-02T00:00:00Z");
  readonly #sets = new Map<string, ModelSet>();
  #version = 1;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  get sets(): readonly ReplicaSet[] {
    return Array.from(this.#sets.values(), ({ set }) => set);
  }

  /** Sizes by image, as far as they are not 0. */
  get sizes(): Readonly<Record<string, number>> {
    const sized = this.sets.filter(({ spec }) => spec.replicas > 0);
    return Object.fromEntries(sized.map((set) => [imageOf(set), set.spec.replicas]));
  }

  get podsAvailable(): number {
    return Array.from(this.#sets.values(), ({ pods }) => pods.filter(Boolean).length).reduce((a, b) => a + b, 0);
  }

  change(spec: Partial<Deployment["spec"]>): void {
    const { metadata } = this.deployment;
    const generation = (metadata.generation ?? 0) + 1;
    this.deployment = {
      ...this.deployment,
      metadata: { ...metadata, generation },
      spec: { ...this.deployment.spec, ...spec },
    };
  }

  /** Gives the Deployment another image, and so another template. */
  setImage(image: string): void {
    const { template } = this.deployment.spec;
    const containers = template.spec.containers.map((container) => ({ ...container, image }));
    this.change({ template: { ...template, spec: { ...template.spec, containers } } });
  }

  plan(): DeploymentPlan {
    const { deployment, sets, stalledMs, nowMs } = this;
    return planDeployment({ deployment, sets, pods: [], boardsAway: new Set(), stalledMs, nowMs });
  }

  /** Plans once and does what the plan says; returns it. */
  step(): DeploymentPlan {
    const plan = this.plan();
    for (const { set, replicas, minReadySeconds, annotations } of plan.change) {
      const model = this.#of(set);
      const metadata = { ...set.metadata, generation: (set.metadata.generation ?? 0) + 1 };
      model.set = {
        ...set,
        metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
        spec: { ...set.spec, replicas, minReadySeconds },
      };
    }
    if (plan.create !== undefined) this.add(plan.create);
    for (const { metadata } of plan.remove) this.#sets.delete(metadata.name);
    const { metadata } = this.deployment;
    const annotations = {
      ...metadata.annotations,
      ...(plan.revision !== undefined && { [revisionKey]: plan.revision }),
    };
    this.deployment = { ...this.deployment, metadata: { ...metadata, annotations }, status: plan.status };
    return plan;
  }

  add(set: ReplicaSet): void {
    const creationTimestamp = new Date(this.nowMs + 1000 * this.#version).toISOString();
    const uid = `uid-${this.#version++}`;
    const metadata = { ...set.metadata, uid, creationTimestamp, generation: 1 };
    this.#sets.set(set.metadata.name, { set: { ...set, metadata }, pods: [] });
  }

  /** Lets one ReplicaSet make or remove the pods that it is to, those that do not work first, and count them. */
  obey(set: ReplicaSet): void {
    const model = this.#of(set);
    const { replicas } = model.set.spec;
    model.pods.sort((a, b) => Number(b) - Number(a)).splice(replicas);
    while (model.pods.length < replicas) model.pods.push(false);
    this.#count(model);
  }

  /** Lets all pods of the ReplicaSet become available. */
  warmUp(set: ReplicaSet): void {
    const model = this.#of(set);
    model.pods.fill(true);
    this.#count(model);
  }

  /** Goes on until nothing changes any more; pods of the images in `broken` never work. Throws if there is no end. */
  settle(broken: readonly string[] = []): void {
    for (let round = 0; round < 200; round += 1) {
      const before = JSON.stringify([this.deployment, this.sets]);
      this.step();
      for (const set of this.sets) {
        this.obey(set);
        if (!broken.includes(imageOf(set))) this.warmUp(set);
      }
      if (JSON.stringify([this.deployment, this.sets]) === before) return;
    }
    throw new Error("the plan never became empty");
  }

  #of({ metadata: { name } }: ReplicaSet): ModelSet {
    const model = this.#sets.get(name);
    if (model === undefined) throw new Error(`there is no ReplicaSet ${name}`);
    return model;
  }

  #count(model: ModelSet): void {
    const { set, pods } = model;
    const available = pods.filter(Boolean).length;
    const status = {
      replicas: pods.length,
      readyReplicas: available,
      availableReplicas: available,
      observedGeneration: set.metadata.generation,
    };
    model.set = { ...set, status };
  }
}

export function imageOf({ spec }: ReplicaSet): string {
  return spec.template.spec.containers[0]?.image ?? "";
}
