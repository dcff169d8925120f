/** Reads the end of a failed container's log from its board, for the state and alerts of a rollout. */
import type { Pod } from "../../../../api/kinds/pod.ts";
import { parseLogOptions } from "../../../../apiserver/streams/log/log-options.ts";
import { openBoardLog } from "../../../../apiserver/streams/log/serve-log.ts";
import { queryBoard } from "../../../../apiserver/streams/read-answer.ts";
import { toOneLine } from "../../../../lib/one-line.ts";
import type { BoardStreams } from "../../../../protocol/board-stream.ts";
import { type BoardRun, boardRunsSchema } from "../../../../protocol/log-runs.ts";
import { wentBackReason } from "../../contract/trial.ts";

const linesMax = 10;
const lineLengthMax = 200;
/** The timeout for reading the log. It is short, because the rollback waits for the log. */
const timeoutMs = 3_000;

/** Returns the last log lines; undefined if there is no log, or reading fails or times out. Never rejects. */
export async function readLastLogLines(
  boards: BoardStreams,
  pod: Pod,
  container: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  const chunks: Uint8Array[] = [];
  const client = { isGone: false, write: async (bytes: Uint8Array) => void chunks.push(bytes), end() {}, fail() {} };
  try {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const request =
      pod.status.reason === wentBackReason ? await lastRunLogRequest(boards, pod, limited) : logRequest(pod, container);
    if (request === undefined) return undefined;
    const write = await openBoardLog(boards, pod.spec.nodeName ?? "", request, limited);
    await write(client);
  } catch {
    return undefined;
  }
  const lines = Buffer.concat(chunks).toString().trimEnd().split("\n");
  return lines.map((line) => toOneLine(line, lineLengthMax).trimEnd()).join("\n");
}

function logRequest({ metadata: { name, namespace = "", uid = "" } }: Pod, container: string | undefined) {
  if (container === undefined) return undefined;
  const query = new URLSearchParams({ tailLines: `${linesMax}`, limitBytes: "65536" });
  return { ...parseLogOptions(query, 0), type: "log", namespace, pod: name, uid, container } as const;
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
