/** `bramble logs --history`, and logs of deleted pods. Merges container runs (start to exit) from all boards by time. */
import { ApiError } from "#api/api-error.ts";
import { isNotFound } from "#client/refusal.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import {
  type LogRun,
  logRunsPath,
  logRunsSchema,
  promptAnswerMs,
  type RunFilter,
  runsMax,
} from "#protocol/log-runs.ts";
import { BoardColumn } from "./board-column.ts";
import type { LogsFlags } from "./logs-command.ts";
import type { ObjectSession } from "./object-session.ts";
import { parseTarget } from "./targets.ts";
import { writeLogText } from "./write-log-text.ts";

export interface HistoryFlags extends LogsFlags {
  readonly history: boolean;
  /** The end of the period, in milliseconds before now. */
  readonly until?: number;
}

interface Line {
  /** The line's timestamp, in RFC 3339 and UTC with nanoseconds. */
  readonly time: string;
  /** That time by the voter's clock. It sorts as text. */
  readonly order: string;
  readonly text: string;
  readonly run: LogRun;
}

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** The most logs to read at once, since a voter has 128 streams for all clients. Further logs wait their turn. */
const openMax = 32;
const chunkLength = 32 * 1024;

/**
 * Returns a function that prints all stored logs of pods or workloads; undefined if no board has any. The logs of boards
 * that are slow to answer follow those of the others.
 */
export async function findLogHistory(
  session: ObjectSession,
  words: readonly string[],
  flags: HistoryFlags,
): Promise<(() => Promise<void>) | undefined> {
  const { runs, slow } = await listRuns(session, words, flags, promptAnswerMs);
  if (slow.length === 0) return runs.length === 0 ? undefined : () => printStoredLogs(session, runs, flags);
  session.io.err(`${formatBoardNames(slow)} did not answer at once, and will be asked again\n`);
  const listLate = async () =>
    (await listRuns(session, words, { ...flags, onBoards: (board) => slow.includes(board) })).runs;
  if (runs.length === 0) {
    const late = await listLate();
    return late.length === 0 ? undefined : () => printStoredLogs(session, late, flags);
  }
  return async () => {
    const named = { onBoards: () => true, ...flags };
    const left = await printRuns(session, runs, named);
    if (left > 0 && !session.io.signal.aborted)
      await printRuns(session, await listLate(), { ...named, limitBytes: left });
  };
}

/** Lists the runs on the chosen boards, oldest first, and the boards that needed more than `answerMs`. Warns of gaps. */
export async function listRuns(
  session: ObjectSession,
  words: readonly string[],
  flags: HistoryFlags,
  answerMs?: number,
) {
  const { io, namespace = "" } = session;
  const answers = await Promise.all(
    words.map(async (word) => {
      const { kind, name } = parseTarget(session.kinds, word.includes("/") ? [word] : ["pods", word]);
      const subject: RunFilter = kind.plural === "pods" ? { pod: name } : { resource: kind.plural, name };
      const query = toQuery({ ...subject, ...fixTimeRange(session, flags)(), answerMs });
      return logRunsSchema.parse(await session.request({ method: "GET", path: logRunsPath(namespace), query }));
    }),
  );
  const isChosen = flags.onBoards ?? (() => true);
  const slow = new Set(answers.flatMap((answer) => answer.slow ?? []).filter(isChosen));
  const missing = new Set(answers.flatMap((answer) => answer.missing).filter(isChosen)).difference(slow);
  if (missing.size > 0) io.err(`warning: logs on ${[...missing].join(", ")} are missing: the board does not answer\n`);
  if (answers.some(({ isCut }) => isCut))
    io.err(`warning: these are the last ${runsMax} runs: choose earlier ones with --until\n`);
  const runs = answers
    .flatMap((answer) => answer.runs)
    .filter(({ container, node }) => container === (flags.container ?? container) && isChosen(node) && !slow.has(node))
    .sort((one, other) => one.startMs - other.startMs);
  return { runs, slow: [...slow] };
}

/** Lists the last stored logs of a pod or workload, oldest first. Warns if some may be missing. */
export async function findStoredLogs(
  session: ObjectSession,
  word: string,
  flags: HistoryFlags,
): Promise<readonly LogRun[]> {
  const { runs: wanted } = await listRuns(session, [word], flags);
  // Take each container's last run in the latest pod, or with `--previous` the one before.
  const last = wanted
    .toSorted((one, other) => (one.podCreatedMs ?? one.startMs) - (other.podCreatedMs ?? other.startMs))
    .at(-1);
  const ofLastPod = Map.groupBy(
    wanted.filter(({ pod }) => pod === last?.pod),
    ({ container }) => container,
  );
  return Array.from(ofLastPod.values()).flatMap((all) => all.at(flags.previous ? -2 : -1) ?? []);
}

export function requireHistoryFlags(word: string | undefined, { follow, previous, selector }: HistoryFlags): string {
  if (follow || previous || selector !== undefined)
    throw new UsageError("--history and --until cannot be combined with --follow, --previous or --selector");
  if (word === undefined)
    throw new UsageError("name a pod or a workload, as in `bramble logs --history deployment/web`");
  return word;
}

