/** A Project with its DaemonSets, pods and revisions at one moment, and what each version means on each board. Pure. */

import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { decidePlacement, type Placement } from "#api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import type { Target } from "#controllers/daemon-set/board-view.ts";
import { isNoticePod } from "../../contract/notice-pod.ts";
import type { Project } from "../../contract/projects/project.ts";
import {
  listGlobalServices,
  type ProjectRevision,
  readProjectRevision,
  sortRevisions,
} from "../../contract/projects/revisions.ts";

/** A global service in one version of its Project. Its `set` is the DaemonSet with the template of that version. */
export interface ServiceTarget extends Target {
  readonly name: string;
  readonly lifecycle: string | undefined;
  /** False if the template is gone. Its pods then stay, but none is made. */
  readonly hasTemplate: boolean;
}

export interface PlacedService {
  readonly service: ServiceTarget;
  readonly placement: Exclude<Placement, "evict">;
  /** Whether the service's pod with this hash is the same on the board, as when only the values of another group differ. */
  isSameAs(hash: string): boolean;
}

export interface OwnedObjects {
  podsOf(owner: ApiObject): readonly Pod[];
  revisionsOf(owner: ApiObject): readonly ControllerRevision[];
  /** Returns the check whether a board gets the same pod from two templates of the DaemonSet; undefined if that is unknown. */
  compareTemplates(
    set: DaemonSet,
    one: PodTemplateSpec,
    other: PodTemplateSpec,
  ): ((board: string) => boolean) | undefined;
}

export class ProjectGroup {
  readonly project: Project;
  /** The DaemonSets with the Project's label, also those that it no longer lists. */
  readonly members: ReadonlyMap<string, DaemonSet>;
  readonly pods: readonly Pod[];
  /** In the order of `sortRevisions`. */
  readonly revisions: readonly ProjectRevision[];
  readonly owned: OwnedObjects;
  readonly #services = new Map<string | undefined, readonly ServiceTarget[] | undefined>();
  readonly #comparisons = new Map<string, ReturnType<OwnedObjects["compareTemplates"]>>();

  constructor(project: Project, members: readonly DaemonSet[], owned: OwnedObjects) {
    this.project = project;
    this.members = new Map(members.map((set) => [set.metadata.name, set]));
    this.pods = members.flatMap(owned.podsOf).filter((pod) => !isNoticePod(pod));
    this.revisions = sortRevisions(project, owned.revisionsOf(project)).map(readProjectRevision);
    this.owned = owned;
  }

  findRevision(version: string | undefined): ProjectRevision | undefined {
    return this.revisions.find((revision) => revision.version === version);
  }

  findTemplate(set: DaemonSet, version: string): PodTemplateSpec | undefined {
    if (version === templateHash(set)) return set.spec.template;
    const revision = this.owned.revisionsOf(set).find((each) => versionOfPod(each) === version);
    return revision && templateOf(revision);
  }

  /** Undefined if the version's revision is gone. A service whose DaemonSet was deleted is left out. */
  listServices(version: string | undefined): readonly ServiceTarget[] | undefined {
    return this.#services.getOrInsertComputed(version, () => {
      const revision = this.findRevision(version);
      return (
        revision &&
        listGlobalServices(revision.template).flatMap(({ name, version: hash, lifecycle }) => {
          const member = this.members.get(name);
          if (member === undefined) return [];
          const template = this.findTemplate(member, hash);
          const set = template === undefined ? member : { ...member, spec: { ...member.spec, template } };
          return { name, hash, set, lifecycle, hasTemplate: template !== undefined, isCurrent: true, isPinned: false };
        })
      );
    });
  }

  findService(version: string | undefined, name: string): ServiceTarget | undefined {
    return this.listServices(version)?.find((service) => service.name === name);
  }

  listServicesOn(version: string | undefined, node: Node): readonly PlacedService[] | undefined {
    return this.listServices(version)?.flatMap((service) => {
      const placement = decidePlacement(service.set, node);
      const isSameAs = (hash: string) =>
        hash === service.hash || this.#compare(service, hash)?.(node.metadata.name) === true;
      return placement === "evict" ? [] : { service, placement, isSameAs };
    });
  }

  #compare({ name, hash, set, hasTemplate }: ServiceTarget, otherHash: string) {
    return this.#comparisons.getOrInsertComputed(`${name} ${hash} ${otherHash}`, () => {
      const other = hasTemplate ? this.findTemplate(this.members.get(name) ?? set, otherHash) : undefined;
      return other && this.owned.compareTemplates(set, set.spec.template, other);
    });
  }

  /** Lists the services that are changed, added or removed on the board between two versions. */
  listChangedOn(node: Node, from: string | undefined, to: string): string[] {
    const [before, after] = [from, to].map(
      (version) => new Map(this.listServicesOn(version, node)?.map((placed) => [placed.service.name, placed])),
    );
    return [...this.members.keys()].filter((name) => {
      const [old, next] = [before?.get(name), after?.get(name)];
      return old === undefined || next === undefined ? old !== next : !next.isSameAs(old.service.hash);
    });
  }

  /** A stopped pod is Ready, but proves nothing. So a rollout rests while a service that it changes is stopped. */
  isHeldByStop(version: string, good: string | undefined): boolean {
    const isNew = ({ name, hash }: ServiceTarget) => good !== undefined && this.findService(good, name)?.hash !== hash;
    return this.listServices(version)?.some((service) => hasStopOrder(service.set) && isNew(service)) === true;
  }
}
