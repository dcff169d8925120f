/** The boards and the status of one DaemonSet of a Project, as `kubectl` and the keeper of its pins read them. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { type BoardView, buildBoardViews, type Target, type Times } from "#controllers/daemon-set/board-view.ts";
import type { DaemonSetPlan } from "#controllers/daemon-set/plan.ts";
import { daemonSetStatus } from "#controllers/daemon-set/status.ts";
import { readBrokenServices } from "../../contract/projects/board-copies.ts";
import type { ProjectGroup } from "./project-group.ts";

/** Leaves out the boards that will never get the service: those that are pinned without it, and all if it was removed. */
export function viewMemberBoards(
  group: ProjectGroup,
  set: DaemonSet,
  plan: DaemonSetPlan,
  times: Times,
): readonly BoardView[] {
  const { name } = set.metadata;
  const pods = group.owned.podsOf(set);
  const current: Target = { hash: templateHash(set), set, isCurrent: true, isPinned: false };
  const isListed = group.project.spec.services.some((service) => service.name === name);
  const targets = new Map(
    plan.boards.flatMap(({ node, target }) => {
      const pinned = target.isPinned ? group.findService(target.hash, name) : undefined;
      if (pinned !== undefined)
        return [[node, { ...pinned, isCurrent: pinned.hash === current.hash, isPinned: true }] as const];
      const counts = (isListed && !target.isPinned) || pods.some(({ spec }) => spec.nodeName === node.metadata.name);
      return counts ? [[node, current] as const] : [];
    }),
  );
  return buildBoardViews((node) => targets.get(node) ?? current, [...targets.keys()], pods, times).boards;
}

/** While the service is behind, it has the Project's conditions, which say why. */
export function computeMemberStatus(
  group: ProjectGroup,
  set: DaemonSet,
  boards: readonly BoardView[],
  plan: DaemonSetPlan,
  nowMs: number,
): DaemonSetStatus {
  const { conditions: _, ...counts } = daemonSetStatus(
    set,
    boards,
    { awaited: [], failedAway: [], timeoutMs: 0 },
    nowMs,
  );
  const isBehind = boards.some(({ placement, updated }) => placement === "run" && updated === undefined);
  const { conditions } = plan.status;
  const broken = Array.from(readBrokenServices(group.project)).flatMap(([board, services]) =>
    services.includes(set.metadata.name) ? board : [],
  );
  return { ...counts, ...(isBehind && conditions && { conditions }), ...(broken.length > 0 && { boards: { broken } }) };
}
