/** Shows a Project to the judge: its members are the boards on which a version changes something. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Node } from "#api/kinds/node.ts";
import { listBoardCopies, readBrokenServices } from "../../contract/projects/board-copies.ts";
import type { Member } from "../../contract/stages/member.ts";
import { daemonSetView } from "../stages/views.ts";
import type { WorkloadView } from "../stages/workload.ts";
import type { ProjectGroup } from "./project-group.ts";

/** `set` is the Project as a DaemonSet. */
export function projectView(group: ProjectGroup, set: DaemonSet, nodes: ReadonlyMap<string, Node>): WorkloadView {
  const broken = readBrokenServices(group.project);
  const stored = group.revisions.map(({ object }) => object);
  const viewWith = (leftOut?: typeof broken) =>
    daemonSetView(set, stored, { nodes, podsOf: () => listBoardCopies(group.pods, leftOut) });
  const view = viewWith(broken);

  function membersFor(version: string, good: string | undefined): readonly Member[] {
    const members = view.membersFor(version, good);
    if (good === version || group.findRevision(good) === undefined) return members;
    let whole: readonly Member[] | undefined;
    return members.flatMap((member): Member | [] => {
      const changed = member.node === undefined ? [] : group.listChangedOn(member.node, good, version);
      if (changed.length === 0) return [];
      // A broken service that is removed cannot show a repair.
      const excused = changed.filter(
        (name) => broken.get(member.name)?.includes(name) && group.findService(version, name),
      );
      // A board that has joined during the rollout is no excuse for a service that has never worked anywhere.
      const isUntested = excused.some((name) => group.findService(good, name) === undefined);
      if (excused.length < changed.length && !isUntested)
        return excused.length === 0 ? member : { ...member, isImpaired: true };
      // This board can only show that the version repairs a service, so that one must count.
      whole ??= viewWith().membersFor(version, good);
      return { ...(whole.find(({ name }) => name === member.name) ?? member), wasBroken: true };
    });
  }

  function changesNothing(version: string, good: string | undefined): boolean {
    if (group.listServices(version)?.length === 0) return true;
    if (group.findRevision(good) === undefined) return false;
    const isUnchanged = (node: Node) => group.listChangedOn(node, good, version).length === 0;
    const free = [...nodes.values()].filter(({ metadata }) => !view.pins.has(metadata.name));
    // If all its boards are pinned, a version waits for one of them.
    const runsUnpinned = free.some((node) => group.listServicesOn(version, node)?.length);
    return (runsUnpinned ? free : [...nodes.values()]).every(isUnchanged);
  }

  return { ...view, membersFor, changesNothing };
}

/** Shows one of the Project's DaemonSets with its own revisions and pods, but without boards. */
export function memberView({ owned }: ProjectGroup, set: DaemonSet): WorkloadView {
  return daemonSetView(set, owned.revisionsOf(set), { nodes: new Map(), podsOf: owned.podsOf });
}
