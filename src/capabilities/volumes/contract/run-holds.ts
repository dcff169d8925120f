/**
 * Keeps the runs of BoardJobs off data that their board is saving or replacing. The board starts them itself, so no
 * leader can stop them (`docs/design/board-jobs.md`).
 */
import type { Pod } from "#api/kinds/pod.ts";
import { Feed } from "#lib/feed.ts";
import { defineService } from "#lib/parts/part-service.ts";
import { mountsData } from "./mounted-data.ts";
import type { DataToPause } from "./volume-access.ts";

export const runHoldsService = defineService<RunHolds>("holds on runs");

/** No run starts on held data. */
export interface RunHold {
  /** Such as `the folder /data is being restored`. */
  readonly message: string;
  /** Whether a run that has started must end too. */
  readonly stopsRuns: boolean;
}

export class RunHolds {
  readonly changes: Feed<void>;
  readonly #holds = new Map<RunHold, readonly DataToPause[]>();

  constructor(onError: (error: unknown) => void) {
    this.changes = new Feed(onError);
  }

  /** The hold lasts until the result is disposed of. */
  hold(data: readonly DataToPause[], given: RunHold): Disposable {
    const hold = { ...given };
    this.#holds.set(hold, data);
    this.changes.send();
    return {
      [Symbol.dispose]: () => {
        this.#holds.delete(hold);
        this.changes.send();
      },
    };
  }

  /** Returns the strictest hold on the pod's data. */
  find(pod: Pod): RunHold | undefined {
    const holds = Array.from(this.#holds).flatMap(([hold, data]) => (mountsData(pod, data) ? hold : []));
    return holds.find(({ stopsRuns }) => stopsRuns) ?? holds[0];
  }
}
