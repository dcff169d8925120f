/** Serves the logs of all container runs on a board, including those of removed containers. */

import { messageOf } from "#lib/errors.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import {
  type BoardRun,
  boardRunSchema,
  isOfWorkload,
  isRunOfNamespace,
  type RunFilter,
  runsMax,
} from "#protocol/log-runs.ts";
import { isEngineAway } from "../engine/engine-away.ts";
import { listKeptFiles } from "../logs/kept-files.ts";
import { type LogClock, measureRunAges, readLogClock } from "../logs/log-ages.ts";
import { readLogFiles } from "../logs/log-file.ts";
import { readLogMetadata } from "../logs/logged-container.ts";
import { readLogPart } from "../logs/read-log-part.ts";
import { label } from "../pod/observed-pod.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

type Request<Type> = Extract<StreamRequest, { readonly type: Type }>;

export async function listRuns(context: StreamContext, { namespace, filter }: Request<"logRuns">): Promise<BoardRun[]> {
  const present = await listRunsInEngine(context, `${label.namespace}=${namespace}`, namespace);
  const kept = await listKeptRuns(context, namespace);
  const clock = readLogClock(context.clock);
  const wanted = [...kept, ...present].filter(
    (run) => run.pod === (filter.pod ?? run.pod) && isOfWorkload(filter, run.owner) && isInRange(run, filter, clock),
  );
  return Array.from(new Map(wanted.map((each) => [each.run, each])).values())
    .sort((one, other) => one.startMs - other.startMs)
    .slice(-runsMax - 1)
    .map((run) => boardRunSchema.parse({ ...run, ageMs: measureRunAges(run, clock).startMs }));
}

function isInRange(run: BoardRun, { sinceMs, untilMs, sinceAgeMs, untilAgeMs }: RunFilter, clock: LogClock): boolean {
  const ages = measureRunAges(run, clock);
  const endsLateEnough =
    sinceAgeMs === undefined ? (run.endMs ?? Number.POSITIVE_INFINITY) >= (sinceMs ?? 0) : ages.endMs <= sinceAgeMs;
  const beginsEarlyEnough =
    untilAgeMs === undefined ? run.startMs <= (untilMs ?? run.startMs) : ages.startMsMax >= untilAgeMs;
  return endsLateEnough && beginsEarlyEnough;
}

export async function serveRun(
  context: StreamContext,
  stream: StreamEndpoint,
  request: Request<"logRun">,
  signal: AbortSignal,
): Promise<void> {
  // Accepts the stream only when the first log bytes arrive, because an accepted stream can no longer be refused.
  let isAccepted = false;
  for await (const bytes of readRunLog(context, request, signal)) {
    if (!isAccepted) stream.accept();
    isAccepted = true;
    await stream.write(1, bytes);
  }
  if (!isAccepted) stream.accept();
  stream.end({ type: "closed" });
}

/** Reads a run's log from the engine, or else from the kept files: a container being removed has no log in the engine. */
async function* readRunLog(
  context: StreamContext,
  {
    namespace,
    namespaceCreatedMs,
    pod,
    run,
    timestamps,
    tailLines,
    sinceMs,
    sinceAgeMs,
    untilAgeMs,
  }: Request<"logRun">,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const isMeant = (each: BoardRun) =>
    each.run === run && each.pod === pod && isRunOfNamespace(each, namespaceCreatedMs);
  const part = { follow: false, timestamps, tailLines, sinceMs, sinceAgeMs, untilAgeMs };
  const container = (await listRunsInEngine(context, `${label.pod}=${pod}`, namespace)).find(isMeant);
  let hasLines = false;
  let refusal = "";
  try {
    const lines =
      container && readLogPart((options) => context.runtime.logs(container.id, options, signal), part, context.clock);
    for await (const bytes of lines ?? []) {
      hasLines = true;
      yield bytes;
    }
  } catch (thrown) {
    if (hasLines || isEngineAway(thrown)) throw thrown;
    refusal = `: ${messageOf(thrown)}`;
  }
  if (hasLines) return;
  const paths = (await listKeptRuns(context, namespace)).filter(isMeant).map(({ path }) => path);
  if (paths.length === 0 && (container === undefined || refusal !== "")) {
    const lack = container === undefined ? "no longer has" : "cannot read";
    const message = `board ${context.node} ${lack} this log of pod ${namespace}/${pod}${refusal}`;
    throw new StreamRefusal("NotFound", message);
  }
  yield* readLogPart((options) => readLogFiles(paths, options), part, context.clock);
}

async function listRunsInEngine({ runtime }: StreamContext, selector: string, namespace: string) {
  const runs = (await runtime.list(selector)).flatMap((container) => readLogMetadata(container) ?? []);
  return runs.filter((run) => run.namespace === namespace);
}

/** Lists the saved logs of removed containers. Call it after listing the engine, so that no run is missed. */
async function listKeptRuns({ keptLogs }: StreamContext, namespace: string) {
  const runs = keptLogs === undefined ? [] : await listKeptFiles(await keptLogs(), namespace);
  return runs.filter((run) => run.namespace === namespace);
}
