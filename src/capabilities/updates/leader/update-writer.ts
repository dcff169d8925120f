/** Writes ImageUpdates and workloads. Each method waits until the cache shows its write. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { Resource } from "#api/resource.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { autoRollbackAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { type Project, projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import {
  type ImageUpdate,
  type ImageUpdateStatus,
  imageUpdateKey,
  imageUpdateResource,
} from "../contract/image-update.ts";
import { buildOwnersPatch, type ChosenUpdate, withUpdates } from "../contract/workload-images.ts";
import type { DataPlan } from "./plan-data.ts";

export class UpdateWriter {
  readonly #context: ControllerContext;
  readonly #recorder: EventRecorder;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#recorder = new EventRecorder(context, "image-update-controller");
  }

  /** Returns the workload's ImageUpdate. It replaces one that an earlier workload of this name has left behind. */
  async ensureState(workload: Workload, signal: AbortSignal): Promise<ImageUpdate> {
    const { client, informers } = this.#context;
    const { name, namespace, uid } = workload.metadata;
    const known = informers.for(imageUpdateResource).cache.get(imageUpdateKey(workload));
    if (known !== undefined && controllerOf(known)?.uid === uid) return known;
    if (known !== undefined) await client.remove(imageUpdateResource, known, {}, signal);
    const ownerReferences = [controllerReference(workload)];
    const metadata = { name: rolloutStateName(workload.kind, name), namespace, ownerReferences };
    const state = imageUpdateResource.schema.parse({ apiVersion: "bramble.io/v1", kind: "ImageUpdate", metadata });
    return this.#awaitCache(imageUpdateResource, await client.create(imageUpdateResource, state, signal), signal);
  }

  /** Writes the status only if it has changed. */
  async writeStatus(state: ImageUpdate, status: ImageUpdateStatus, signal: AbortSignal): Promise<ImageUpdate> {
    if (serializeStatus(status) === serializeStatus(state.status)) return state;
    const written = await this.#context.client.updateStatus(imageUpdateResource, { ...state, status }, signal);
    return this.#awaitCache(imageUpdateResource, written, signal);
  }

  async removeRequest({ metadata }: ImageUpdate, signal: AbortSignal): Promise<void> {
    const patch = { metadata: { resourceVersion: metadata.resourceVersion }, spec: { request: null } };
    const written = await this.#context.client.mergePatch(imageUpdateResource, metadata, patch, signal);
    await this.#awaitCache(imageUpdateResource, written, signal);
  }

  async takeUpdates(
    resource: Resource<Workload>,
    workload: Workload,
    updates: readonly ChosenUpdate[],
    data: DataPlan,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#change(resource, workload, withUpdates(workload, updates, data.update), signal);
    const message = updates.map(({ container, tag, digest }) => `${container} gets ${tag}@${digest}`).join(", ");
    this.#recorder.record(workload, { type: "Normal", reason: "ImageUpdated", message });
    const { unkept } = data.status;
    if (unkept !== undefined)
      this.#recorder.record(workload, { type: "Warning", reason: "DataNotKept", message: unkept });
  }

  /** `resource` is that of the workload, even if its Project steers it. */
  async turnOnRollback(resource: Resource<Workload>, steering: Project | Workload, signal: AbortSignal): Promise<void> {
    const annotations = { ...steering.metadata.annotations, [autoRollbackAnnotation]: "true" };
    const metadata = { ...steering.metadata, annotations };
    if (steering.kind === "Project") await this.#change(projectResource, steering, { ...steering, metadata }, signal);
    else await this.#change(resource, steering, { ...steering, metadata }, signal);
  }

  async #change<T extends ApiObject>(resource: Resource<T>, before: T, after: T, signal: AbortSignal) {
    const { client } = this.#context;
    await client.update(resource, after, signal);
    const written = await client.mergePatch(resource, before.metadata, buildOwnersPatch(before), signal);
    await this.#awaitCache(resource, written, signal);
  }

  async #awaitCache<T extends ApiObject>(resource: Resource<T>, written: T, signal: AbortSignal): Promise<T> {
    await this.#context.informers.for(resource).whenCaughtUp(written.metadata.resourceVersion, signal);
    return written;
  }
}

/** Leaves out empty lists and texts, as the stored form does. */
function serializeStatus(status: ImageUpdateStatus): string {
  return canonicalJson(JSON.parse(JSON.stringify(status, (_, value) => (value?.length === 0 ? undefined : value))));
}
