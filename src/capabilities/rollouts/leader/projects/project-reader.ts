/** Reads Projects from the leader's caches, and wakes their controllers. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { controllerKey, oldAndNewObjects, type Watch, watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { sameJson } from "#lib/same-json.ts";
import { withoutRetiredSelector } from "#previous-release/contract/retired-selector.ts";
import { listProjectKeys } from "../../contract/projects/membership.ts";
import { type Project, projectResource } from "../../contract/projects/project.ts";
import { valuesRecord } from "../../contract/values/stamped-copies.ts";
import { UnchangedPods } from "../values/stamped/unchanged-pods.ts";
import { type OwnedObjects, ProjectGroup } from "./project-group.ts";

export class ProjectReader {
  readonly informer: Informer<Project>;
  readonly unchangedPods: UnchangedPods;
  readonly #context: ControllerContext;
  readonly #membersOf: (key: string) => readonly DaemonSet[];
  readonly #owned: OwnedObjects;

  constructor(context: ControllerContext) {
    const { informers } = context;
    const pods = informers.for(podResource).cache.indexBy(indexByControllerUid);
    const revisions = informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
    this.informer = informers.for(projectResource);
    this.#context = context;
    this.unchangedPods = new UnchangedPods(context);
    this.#membersOf = informers.for(daemonSetResource).cache.indexBy(listProjectKeys).get;
    this.#owned = {
      podsOf: ({ metadata }) => pods.get(metadata.uid ?? ""),
      revisionsOf: ({ metadata }) => revisions.get(metadata.uid ?? ""),
      compareTemplates: (set, one, other) => {
        const record = valuesRecord.read(set).value;
        return record && this.unchangedPods.compare(set.metadata.namespace ?? "", record, one, other);
      },
    };
  }

  /** Undefined if the Project is gone, or is being deleted. */
  read(key: string): ProjectGroup | undefined {
    const project = this.informer.cache.get(key);
    if (project === undefined || isTerminating(project)) return undefined;
    return new ProjectGroup(
      project,
      this.#membersOf(key)
        .filter((set) => !isTerminating(set))
        .map(withoutRetiredSelector),
      this.#owned,
    );
  }

  /** Turns a watch that wakes DaemonSets into one that wakes their Projects. */
  ofMembers(watchSets: Watch): Watch {
    const sets = this.#context.informers.for(daemonSetResource).cache;
    return (wake) =>
      watchSets((key) => {
        const set = sets.get(key);
        for (const project of set === undefined ? [] : listProjectKeys(set)) wake(project);
      });
  }

  /** They wake a Project when one of its DaemonSets, pods or revisions changes. `gatherMs` is the debounce time for pods. */
  watches(gatherMs: () => number): readonly Watch[] {
    const { informers } = this.#context;
    const sets = informers.for(daemonSetResource);
    const keysOfOwner = ({ object }: { readonly object: ApiObject }) => {
      const set = this.informer.cache.size === 0 ? undefined : sets.cache.get(controllerKey(object, "DaemonSet") ?? "");
      return set === undefined ? [controllerKey(object, projectResource.kind) ?? []].flat() : listProjectKeys(set);
    };
    const withoutStatus = ({ metadata: { generation, labels, annotations, deletionTimestamp } }: DaemonSet) => [
      generation,
      labels,
      annotations,
      deletionTimestamp,
    ];
    return [
      watch(sets, (change) =>
        change.type === "updated" && sameJson(withoutStatus(change.old), withoutStatus(change.object))
          ? []
          : oldAndNewObjects(change).flatMap(listProjectKeys),
      ),
      watch(informers.for(podResource), keysOfOwner, gatherMs),
      watch(informers.for(controllerRevisionResource), keysOfOwner),
    ];
  }
}
