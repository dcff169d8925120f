/** Reads the end of a failed container's log from its board, for the state and alerts of a rollout. */
import type { Pod } from "#api/kinds/pod.ts";
import { buildLogEndRequest, readLogEnd } from "#apiserver/streams/log/read-log-end.ts";
import { queryBoard } from "#apiserver/streams/read-answer.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type BoardRun, boardRunsSchema } from "#protocol/log-runs.ts";
import { wentBackReason } from "../../contract/trial.ts";

const linesMax = 10;
/** The rollback waits for the log, which is gone afterwards. A busy board may need several seconds to send it. */
const timeoutMs = 10_000;

/** Returns the last log lines; undefined if there is no log, or reading fails or times out. Never rejects. */
export async function readLastLogLines(
  boards: BoardStreams,
  pod: Pod,
  container: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const request =
      pod.status.reason === wentBackReason ? await lastRunLogRequest(boards, pod, limited) : logRequest(pod, container);
    return request && (await readLogEnd(boards, pod, request, limited));
  } catch {
    return undefined;
  }
}

function logRequest(pod: Pod, container: string | undefined) {
  if (container === undefined) return undefined;
  return buildLogEndRequest(pod, container, { tailLines: linesMax, previous: false });
}

/** Builds the log request for a rolled-back pod, whose containers are gone. */
async function lastRunLogRequest(boards: BoardStreams, { metadata, spec }: Pod, signal: AbortSignal) {
  const { name: pod, namespace = "" } = metadata;
  const listing = { type: "logRuns", namespace, filter: { pod } } as const;
  const answer = await queryBoard(boards, spec.nodeName ?? "", listing, { signal, answerMsMax: timeoutMs });
  const run = findFailedRun(boardRunsSchema.parse(JSON.parse(answer.toString())), spec)?.run;
  if (run === undefined) return undefined;
  return { type: "logRun", namespace, pod, run, timestamps: false, tailLines: linesMax } as const;
}

/**
 * Finds the last run of the container that has restarted most often. Exit codes do not identify it, because the
 * rollback has also ended the healthy containers. In a tie, the pod's first container is preferred.
 */
function findFailedRun(runs: readonly BoardRun[], { containers }: Pod["spec"]): BoardRun | undefined {
  const groups = Array.from(Map.groupBy(runs, ({ container }) => container).values());
  const countMax = Math.max(...groups.map(({ length }) => length));
  const suspects = groups.filter(({ length }) => length === countMax).flat();
  return suspects.findLast(({ container }) => container === containers[0]?.name) ?? suspects.at(-1);
}
