/** The restores that this tab carries out. They go on while the user looks at other pages. */
import { signal } from "@preact/signals";
import { session } from "#dashboard/store.ts";

export interface RestoreRun {
  readonly user: string;
  /** The claim that the user has chosen. */
  readonly key: string;
  /** The claims and paths that get data. */
  readonly keys: readonly string[];
  /** The steps so far, as the command line prints them. */
  readonly lines: readonly string[];
  /** `waiting`: this tab has done its part, but a claim has no volume for its data yet. */
  readonly state: "running" | "waiting" | "done" | "failed";
  readonly failure?: string;
}

const runs = signal<ReadonlyMap<string, RestoreRun>>(new Map());

/** Finds the run of the signed-in user that concerns this claim. A running one comes before an earlier result. */
export function findRestoreRun(key: string): RestoreRun | undefined {
  const own = Array.from(runs.value.values()).filter(({ user }) => user === session.value?.user);
  return own.find((run) => run.state === "running" && run.keys.includes(key)) ?? own.find((run) => run.key === key);
}

export function dismissRestoreRun(key: string): void {
  runs.value = new Map(Array.from(runs.value).filter(([each]) => each !== key));
}

export function recordRestoreRun(run: RestoreRun): void {
  runs.value = new Map(runs.value).set(run.key, run);
}
