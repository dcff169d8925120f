/** Merges the logs of workloads for a page, because a browser opens only six connections to a voter. */

import pLimit, { type LimitFunction } from "p-limit";
import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { podResource } from "#api/kinds/pod.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { delay } from "#lib/clock.ts";
import { onAbort } from "#lib/on-abort.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { isOfWorkload } from "#protocol/log-runs.ts";
import { type LogPort, type LogRead, type LogSource, listLogSources } from "#protocol/merged-logs/log-source.ts";
import { type MergeOutput, mergeLogs } from "#protocol/merged-logs/merge-logs.ts";
import type { MergedLogMessage, MergedLogQuery } from "#protocol/merged-logs/merged-log-messages.ts";
import { boardErrorToApi, toApiError } from "../board-refusal.ts";
import type { LogClient, LogSources } from "./serve-log.ts";

/** A voter has 128 streams for all purposes. All pages together keep 48 open, and each has a few for short reads. */
const liveStreamsMax = 48;
const readsMax = 16;
const pagesMax = 16;
/** So that the users of one namespace cannot shut out all others. */
const namespacePagesMax = 12;
const batchLengthMax = 512 * 1024;
const lineLengthMax = 16 * 1024;

interface Budget {
  readonly liveStreams: LimitFunction;
  readonly pages: Set<{ readonly namespace: string }>;
}

const budgets = new WeakMap<BoardStreams, Budget>();
const podListSchema = z.object({ items: z.array(z.looseObject({ metadata: objectMetaSchema })) });

/** Returns a function that streams the merged logs to a client. Throws `ApiError`. */
export function openMergedLogs(
  sources: LogSources,
  namespace: string,
  query: MergedLogQuery,
  signal: AbortSignal,
): (client: LogClient) => Promise<void> {
  const { liveStreams, pages } = findBudget(sources.boards);
  if (!hasCapacity(pages, namespace))
    throw ApiError.tooManyRequests(`${pages.size} pages show logs already: close some of them`, 5);
  const { follow, tailLines, search } = query;
  const options = { follow, tailLines, search, maySkip: true, lineLengthMax, liveStreams, readsMax, batchLengthMax };
  const port: LogPort = {
    nowMs: () => sources.clock.monotonicMs(),
    pause: (delayMs) => delay(sources.clock, delayMs),
    list: async () => ({ sources: await listSources(sources, namespace, query, signal), isOver: false }),
    read: (...given) => readFromBoard(sources.boards, ...given),
  };
  return async (client) => {
    // Requests that come together have all passed the check above.
    if (!hasCapacity(pages, namespace)) return client.fail("\n");
    const page = { namespace };
    pages.add(page);
    try {
      await mergeLogs(port, options, createOutput(client), signal);
      client.end();
    } catch {
      // The page asks again, and is told the cause if it lasts.
      client.fail("\n");
    } finally {
      pages.delete(page);
    }
  };
}

function hasCapacity(pages: Budget["pages"], namespace: string): boolean {
  const own = Array.from(pages).filter((page) => page.namespace === namespace);
  return pages.size < pagesMax && own.length < namespacePagesMax;
}

function findBudget(boards: BoardStreams): Budget {
  const budget = budgets.get(boards) ?? { liveStreams: pLimit(liveStreamsMax), pages: new Set() };
  budgets.set(boards, budget);
  return budget;
}

async function listSources({ objects }: LogSources, namespace: string, query: MergedLogQuery, signal: AbortSignal) {
  const workloads = query.workloads.split(",").map((each) => each.split("/"));
  const onBoard = query.board === undefined ? {} : { fieldSelector: fieldEquals("spec.nodeName", query.board) };
  const { items } = podListSchema.parse(await objects.list(podResource, namespace, onBoard, signal));
  return items
    .filter((pod) => {
      const owner = podOwner({ ...pod, apiVersion: "v1", kind: "Pod" });
      return owner !== undefined && workloads.some(([resource, name]) => isOfWorkload({ resource, name }, owner));
    })
    .flatMap((pod) => listLogSources(podResource.schema.parse(pod)));
}

async function* readFromBoard(boards: BoardStreams, source: LogSource, read: LogRead, signal: AbortSignal) {
  const { board, namespace, pod, uid, container } = source;
  const request = { type: "log", namespace, pod, uid, container, timestamps: true, ...read } as const;
  // A signal of its own, because a page has more streams than one signal should have listeners.
  const stream = await boards.open(board, request, AbortSignal.any([signal])).catch((thrown: unknown) => {
    throw toApiError(thrown);
  });
  const stopListening = onAbort(signal, () => stream.close());
  try {
    signal.throwIfAborted();
    yield* stream.read(1);
    const end = await stream.ended;
    if (end.type === "failed") throw boardErrorToApi(end);
  } finally {
    stopListening();
    stream.close();
  }
}

function createOutput(client: LogClient): MergeOutput {
  const send = async (message: MergedLogMessage) => {
    if (!client.isGone) await client.write(Buffer.from(`${JSON.stringify(message)}\n`));
  };
  return {
    lines: (lines) =>
      send({
        type: "lines",
        lines: lines.map(({ source: { board, container }, time, text }) => ({ board, container, time, text })),
      }),
    trouble: (board, message) => void send({ type: "trouble", board, message }),
    troubleEnded: (board) => void send({ type: "trouble", board }),
  };
}
