/** Reads the end of a failed container's log from its board, for the events and alerts of a rollout. */
import type { Pod } from "../../../../api/kinds/pod.ts";
import { parseLogOptions } from "../../../../apiserver/streams/log/log-options.ts";
import { openBoardLog } from "../../../../apiserver/streams/log/serve-log.ts";
import { oneLine } from "../../../../lib/one-line.ts";
import type { BoardStreams } from "../../../../protocol/board-stream.ts";

const linesMax = 10;
const lineLengthMax = 200;
/** The timeout for reading the log. It is short, because the rollback waits for the log. */
const timeoutMs = 3_000;

/** Returns the last log lines; undefined if reading fails or times out. Never rejects. */
export async function readLastLogLines(
  boards: BoardStreams,
  pod: Pod,
  container: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { name, namespace = "", uid = "" } = pod.metadata;
  const query = new URLSearchParams({ tailLines: `${linesMax}`, limitBytes: "65536" });
  const request = { ...parseLogOptions(query, 0), type: "log", namespace, pod: name, uid, container } as const;
  const chunks: Uint8Array[] = [];
  const client = { isGone: false, write: async (bytes: Uint8Array) => void chunks.push(bytes), end() {}, fail() {} };
  try {
    const write = await openBoardLog(
      boards,
      pod.spec.nodeName ?? "",
      request,
      AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    );
    await write(client);
  } catch {
    return undefined;
  }
  const lines = Buffer.concat(chunks).toString().trimEnd().split("\n");
  return lines.map((line) => oneLine(line, lineLengthMax).trimEnd()).join("\n");
}
