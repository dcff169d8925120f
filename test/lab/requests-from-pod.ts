import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { z } from "zod";
import type { Lab } from "./lab.ts";
import { enterBoard } from "./lab-board.ts";
import { boardNamed } from "./lab-record.ts";
import { waitUntil } from "./wait-until.ts";

const sentRequestSchema = z.object({ sentMs: z.number(), answered: z.boolean() });
/** When it was sent, on its client's clock. */
export type SentRequest = z.infer<typeof sentRequestSchema>;

/** An outage ends with so many answers in a row. */
const answeredAgain = 24;

/**
 * The time from the first to the last failed request of an outage, 0 if none failed. Endpoints on other boards may answer
 * some requests meanwhile. Later failures do not count.
 */
export function outageMs(requests: readonly SentRequest[]): number {
  const begin = requests.findIndex(({ answered }) => !answered);
  let last = begin;
  for (let index = begin; index >= 0 && index < requests.length && index - last <= answeredAgain; index += 1)
    if (requests[index]?.answered === false) last = index;
  return (requests[last]?.sentMs ?? 0) - (requests[begin]?.sentMs ?? 0);
}

interface Requests {
  /** In the order in which they were sent. */
  readonly all: Promise<readonly SentRequest[]>;
}

const loop = join(import.meta.dirname, "request-loop.ts");

/**
 * Asks `url` twelve times a second for so long, in the network of the pod `client` on `board`. Resolves when the first
 * request was answered or has failed; `all` does when the last one was or has.
 */
export async function requestsFromPod(lab: Lab, board: string, url: string, seconds: number): Promise<Requests> {
  let container = "";
  // A board that has just been given its power back may be taken for ready before its pods run again.
  await waitUntil(`the client runs on ${board}`, 60_000, async () => {
    container = (await lab.docker(board, "ps", "--quiet", "--filter", "label=bramble.io/container=client")).trim();
    return container !== "";
  });
  const pid = (await lab.docker(board, "inspect", "--format", "{{.State.Pid}}", container)).trim();
  const enter = enterBoard(lab.record, boardNamed(lab.record, board));
  return requestsBehind([...enter, "nsenter", "--target", pid, "--net"], url, seconds);
}

/** The same from the machine, which is on the lab's LAN. */
export function requestsFromLan(url: string, seconds: number): Promise<Requests> {
  return requestsBehind([], url, seconds);
}

async function requestsBehind(prefix: readonly string[], url: string, seconds: number): Promise<Requests> {
  const [program = "", ...args] = [...prefix, process.execPath, loop, url, String(seconds)];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  let printed = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    printed += text;
  });
  const ended = once(child, "close");
  await Promise.race([once(child.stdout, "data"), ended]);
  return {
    all: ended.then(() => {
      const lines = printed.trim().split("\n");
      // A request is printed when it ends, which for a failed one may be seconds later.
      return lines.map((line) => sentRequestSchema.parse(JSON.parse(line))).sort((a, b) => a.sentMs - b.sentMs);
    }),
  };
}
