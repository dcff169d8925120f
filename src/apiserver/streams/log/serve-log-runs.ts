/** `/bramble/v1/namespaces/<namespace>/logs`: lists the logs on the boards, including deleted pods', or reads one. */

import type { ServerResponse } from "node:http";
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { parseTime } from "#api/meta/time.ts";
import { epochMs } from "#lib/dates.ts";
import { inParallel } from "#lib/in-parallel.ts";
import {
  type BoardRun,
  boardRunsSchema,
  isRunOfNamespace,
  type LogRun,
  type LogRuns,
  runFilterSchema,
  runQuerySchema,
  runsMax,
} from "#protocol/log-runs.ts";
import { mergedLogQuerySchema } from "#protocol/merged-logs/merged-log-messages.ts";
import { apiReply, type HttpReply } from "../../http/send-reply.ts";
import { queryBoard } from "../read-answer.ts";
import { httpLogClient } from "./log-clients.ts";
import { type LogSources, openBoardLog } from "./serve-log.ts";

/** How many boards are queried in parallel; a voter has only 128 streams for all of its clients. */
const boardsAtOnce = 16;
/** The timeout for a board's list of logs; long, because it may have ten thousand files on an SD card. */
const listMsMax = 10_000;

const nodesSchema = z.object({ items: z.array(z.object({ metadata: z.object({ name: z.string() }) })) });
const readSchema = z.object({
  node: z.string().max(253),
  run: z.string().max(64),
  pod: z.string().max(253),
  timestamps: z.stringbool().default(false),
  tailLines: z.coerce.number().int().nonnegative().optional(),
  ...runFilterSchema.pick({ sinceMs: true, sinceAgeMs: true, untilAgeMs: true }).shape,
});

/** Lists a namespace's logs on all boards, streams the one that `run` names, or merges those of `workloads`. Throws `ApiError`. */
export async function serveLogRuns(
  sources: LogSources,
  namespace: string,
  query: Readonly<Record<string, string | undefined>>,
  { response, signal }: { readonly response: ServerResponse; readonly signal: AbortSignal },
): Promise<HttpReply | (() => Promise<void>)> {
  if (query["workloads"] !== undefined) {
    const { openMergedLogs } = await import("./serve-merged-logs.ts");
    const write = openMergedLogs(sources, namespace, parseQuery(mergedLogQuerySchema, query), signal);
    return () => write(httpLogClient(response));
  }
  const place = { namespace, namespaceCreatedMs: await readCreationMs(sources, namespace, signal) };
  if (query["run"] === undefined)
    return apiReply(200, await listRuns(sources, place, parseQuery(runQuerySchema, query), signal));
  const { node, ...asked } = parseQuery(readSchema, query);
  const write = await openBoardLog(sources.boards, node, { type: "logRun", ...place, ...asked }, signal);
  return () => write(httpLogClient(response));
}

/** Reads a namespace's creation time, or 0 if it was deleted. Only users with fleet-wide rights reach that case. */
async function readCreationMs({ objects }: LogSources, name: string, signal: AbortSignal): Promise<number> {
  try {
    const { metadata } = await objects.get(namespaceResource, { namespace: "", name }, signal);
    return parseTime(metadata.creationTimestamp ?? "") ?? 0;
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.reason === "NotFound") return 0;
    throw thrown;
  }
}

async function listRuns(
  { objects, boards, clock }: LogSources,
  { namespace, namespaceCreatedMs }: { readonly namespace: string; readonly namespaceCreatedMs: number },
  { answerMs = listMsMax, ...filter }: z.infer<typeof runQuerySchema>,
  signal: AbortSignal,
): Promise<LogRuns> {
  const { items } = nodesSchema.parse(await objects.list(nodeResource, "", {}, signal));
  let runs: LogRun[] = [];
  const missing: string[] = [];
  const slow: string[] = [];
  await inParallel(items, boardsAtOnce, async ({ metadata: { name: node } }) => {
    signal.throwIfAborted();
    try {
      const answer = await queryBoard(
        boards,
        node,
        { type: "logRuns", namespace, filter },
        { signal, answerMsMax: Math.min(answerMs, listMsMax) },
      );
      const found = boardRunsSchema
        .parse(JSON.parse(answer.toString()))
        .filter((run) => isRunOfNamespace(run, namespaceCreatedMs))
        .map((run) => ({ ...correctDates(run, epochMs(clock.now())), node }));
      runs = [...runs, ...found].sort((one, other) => one.startMs - other.startMs).slice(-runsMax - 1);
    } catch (thrown) {
      missing.push(node);
      if (answerMs < listMsMax && thrown instanceof ApiError && thrown.code === 504) slow.push(node);
    }
  });
  return {
    runs: runs.slice(-runsMax),
    missing: missing.sort(),
    ...(slow.length > 0 && { slow: slow.sort() }),
    isCut: runs.length > runsMax,
  };
}

/** Dates a run by this voter's clock if its board's is wrong, so that the runs of all boards sort together. */
function correctDates(run: BoardRun, nowMs: number): Omit<LogRun, "node"> {
  const { startMs, endMs, ageMs = nowMs - startMs } = run;
  const shiftMs = Math.round(nowMs - ageMs - startMs);
  // The answer may have been under way for this long.
  if (Math.abs(shiftMs) <= listMsMax) return run;
  return { ...run, startMs: startMs + shiftMs, endMs: endMs && endMs + shiftMs, shiftMs };
}

function parseQuery<T>(schema: z.ZodType<T>, query: unknown): T {
  const { data, error } = schema.safeParse(query);
  if (data !== undefined) return data;
  throw ApiError.badRequest(`the parameter ${error?.issues[0]?.path.join(".")} is missing or invalid`);
}