/** Prints the logs of several container runs, merged by time. `--tail` applies to each run. */
export async function printStoredLogs(
  session: ObjectSession,
  runs: readonly LogRun[],
  flags: HistoryFlags,
  formatPrefix?: (run: LogRun) => string,
): Promise<void> {
  await printRuns(session, runs, flags, formatPrefix);
}

/** Returns the number of bytes that `--limit-bytes` still allows. */
async function printRuns(
  session: ObjectSession,
  runs: readonly LogRun[],
  flags: HistoryFlags,
  formatPrefix?: (run: LogRun) => string,
): Promise<number> {
  const range = fixTimeRange(session, flags);
  const { untilMs } = range();
  const until = untilMs === undefined ? "~" : new Date(untilMs).toISOString();
  const column = new BoardColumn(flags.onBoards !== undefined).add(runs.map(({ node }) => node));
  const search = flags.search?.toLowerCase();
  const hasPrefix =
    flags.prefix ?? (column.isShown || new Set(runs.map(({ pod, container }) => `${pod}/${container}`)).size > 1);
  const prefix =
    formatPrefix ??
    (({ node, pod, container }) => (hasPrefix ? `${column.format(node)}[pod/${pod}/${container}] ` : ""));
  const hasPrefixes = runs.some((run) => prefix(run) !== "");
  let out = "";
  let left = flags.limitBytes ?? Number.POSITIVE_INFINITY;
  const flush = () => {
    const bytes = Buffer.from(out).subarray(0, left);
    writeLogText(session.io, bytes.toString(), hasPrefixes);
    [out, left] = ["", left - bytes.length];
  };
  try {
    for await (const { time, text, run } of mergeByTime(runs, (each) =>
      readRunLines(session, each, { tailLines: flags.tail, ...range() }),
    )) {
      const isInRange = run.ageMs !== undefined || time <= until;
      const isWanted = isInRange && (search === undefined || text.toLowerCase().includes(search));
      if (isWanted) out += `${prefix(run)}${flags.timestamps ? `${time} ` : ""}${text}\n`;
      if (out.length >= chunkLength) flush();
      if (left <= 0) break;
    }
  } finally {
    flush();
  }
  return left;
}

/** Docker notes a start only after the program runs, so the first lines can be earlier than that. */
const lateStartMs = 5_000;

/** Merges log lines by time. Opens each log only at its start time, so that a week of Jobs needs only one stream. */
async function* mergeByTime(
  runs: readonly LogRun[],
  read: (run: LogRun) => AsyncGenerator<Line>,
): AsyncGenerator<Line> {
  const waiting = [...runs];
  const open = new Map<AsyncGenerator<Line>, Line>();
  const advance = async (source: AsyncGenerator<Line>) => {
    const { done, value } = await source.next();
    if (done === true) open.delete(source);
    else open.set(source, value);
  };
  try {
    while (waiting.length > 0 || open.size > 0) {
      const first =
        open.size === 0
          ? undefined
          : open.entries().reduce((one, other) => (other[1].order < one[1].order ? other : one));
      const [next] = waiting;
      if (
        next !== undefined &&
        open.size < openMax &&
        (first === undefined || next.startMs - lateStartMs <= Date.parse(first[1].order))
      ) {
        waiting.shift();
        await advance(read(next));
      } else if (first !== undefined) {
        yield first[1];
        await advance(first[0]);
      }
    }
  } finally {
    for (const source of open.keys()) await source.return(undefined);
  }
}

async function* readRunLines(session: ObjectSession, run: LogRun, part: Query): AsyncGenerator<Line> {
  const { fleet, io, namespace = "" } = session;
  const query = { node: run.node, pod: run.pod, run: run.run, timestamps: true, ...part };
  const decoder = new TextDecoder();
  const lineOf = (line: string): Line => {
    const time = line.slice(0, line.indexOf(" "));
    const order = run.shiftMs === undefined ? time : (new Date(Date.parse(time) + run.shiftMs).toJSON() ?? time);
    return { run, time, order, text: line.slice(time.length + 1) };
  };
  let rest = "";
  try {
    for await (const chunk of fleet.text(logRunsPath(namespace), toQuery(query), io.signal)) {
      const lines = decoder.decode(chunk, { stream: true }).split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      for (const line of lines) yield lineOf(line);
    }
  } catch (thrown) {
    // Since the listing, the board has gone, or has deleted this log to stay within its size limit.
    if (!isNotFound(thrown) && !(thrown instanceof ApiError && thrown.code >= 502)) throw thrown;
    io.err(`warning: ${messageOf(thrown)}\n`);
  }
  if (rest !== "") yield lineOf(rest);
}

/** Returns a function that tells the range for each request. Its dates stay, so their ages grow. */
function fixTimeRange({ io }: ObjectSession, { sinceMs: since, until }: HistoryFlags) {
  const sinceMs = since && io.nowMs() - since;
  const untilMs = until && io.nowMs() - until;
  return () => ({
    sinceMs,
    untilMs,
    sinceAgeMs: sinceMs && io.nowMs() - sinceMs,
    untilAgeMs: untilMs && io.nowMs() - untilMs,
  });
}

function toQuery(values: Query): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  );
}
