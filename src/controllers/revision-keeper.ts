/** Writes the ControllerRevisions of DaemonSets and StatefulSets that `planRevisions` has decided on. */
import { ApiError } from "#api/api-error.ts";
import { type ControllerRevision, controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { LabelSelector } from "#api/meta/label-selector.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { Resource } from "#api/resource.ts";
import { nameRevisionManager } from "#api/rules/revision-record.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { writeOwnerChanges } from "./claim-writer.ts";
import { planOwnerChanges } from "./claims.ts";
import { indexByControllerUid, orphansByNamespace } from "./indexes.ts";
import { planRevisions, type Revised } from "./template-revisions.ts";

type Selecting = ApiObject & Revised & { readonly spec: { readonly selector: LabelSelector } };

export interface KeptRevisions {
  /** The revision of the current template. */
  readonly current: ControllerRevision;
  /** All revisions of the workload, including `current`. */
  readonly owned: readonly ControllerRevision[];
  /** How many names were taken before a free one was found for the current template's revision. */
  readonly collisions: number;
}

export class RevisionKeeper<T extends Selecting> {
  readonly #context: ControllerContext;
  readonly #resource: Resource<T>;
  readonly #hashLabel: string;
  readonly #revisions: Informer<ControllerRevision>;

  /** `hashLabel` is the name of the label that holds a ControllerRevision's template hash. */
  constructor(context: ControllerContext, resource: Resource<T>, hashLabel: string) {
    this.#context = context;
    this.#resource = resource;
    this.#hashLabel = hashLabel;
    this.#revisions = context.informers.for(controllerRevisionResource);
  }

  #revisionsOwnedBy({ metadata: { uid = "" } }: T): readonly ControllerRevision[] {
    return this.#revisions.cache.indexBy(indexByControllerUid).get(uid);
  }

  /** The name and the template of the revision with this hash. */
  find(workload: T, hash: string): { readonly name: string; readonly template: PodTemplateSpec } | undefined {
    const revision = this.#revisionsOwnedBy(workload).find(
      ({ metadata }) => metadata.labels?.[this.#hashLabel] === hash,
    );
    return revision && { name: revision.metadata.name, template: templateOf(revision) };
  }

  /**
   * Writes the workload's revisions, and waits for the cache. `hash` identifies the current template. Revisions for
   * which `isInUse` is true are kept beyond the history limit.
   */
  async syncRevisions(
    workload: T,
    hash: string,
    isInUse: (revision: ControllerRevision) => boolean,
    signal: AbortSignal,
  ): Promise<KeptRevisions> {
    await this.#adoptOrphans(workload, signal);
    const collisions = await this.#writeRevisions(workload, hash, isInUse, signal);
    const owned = this.#revisionsOwnedBy(workload);
    const current = owned.find(({ metadata }) => metadata.labels?.[this.#hashLabel] === hash);
    if (current === undefined)
      throw ApiError.conflict(controllerRevisionResource, workload.metadata.name, "its revision was deleted meanwhile");
    return { current, owned, collisions };
  }

  /** Adopts the revisions of an earlier workload with the same selector, which was deleted without its dependents. */
  #adoptOrphans(workload: T, signal: AbortSignal): Promise<void> {
    const orphans = this.#revisions.cache.indexBy(orphansByNamespace).get(workload.metadata.namespace ?? "");
    const matches = ({ metadata }: ApiObject) => matchesLabelSelector(workload.spec.selector, metadata.labels);
    const claims = planOwnerChanges(workload, [], orphans, matches);
    const claimant = { resource: this.#resource, object: workload };
    return writeOwnerChanges(this.#context, claimant, controllerRevisionResource, claims, signal);
  }

  async #writeRevisions(
    workload: T,
    hash: string,
    isInUse: (revision: ControllerRevision) => boolean,
    signal: AbortSignal,
  ): Promise<number> {
    const { client } = this.#context;
    const { namespace, uid } = workload.metadata;
    const owned = this.#revisionsOwnedBy(workload);
    const { create, promote, remove, collisions } = planRevisions({
      workload,
      hash,
      hashLabel: this.#hashLabel,
      owned,
      isInUse,
      isTaken: (name) => {
        const holder = this.#revisions.cache.get(objectKey({ metadata: { name, namespace } }));
        return holder !== undefined && controllerOf(holder)?.uid !== uid;
      },
    });
    const written: ControllerRevision[] = [];
    const newest = create ?? promote;
    if (newest !== undefined) {
      const previous = owned.toSorted((one, other) => one.revision - other.revision).at(-1);
      const before = previous?.data?.["spec"];
      const fieldManager = nameRevisionManager(
        workload,
        newest.revision,
        isPlainObject(before) ? before["template"] : undefined,
      );
      const writer = client.withQuery({ fieldManager });
      written.push(await writer[newest === create ? "create" : "update"](controllerRevisionResource, newest, signal));
    }
    for (const revision of remove) {
      const options = { preconditions: { uid: revision.metadata.uid } };
      await client.delete(controllerRevisionResource, revision.metadata, options, signal);
      await waitForDeletion(this.#revisions, objectKey(revision), revision.metadata.uid, signal);
    }
    for (const revision of written) await this.#revisions.whenCaughtUp(revision.metadata.resourceVersion, signal);
    return collisions;
  }
}
