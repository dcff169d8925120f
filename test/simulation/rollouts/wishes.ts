/** What the user has asked for so far, and which of that a board runs. */
import type { Run } from "./fleet/release-engine.ts";
import {
  type BoardPlan,
  defectOf,
  isSameVersion,
  type Release,
  readsValues,
  type Service,
  servicesOn,
  type Values,
} from "./story.ts";

export class Wishes {
  /** In their order. An interrupted apply is none of them. */
  readonly applied: Release[] = [];
  /** Whether the last apply was interrupted. */
  isInterrupted = false;
  group = 0;
  readonly own = new Map<string, number>();

  valuesOf(service: Service, board: BoardPlan): Values {
    return {
      mode: readsValues(service) ? (this.applied.at(-1)?.mode ?? 0) : 0,
      group: readsValues(service) && board.isLarge ? this.group : 0,
      own: service.role === "till" ? (this.own.get(board.name) ?? 0) : 0,
    };
  }

  /** Lists the applied releases that have all of these services on that board. */
  listContaining(runs: readonly Run[], board: BoardPlan): readonly Release[] {
    return this.applied.filter((release) =>
      runs.every(({ service }) => servicesOn(release, board).some((each) => isSameVersion(each, service))),
    );
  }

  /**
   * Lists the releases that the board runs whole, except for its broken service. An undo of code keeps a newer value, so
   * only the last release and the bad ones need their own `mode`.
   */
  listServed(serving: readonly Run[], board: BoardPlan): readonly Release[] {
    // Two pods of a single DaemonSet serve during a surge.
    const isSurge = serving.length > 1 && serving.every(({ service }) => service.role === "till");
    if (isSurge) return serving.flatMap((run) => this.listServed([run], board));
    if (serving.length === 0) return [];
    return this.listContaining(serving, board).filter((release) => {
      const working = servicesOn(release, board).filter((service) => defectOf(service, board) === undefined);
      const hasMode = serving.every(({ service, values }) => !readsValues(service) || values.mode === release.mode);
      const needsMode = release.flaw !== undefined || release === this.applied.at(-1);
      return working.length === serving.length && (hasMode || !needsMode);
    });
  }
}
