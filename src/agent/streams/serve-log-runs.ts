/** Serves the logs of all runs that a board has: of containers in its engine, and of removed ones. */
import type { StreamRequest } from "../../protocol/board-stream.ts";
import type { StreamEndpoint } from "../../protocol/board-streams/stream-endpoint.ts";
import { type BoardRun, isOfWorkload, runsMax } from "../../protocol/log-runs.ts";
import { keptFiles } from "../logs/kept-files.ts";
import { readLogFiles } from "../logs/log-file.ts";
import { loggedContainer } from "../logs/logged-container.ts";
import { label } from "../pod/observed-pod.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

type Request<Type> = Extract<StreamRequest, { readonly type: Type }>;

export async function listRuns(context: StreamContext, { namespace, filter }: Request<"logRuns">): Promise<BoardRun[]> {
  const { pod, sinceMs = Number.NEGATIVE_INFINITY, untilMs = Number.POSITIVE_INFINITY } = filter;
  const { present, kept } = await runsIn(context, `${label.namespace}=${namespace}`, namespace);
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
    .map(({ run, pod, container, startMs, endMs, exitCode }) => ({ run, pod, container, startMs, endMs, exitCode }));
}

export async function serveRun(
  context: StreamContext,
  stream: StreamEndpoint,
  { namespace, pod, run, timestamps, tailLines, sinceMs }: Request<"logRun">,
  signal: AbortSignal,
): Promise<void> {
  const { present, kept } = await runsIn(context, `${label.pod}=${pod}`, namespace);
  const isMeant = (each: BoardRun) => each.run === run && each.pod === pod;
  const [container, paths] = [present.find(isMeant), kept.filter(isMeant).map(({ path }) => path)];
  if (container === undefined && paths.length === 0)
    throw new StreamRefusal("NotFound", `board ${context.node} no longer has this log of pod ${namespace}/${pod}`);
  const options = { follow: false, timestamps, tailLines, sinceMs };
  stream.accept();
  const lines =
    container === undefined ? readLogFiles(paths, options) : context.runtime.logs(container.id, options, signal);
  for await (const bytes of lines) await stream.write(1, bytes);
  stream.end({ type: "closed" });
}

/** The engine is asked first: a log is kept before its container is removed, so no run is in neither list. */
async function runsIn({ runtime, keptLogs }: StreamContext, selector: string, namespace: string) {
  const present = (await runtime.list(selector)).flatMap((container) => loggedContainer(container) ?? []);
  const kept = keptLogs === undefined ? [] : await keptFiles(await keptLogs(), namespace);
  return {
    present: present.filter((run) => run.namespace === namespace),
    kept: kept.filter((run) => run.namespace === namespace),
  };
}
