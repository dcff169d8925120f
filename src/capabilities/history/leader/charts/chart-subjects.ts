/** Finds the keys of series from the fleet's objects. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { type ObjectCache, objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { ChartSubject } from "../../contract/charts.ts";
import { applicationSeriesKey, boardKey } from "./series-table.ts";

export class ChartSubjects {
  readonly #nodes;
  readonly #namespaces;
  readonly #podsOn;
  readonly #workloads: ReadonlyMap<string, Pick<ObjectCache<ApiObject>, "get" | "values">>;

  /** The informers must not have started yet. */
  constructor(informers: SharedInformers) {
    this.#nodes = informers.for(nodeResource).cache;
    this.#namespaces = informers.for(namespaceResource).cache;
    this.#podsOn = informers.for(podResource).cache.indexBy(({ spec }) => [spec.nodeName ?? []].flat());
    this.#workloads = new Map(
      Object.entries({
        deployments: informers.for(deploymentResource).cache,
        daemonsets: informers.for(daemonSetResource).cache,
        statefulsets: informers.for(statefulSetResource).cache,
        jobs: informers.for(jobResource).cache,
        cronjobs: informers.for(cronJobResource).cache,
      }),
    );
  }

  get boardCount(): number {
    return this.#nodes.size;
  }

  /** Undefined if the board or the namespace does not exist. */
  keyOf(subject: ChartSubject): string | undefined {
    if ("board" in subject) return this.#nodes.get(subject.board) && boardKey(subject.board);
    const uid = this.#namespaces.get(subject.namespace)?.metadata.uid;
    return uid === undefined ? undefined : applicationSeriesKey(uid, subject);
  }

  /** Returns the series to which each pod of a board adds, by the pod's uid. */
  mapPods(board: string): ReadonlyMap<string, readonly string[]> {
    const keys = new Map<string, readonly string[]>();
    for (const pod of this.#podsOn.get(board)) {
      const { namespace = "", uid = "" } = pod.metadata;
      const owner = podOwner(pod);
      if (owner !== undefined) keys.set(uid, this.#keysOfWorkload(owner.resource, namespace, owner.name));
    }
    return keys;
  }

  listExisting(): ReadonlySet<string> {
    const keys = new Set(Array.from(this.#nodes.values(), ({ metadata }) => boardKey(metadata.name)));
    for (const [resource, cache] of this.#workloads)
      for (const { metadata } of cache.values())
        for (const key of this.#keysOfWorkload(resource, metadata.namespace ?? "", metadata.name)) keys.add(key);
    return keys;
  }

  /** A workload has a series, and so has its Compose project or Helm release. The runs of a CronJob share one. */
  #keysOfWorkload(resource: string, namespace: string, name: string): readonly string[] {
    const workload = this.#workloads.get(resource)?.get(objectKey({ metadata: { namespace, name } }));
    if (workload === undefined) return [];
    const controller = controllerOf(workload);
    if (resource === "jobs" && controller?.kind === "CronJob")
      return this.#keysOfWorkload("cronjobs", namespace, controller.name);
    const group = findGroup(workload.metadata);
    const subjects = [...(group === undefined ? [] : [group]), { type: resource, name }];
    return subjects.flatMap((subject) => this.keyOf({ namespace, ...subject }) ?? []);
  }
}
