/** Words a workload's history for the page. */

import { apiPath } from "#api/api-path.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { type LoggedEntry, readHistory } from "../contract/history/read-history.ts";
import type { Fate } from "../contract/history/revision-history.ts";
import { nameSteered } from "./name-steered.ts";

export interface HistoryRow extends Pick<LoggedEntry, "revision" | "time" | "fate" | "failure" | "log"> {
  readonly tone: Tone;
  /** The author's description, if there is one, and the changes. */
  readonly lines: readonly string[];
  /** The author and the builds, worded to follow the time. */
  readonly origin: string;
  /** The texts of the button that returns to the revision. */
  readonly label: string;
  readonly confirm: { readonly title: string; readonly text: string };
  /** The patch that `bramble rollout undo --to-revision` sends, too. */
  readonly patch: unknown;
}

const tones: Partial<Record<Fate, Tone>> = { running: "good", waiting: "busy", abandoned: "warning" };

/** The current revision comes first. */
export async function readHistoryRows(api: KubeApi, workload: WorkloadState): Promise<readonly HistoryRow[]> {
  const object = await readObject(api.send, apiPath(workload));
  const { revisions, entries } = await readHistory(api.send, object, workload.staging);
  const rows = entries.map((entry, index) => buildRow(nameSteered(workload), entry, revisions[index]?.data));
  return rows.toReversed();
}

function buildRow(name: string, entry: LoggedEntry, patch: unknown): HistoryRow {
  const { revision, time, fate, failure, log, author, changeCause = "", changes, builds, services } = entry;
  // The fleet appends the failure to the change cause when it undoes a revision.
  const cause = changeCause.replace(/(^|; )undone, because .*/s, "");
  const digests = builds.map((build) => `, build ${build.replace(/.*@sha256:/, "").slice(0, 12)}`);
  // Each service of a Project has a line of its own.
  const lines = services === undefined ? [changes.join(", ")] : changes;
  const effect = `The pods of ${name} will be replaced, following its update strategy.`;
  return {
    revision,
    time,
    fate,
    failure,
    log,
    tone: failure === undefined ? (tones[fate] ?? "quiet") : "bad",
    lines: [cause, ...lines.map((line) => line.replaceAll(" -> ", " → "))].filter((line) => line !== ""),
    origin: `${author === undefined ? "" : ` by ${author}`}${digests.join("")}`,
    label: failure === undefined ? "Roll back" : "Try again",
    confirm:
      failure === undefined
        ? { title: `Roll back ${name} to revision ${revision}?`, text: effect }
        : {
            title: `Try revision ${revision} again?`,
            text: `This revision has failed before: ${failure.split("\n", 1)[0]}. ${effect}`,
          },
    patch,
  };
}
