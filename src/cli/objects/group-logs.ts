/** `bramble logs` for an application, a workload or a selector: the logs of its pods on the chosen boards. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { isNotFound } from "#client/refusal.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { type LogListing, type LogSource, listLogSources } from "#protocol/merged-logs/log-source.ts";
import { BoardColumn } from "./board-column.ts";
import {
  chooseContainers,
  findTargetPods,
  hasContainer,
  type LogsFlags,
  listContainerLogs,
  printLogs,
  tailOfMany,
} from "./logs-command.ts";
import { printMergedLogs } from "./merged-logs.ts";
import type { ObjectSession } from "./object-session.ts";

export interface PodGroup {
  /** Pods and workloads, as commands take them. Empty with a selector. */
  readonly words: readonly string[];
  /** Its name, if the words are an application's. Its lines name their container as soon as it has several. */
  readonly application?: string;
}

/** Returns a function that prints the logs; undefined if the group has no such pod on the chosen boards. */
export async function findGroupLogs(
  session: ObjectSession,
  group: PodGroup,
  flags: LogsFlags,
): Promise<(() => Promise<void>) | undefined> {
  const all = (await Promise.all(listLookups(session, group, flags))).flat();
  const pods = all.filter((pod) => isWanted(pod, flags));
  if (all.length > 0 && !all.some((pod) => isOnChosenBoard(pod, flags))) {
    const boards = [...new Set(all.flatMap(({ spec }) => spec.nodeName || []))].sort();
    const where = boards.length === 0 ? "see `bramble get pods`" : `its pods are on ${formatBoardNames(boards)}`;
    const name = group.application ?? (group.words.join(", ") || "this selector");
    throw new UsageError(`${name} has no pod on the chosen boards: ${where}`);
  }
  const [first, second] = pods;
  // The voter's refusal of a wrong container says more than an empty list.
  if (first === undefined) return group.application || all.length === 0 ? undefined : printPlainly(all.slice(0, 1));
  const sources = listSources(pods, flags);
  const isOnePod = group.words.every((word) => /^((po|pods?)\/)?[^/]+$/.test(word)) && flags.selector === undefined;
  const staysWithPod = !flags.follow || isOnePod || flags.previous || flags.limitBytes !== undefined;
  const isPlain = second === undefined && staysWithPod && flags.search === undefined && flags.onBoards === undefined;
  // Where no container has started, the voter's refusal says why.
  if (isPlain || (sources.length === 0 && !flags.follow)) return printPlainly([first]);
  return () => printGroup(session, group, flags, { sources, isOver: false });

  function printPlainly(shown: readonly Pod[]): () => Promise<void> {
    const logs = listContainerLogs(session, shown, flags);
    const prefix = flags.prefix ?? (group.application !== undefined && logs.length > 1);
    return () => printLogs(logs, { ...flags, prefix }, session.io);
  }
}

async function printGroup(session: ObjectSession, group: PodGroup, flags: LogsFlags, first: LogListing): Promise<void> {
  const isMany = first.sources.length > 1;
  const isBySelector = flags.selector !== undefined;
  // A selector is kubectl's form, whose lines scripts read as the program wrote them.
  const mayPrefix = flags.prefix ?? (!isBySelector || flags.onBoards !== undefined);
  const namesPod = flags.prefix === true || (group.application !== undefined && isMany);
  const column = new BoardColumn(flags.onBoards !== undefined);
  let unused: LogListing | undefined = first;
  const list = async () => {
    const listing = unused ?? (await listAgain(session, group, flags));
    unused = undefined;
    column.add(listing.sources.map(({ board }) => board));
    return listing;
  };
  const formatPrefix = ({ board, pod, container }: LogSource) =>
    mayPrefix && (namesPod || column.isShown) ? `${column.format(board)}[pod/${pod}/${container}] ` : "";
  if (first.sources.length === 0) session.io.err("no container has started yet: waiting for one\n");
  const defaults = isMany && isBySelector && flags.search === undefined && { tail: tailOfMany };
  const { read, failed } = await printMergedLogs(session, { list, formatPrefix }, { ...defaults, ...flags });
  if (read === 0 && failed > 0 && !session.io.signal.aborted)
    throw new UsageError("no log could be read: see the warnings above");
}

/** Following ends with the pods of Jobs and selectors, and with the deletion of workloads that would make new ones. */
async function listAgain(session: ObjectSession, group: PodGroup, flags: LogsFlags): Promise<LogListing> {
  const lists = await Promise.all(
    listLookups(session, group, flags).map((lookup) =>
      lookup.catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error))),
    ),
  );
  const mayGoOn = (index: number) => /^(?!(po|pods?|jobs?(\.batch)?)\/).+\//.test(group.words[index] ?? "");
  const isOver = lists.every((pods, index) => pods === undefined || (!mayGoOn(index) && pods.every(isPodFinished)));
  const pods = lists.flatMap((each) => each ?? []).filter((pod) => isWanted(pod, flags));
  return { sources: listSources(pods, flags), isOver };
}

function listLookups(session: ObjectSession, { words }: PodGroup, flags: LogsFlags): Promise<readonly Pod[]>[] {
  const targets = flags.selector !== undefined || words.length === 0 ? [[]] : words.map((word) => [word]);
  return targets.map(async (target) =>
    (await findTargetPods(session, target, flags)).map((pod) => podResource.schema.parse(pod)),
  );
}

function listSources(pods: readonly Pod[], flags: LogsFlags): LogSource[] {
  return pods.flatMap((pod) => {
    const containers = chooseContainers(pod, flags);
    return listLogSources(pod).filter(({ container }) => containers.includes(container));
  });
}

function isWanted(pod: Pod, flags: LogsFlags): boolean {
  return isOnChosenBoard(pod, flags) && hasContainer(pod.spec, flags.container);
}

function isOnChosenBoard({ spec }: Pod, { onBoards }: LogsFlags): boolean {
  return onBoards?.(spec.nodeName ?? "") ?? true;
}
