/** Serves the logs of all container runs on a board, including those of removed containers. */
import { messageOf } from "#lib/errors.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { type BoardRun, isOfWorkload, isRunOfNamespace, runsMax } from "#protocol/log-runs.ts";
import { isEngineAway } from "../engine/engine-away.ts";
import { listKeptFiles } from "../logs/kept-files.ts";
import { readLogFiles } from "../logs/log-file.ts";
import { readLogMetadata } from "../logs/logged-container.ts";
import { label } from "../pod/observed-pod.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

type Request<Type> = Extract<StreamRequest, { readonly type: Type }>;

export async function listRuns(context: StreamContext, { namespace, filter }: Request<"logRuns">): Promise<BoardRun[]> {
  const { pod, sinceMs = Number.NEGATIVE_INFINITY, untilMs = Number.POSITIVE_INFINITY } = filter;
  const present = await listRunsInEngine(context, `${label.namespace}=${namespace}`, namespace);
  const kept = await listKeptRuns(context, namespace);
  const wanted = [...kept, ...present].filter(
    (run) =>
      (pod === undefined || run.pod === pod) &&
      isOfWorkload(filter, run.owner) &&
      run.startMs <= untilMs &&
      (run.endMs ?? sinceMs) >= sinceMs,
  );
  return Array.from(new Map(wanted.map((each) => [each.run, each])).values())
    .sort((one, other) => one.startMs - other.startMs)
    .slice(-runsMax - 1)
    .map(({ run, pod, container, startMs, endMs, exitCode, podCreatedMs }) => ({
      run,
      pod,
      container,
      startMs,
      endMs,
      exitCode,
      podCreatedMs,
    }));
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
  { namespace, namespaceCreatedMs, pod, run, timestamps, tailLines, sinceMs }: Request<"logRun">,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const isMeant = (each: BoardRun) =>
    each.run === run && each.pod === pod && isRunOfNamespace(each, namespaceCreatedMs);
  const options = { follow: false, timestamps, tailLines, sinceMs };
  const container = (await listRunsInEngine(context, `${label.pod}=${pod}`, namespace)).find(isMeant);
  let hasLines = false;
  let refusal = "";
  try {
    for await (const bytes of container === undefined ? [] : context.runtime.logs(container.id, options, signal)) {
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
  yield* readLogFiles(paths, options);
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
