/** Reads the last lines of a container's log from its board, for the leader's own reports. */
import type { Pod } from "#api/kinds/pod.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { parseLogOptions } from "./log-options.ts";
import { openBoardLog } from "./serve-log.ts";

type BoardLogRequest = Parameters<typeof openBoardLog>[2];

const lineLengthMax = 200;

export function buildLogEndRequest(
  { metadata: { name, namespace = "", uid = "" } }: Pod,
  container: string,
  options: { readonly tailLines: number; readonly previous: boolean },
): BoardLogRequest {
  const usual = parseLogOptions(new URLSearchParams({ limitBytes: "65536" }));
  return { ...usual, ...options, type: "log", namespace, pod: name, uid, container };
}

/** Returns the lines, shortened and without control characters. Throws `ApiError`. */
export async function readLogEnd(
  boards: BoardStreams,
  { spec }: Pod,
  request: BoardLogRequest,
  signal: AbortSignal,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  const write = await openBoardLog(boards, spec.nodeName ?? "", request, signal);
  await write({ isGone: false, write: async (bytes) => void chunks.push(bytes), end() {}, fail() {} });
  const lines = Buffer.concat(chunks).toString().trimEnd().split("\n");
  return lines.map((line) => toOneLine(line, lineLengthMax).trimEnd()).join("\n");
}
