/** `bramble logs`: prints the logs of containers. */
import { z } from "zod";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { UsageError } from "#lib/errors.ts";
import type { CliContext } from "../cli-actions.ts";
import type { ObjectSession } from "./object-session.ts";
import { type PlainObject, parsePlainObject } from "./plain-object.ts";
import { parseTarget } from "./targets.ts";

export interface LogsFlags {
  readonly container?: string;
  readonly allContainers: boolean;
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  readonly tail?: number;
  readonly sinceMs?: number;
  readonly limitBytes?: number;
  readonly selector?: string;
  /** Undefined leaves it to the number of logs. */
  readonly prefix?: boolean;
  readonly search?: string | undefined;
  /** Whether a board is among the chosen ones; absent if the command chooses none. */
  readonly onBoards?: (board: string) => boolean;
}

const labelsSchema = z.record(z.string(), z.string());
/** A workload has its labels in `matchLabels`, and a Service directly in its selector. */
const selectorSchema = z.object({
  selector: z.union([
    z.object({ matchLabels: labelsSchema }).transform(({ matchLabels }) => matchLabels),
    labelsSchema,
  ]),
});
const streamsMax = 20;
/** The default `--tail` when a selector matches several containers, as in kubectl. */
export const tailOfMany = 10;

/** The log of one container, from the fleet or from this board. */
export interface ContainerLog {
  readonly pod: string;
  readonly container: string;
  read(flags: LogsFlags): AsyncIterable<Uint8Array>;
}

export function listContainerLogs(session: ObjectSession, pods: readonly Pod[], flags: LogsFlags): ContainerLog[] {
  return pods.flatMap((pod) =>
    chooseContainers(pod, flags).map((container) => remoteContainerLog(session, pod, container)),
  );
}

export async function printLogs(logs: readonly ContainerLog[], flags: LogsFlags, io: CliContext): Promise<void> {
  if (flags.follow && logs.length > streamsMax)
    throw new UsageError(
      `cannot follow the logs of ${logs.length} containers at once: select fewer than ${streamsMax + 1}`,
    );
  const options = logs.length > 1 && flags.selector !== undefined ? { tail: tailOfMany, ...flags } : flags;
  const print = ({ pod, container, read }: ContainerLog) =>
    printLog(read(options), flags.prefix ? `[pod/${pod}/${container}] ` : "", io);
  if (flags.follow) await Promise.all(logs.map(print));
  else for (const log of logs) await print(log);
}

/** Chooses a running pod of a workload or Service, and prefers a Ready one. Throws `UsageError` if none runs. */
export async function chooseRunningPod(session: ObjectSession, word: string): Promise<Pod> {
  const pod = await findRunningPod(session, word);
  if (pod === undefined) throw new UsageError(`${word} has no running pod: see \`bramble get pods\``);
  return pod;
}

export async function findRunningPod(session: ObjectSession, word: string): Promise<Pod | undefined> {
  return chooseBestPod((await findTargetPods(session, [word], {})).map((pod) => podResource.schema.parse(pod)));
}

export function chooseBestPod(pods: readonly Pod[]): Pod | undefined {
  const running = pods.filter((pod) => pod.status.phase === "Running" && !isTerminating(pod));
  return running.find(isPodReady) ?? running[0];
}

export async function findTargetPods(
  session: ObjectSession,
  words: readonly string[],
  flags: Pick<LogsFlags, "selector">,
): Promise<readonly PlainObject[]> {
  const kind = session.kinds.find("pods");
  if (kind === undefined) throw new UsageError("the fleet's API does not offer the resource pods");
  const list = async (labelSelector: string) =>
    parsePlainList(
      await session.request({
        method: "GET",
        path: session.pathOf({ kind, name: undefined }),
        query: { labelSelector },
      }),
    ).items;
  const [word] = words;
  if (flags.selector !== undefined) return list(flags.selector);
  if (word === undefined)
    throw new UsageError("name an application or a pod, as in `bramble logs web`, or select pods with -l");
  const target = parseTarget(session.kinds, word.includes("/") ? [word] : ["pods", word]);
  const object = parsePlainObject(await session.request({ method: "GET", path: session.pathOf(target) }));
  if (target.kind.plural === "pods") return [object];
  // A CronJob has no pods of its own. The caller finds its last Job's log in the boards' log history.
  if (target.kind.plural === "cronjobs") return [];
  const labels = Object.entries(selectorSchema.safeParse(object["spec"]).data?.selector ?? {});
  if (labels.length === 0) throw new UsageError(`${word} has no labels that select pods: name a pod`);
  return list(labels.map(([key, value]) => `${key}=${value}`).join(","));
}

export function hasContainer(spec: Pod["spec"], name: string | undefined): boolean {
  const { containers, initContainers = [], ephemeralContainers = [] } = spec;
  return (
    name === undefined || [...containers, ...initContainers, ...ephemeralContainers].some((each) => each.name === name)
  );
}

export function chooseContainers(pod: Pod, { container, allContainers }: LogsFlags): string[] {
  const { containers, initContainers = [] } = pod.spec;
  if (container !== undefined) return [container];
  const names = containers.map(({ name }) => name);
  if (allContainers) return [...initContainers.map(({ name }) => name), ...names];
  return [pod.metadata.annotations?.["kubectl.kubernetes.io/default-container"] ?? names[0] ?? ""];
}

function remoteContainerLog({ fleet, io }: ObjectSession, { metadata }: Pod, container: string): ContainerLog {
  const { namespace = "", name: pod = "" } = metadata;
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`;
  return { pod, container, read: (flags) => fleet.text(path, { container, ...logQuery(flags) }, io.signal) };
}

function logQuery(flags: LogsFlags): Record<string, string> {
  return {
    ...(flags.follow && { follow: "true" }),
    ...(flags.previous && { previous: "true" }),
    ...(flags.timestamps && { timestamps: "true" }),
    ...(flags.tail !== undefined && { tailLines: String(flags.tail) }),
    ...(flags.sinceMs !== undefined && { sinceSeconds: String(Math.ceil(flags.sinceMs / 1000)) }),
    ...(flags.limitBytes !== undefined && { limitBytes: String(flags.limitBytes) }),
  };
}

async function printLog(chunks: AsyncIterable<Uint8Array>, prefix: string, io: CliContext): Promise<void> {
  const decoder = new TextDecoder();
  let line = "";
  for await (const chunk of chunks) {
    const text = decoder.decode(chunk, { stream: true });
    if (prefix === "") io.verbatim.out(text);
    else {
      const lines = (line + text).split("\n");
      line = lines.pop() ?? "";
      for (const whole of lines) io.verbatim.out(`${prefix}${whole}\n`);
    }
  }
  if (line !== "") io.verbatim.out(`${prefix}${line}\n`);
}
