/** Evaluates one workload's rollout from its last state, its pods and the elapsed time. Does no I/O. */

import { isPodReady } from "../../../../api/kinds/pod-state.ts";
import { changedValuesAnnotation } from "../../../../api/rules/changed-values.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import { MemberTimes, type Moment } from "../../contract/stages/member-times.ts";
import type { ClosedFor } from "../../contract/stages/switch-hours.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { planRollout, type RolloutPlan } from "./plan.ts";
import { withUndoProgress } from "./undo-progress.ts";
import { beginVersion } from "./versions.ts";
import type { WorkloadView } from "./workload.ts";

export interface Case {
  readonly previous: RolloutStatus | undefined;
  readonly view: WorkloadView;
  readonly terms: RolloutSettings;
  readonly closedFor: ClosedFor;
}

export class RolloutJudge {
  readonly #times = new MemberTimes();

  planFromCase({ previous, view, terms, closedFor }: Case, moment: Moment): RolloutPlan {
    const { version } = view;
    const running = new Map<string, number>();
    for (const pod of view.pods) {
      const of = view.versionOf(pod) ?? "";
      running.set(of, (running.get(of) ?? 0) + (of !== "" && isPodReady(pod) ? 1 : 0));
    }
    const revision = view.revisions.find((each) => each.version === version);
    const previousMembers =
      previous && previous.version !== version ? view.membersFor(previous.version, previous.good) : [];
    const begun =
      previous?.version === version ? previous : beginVersion({ previous, version, previousMembers, running });
    const status = { ...begun, abandoned: begun.abandoned?.filter((other) => running.has(other)) };
    // A missing pod counts against the new version only after the rollout has reached that board or pod.
    const admitted = new Set(status.stages?.flatMap(({ members = [] }) => members));
    const members = view
      .membersFor(version, status.good)
      .map((member) => (member.isMissing && !admitted.has(member.name) ? { ...member, isMissing: false } : member));
    const times = this.#times.observe(version, members, moment);
    const plan = planRollout({
      status,
      terms,
      members,
      layout: view.layout,
      revision: revision?.number,
      changedValues: revision?.object.metadata.annotations?.[changedValuesAnnotation],
      times,
      closedFor: ({ node }) => closedFor(node),
    });
    return withUndoProgress(plan, members, times, view);
  }
}
