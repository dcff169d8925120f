/**
 * Runs `parseSource` in a process of its own, with limits on processor time and memory. The leader only answers the
 * process's calls to the tree and takes one object at a time, so no file can delay its heartbeats or exhaust its memory.
 */
import { on } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import pLimit from "p-limit";
import { toOneLine } from "#lib/one-line.ts";
import { type Command, type ProcessEnd, startProcess } from "#platform/host/child-process.ts";
import { searchPath } from "#platform/host/run-command.ts";
import { SourceError } from "../leader/ports.ts";
import { callTree, tooLargeError } from "./manifest-tree.ts";
import { type ParserMessage, type ParserTask, parserWord } from "./parser-messages.ts";
import type { SourceParser } from "./source-content.ts";

export interface ParserLimits {
  readonly processorSeconds: number;
  readonly heapMb: number;
}

const usualLimits: ParserLimits = { processorSeconds: 120, heapMb: 256 };
/** How long a parser may delay the next one. They run one at a time, because a small board has memory for one. */
const turnMs = 30_000;
const turns = pLimit(1);

/** Creates a parser that runs in a child process. `program` is the command line that starts `bramble`. */
export function parserProcess(program: Command, limits = usualLimits): SourceParser {
  return async function* ({ tree, ...request }, signal) {
    const { child, ended, stop } = await startWhenFree(() => startParser(program, limits, signal));
    const task: ParserTask = { treeName: tree.name, ...request };
    // Ignore send errors: they mean that the process has exited, and `ended` reports why.
    const reply = (answer?: unknown) => child.send({ answer }, () => {});
    try {
      for await (const [received] of child.pid === undefined ? [] : on(child, "message", { close: ["close"] })) {
        const message = received as ParserMessage;
        if (message.type === "done") return;
        if (message.type === "refused") throw new SourceError(message.reason, message.message);
        if (message.type === "item") yield message.item;
        if (message.type === "call") reply(await callTree(tree, message.call));
        else reply(message.type === "ready" ? task : undefined);
      }
      const end = await ended;
      signal.throwIfAborted();
      throw explainParserExit(end, limits);
    } finally {
      stop();
      await ended;
    }
  };
}

type Parser = ReturnType<typeof startParser>;

function startWhenFree(start: () => Parser): Promise<Parser> {
  return new Promise((resolve, reject) => {
    const holdTurn = async () => {
      const parser = start();
      resolve(parser);
      await Promise.race([parser.ended, pause(turnMs, undefined, { ref: false })]);
    };
    turns(holdTurn).catch(reject);
  });
}

function startParser(program: Command, { processorSeconds, heapMb }: ParserLimits, signal: AbortSignal) {
  signal.throwIfAborted();
  // The soft CPU limit is lower than the hard one, so that the signal SIGXCPU shows why the process ended.
  const cpu = `--cpu=${processorSeconds}:${processorSeconds + 5}`;
  return startProcess(["nice", "prlimit", cpu, "--core=0", ...program, parserWord], {
    env: { PATH: searchPath(), NODE_OPTIONS: `--max-old-space-size=${heapMb}` },
    stdio: ["ignore", "ignore", "pipe", "ipc"],
    serialization: "advanced",
    signal,
  });
}

function explainParserExit({ killedBy, status, error, stderr }: ProcessEnd, limits: ParserLimits): SourceError {
  if (killedBy === "SIGXCPU")
    return tooLargeError(`reading the files takes more than ${limits.processorSeconds} s of processor time`);
  if (stderr.includes("heap out of memory"))
    return tooLargeError(`reading the files takes more than ${limits.heapMb} MB of memory`);
  // The kernel sends this signal when the board runs out of memory. A later try may succeed.
  if (killedBy === "SIGKILL") {
    return new SourceError(
      "Unreachable",
      "the process that reads the files was killed, probably because the leader has too little memory: free some there, or divide the files among several sources",
    );
  }
  const why = error?.message ?? /^\w*Error\b.*/m.exec(stderr)?.[0] ?? killedBy ?? (stderr || `exit status ${status}`);
  return new SourceError(
    "Unreachable",
    `the process that reads the files has failed (${toOneLine(why, 200)}): check the leader with \`bramble doctor\``,
  );
}
