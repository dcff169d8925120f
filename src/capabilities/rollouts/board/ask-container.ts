/** Asks containers whether they may stop, and counts how long they have said "not now". Only a clear yes is one. */

import { readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { AgentContext } from "#agent/agent-context.ts";
import { label, observePod } from "#agent/pod/observed-pod.ts";
import { execCommand } from "#agent/pod/secret-command.ts";
import { fetchHttpStatus } from "#agent/probes/probe-action.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { endsWithin } from "#lib/clock.ts";
import { formatDuration } from "#lib/duration-text.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { isRefusal, readStopQuestion, type StopAnswer, type StopQuestion } from "../contract/not-now.ts";
import { hasStopQuestion, type RestartPurpose, type RestartQuestion } from "../contract/not-now-names.ts";
import { serviceOfPod } from "../contract/projects/board-copies.ts";
import { projectOfPod } from "./pod-groups.ts";

export const askEveryMs = 5_000;
const answerMsMax = 10_000;
/** The statuses with which a server says "not now" on purpose: Conflict, Locked, Too Many Requests, Service Unavailable. */
const busyStatuses = [409, 423, 429, 503];

const free: StopAnswer = { reason: "Free", message: "may stop" };
const busy: StopAnswer = { reason: "Busy", message: 'says "not now"' };
const unanswered = (why: string): StopAnswer => ({ reason: "Unanswered", message: `gives no answer (${why})` });

/** Never rejects. `waitedMs` is how long the stop has been delayed so far. */
export async function askContainer(pod: Pod, waitedMs: number, context: AgentContext): Promise<StopAnswer> {
  const question = readStopQuestion(pod);
  if (question === undefined) return { reason: "Free", message: "the pod no longer asks to be asked" };
  const limitMs = limitOf(pod);
  const limit = formatDuration(limitMs);
  const own = "advice" in question ? "the pod" : `the container ${question.container}`;
  const subject = projectOfPod(pod) === undefined ? own : `the service ${serviceOfPod(pod)}`;
  if (waitedMs >= limitMs) return { reason: "LimitReached", message: `${subject} has used its limit of ${limit}` };
  const answer =
    "advice" in question ? unanswered(`${question.key} ${question.advice}`) : await askInTime(pod, question, context);
  return { ...answer, message: `${subject} ${answer.message}${isRefusal(answer) ? `, for at most ${limit}` : ""}` };
}

export function limitOf(pod: Pod): number {
  const question = readStopQuestion(pod);
  return question === undefined || "advice" in question ? lifetimes.notNow.defaultMs : question.limitMs;
}

/** The time limit is also for the engine, which may be frozen. */
async function askInTime(pod: Pod, question: StopQuestion, context: AgentContext): Promise<StopAnswer> {
  const { clock } = context;
  const startMs = clock.monotonicMs();
  const tooLate = unanswered(`none within ${formatDuration(answerMsMax)}`);
  // The text of an error may quote the container, so only its kind is shown.
  const asking = ask(pod, question, context).catch((thrown: unknown) => {
    if (clock.monotonicMs() - startMs >= answerMsMax) return tooLate;
    if ("command" in question.action) return unanswered("its command cannot be run");
    return unanswered(hasErrorCode(thrown, "ECONNREFUSED") ? "it refuses the connection" : "the request fails");
  });
  return (await endsWithin(clock, answerMsMax, asking)) ? asking : tooLate;
}

async function ask(pod: Pod, { container: name, action }: StopQuestion, context: AgentContext): Promise<StopAnswer> {
  const { runtime, paused, addresses } = context;
  const uid = pod.metadata.uid ?? "";
  const { containers } = observePod(uid, await runtime.list(`${label.uid}=${uid}`));
  const running = containers.find((each) => each.role === "app" && each.name === name && each.state === "running");
  const container = pod.spec.containers.find((each) => each.name === name);
  if (running === undefined || container === undefined) return { reason: "NotRunning", message: "does not run" };
  await paused.whenResumed(running.id);
  if ("command" in action)
    return readExitCode((await execCommand(context, { ...running, pod }, action.command, answerMsMax)).exitCode);
  const address = pod.spec.hostNetwork === true ? context.board().hostAddress : addresses.addressOf(uid);
  const target = { container, containerId: running.id, address };
  const status = await fetchHttpStatus({ ...action, scheme: "HTTP" }, target, AbortSignal.timeout(answerMsMax));
  if (status >= 200 && status < 300) return free;
  return busyStatuses.includes(status) ? busy : unanswered(`HTTP status ${status}`);
}

function readExitCode(exitCode: number): StopAnswer {
  if (exitCode === 0) return free;
  if (exitCode === 126 || exitCode === 127) return unanswered("its command is missing, or cannot be run");
  return exitCode < 128 ? busy : unanswered(`its command has crashed with exit code ${exitCode}`);
}

const recordSchema = z.object({
  waitedMs: z.number(),
  round: z.string().optional(),
  passedTurn: z.number().optional(),
  /** The uids of the pods of a turn that has begun. */
  released: z.array(z.string()).optional(),
});
type Stored = z.infer<typeof recordSchema>;

/** The file has the time rounded up to this part of the limit, which bounds the writes of one wait. */
const stepsPerLimit = 20;

/** How long "not now" has delayed a stop. It is kept in a file, so that no restart begins a limit again. */
export class WaitRecord {
  readonly #path: string;
  readonly #context: Pick<AgentContext, "clock" | "log">;
  #now: Stored;
  #stored: Stored;
  /** When the running wait was last counted; undefined while nothing waits. */
  #countedMs: number | undefined;

  private constructor(path: string, context: Pick<AgentContext, "clock" | "log">, stored: Stored) {
    this.#path = path;
    this.#context = context;
    this.#now = stored;
    this.#stored = stored;
  }

  /** Begins at zero if the file is missing, unreadable, or about another `round`. */
  static async open(path: string, context: Pick<AgentContext, "clock" | "log">, round?: string): Promise<WaitRecord> {
    const stored = jsonAs(recordSchema, await readFile(path, "utf8").catch(() => ""));
    return new WaitRecord(
      path,
      context,
      stored !== undefined && stored.round === round ? stored : { waitedMs: 0, round },
    );
  }

  get waitedMs(): number {
    const nowMs = this.#context.clock.monotonicMs();
    return this.#now.waitedMs + nowMs - (this.#countedMs ?? nowMs);
  }

  get passedTurn(): number | undefined {
    return this.#now.passedTurn;
  }

  get released(): readonly string[] {
    return this.#now.released ?? [];
  }

  /** Records an answer. The time counts from a "not now" until the next yes, or until `pause`. */
  async count(isRefused: boolean, limitMs: number, turn: Pick<Stored, "passedTurn" | "released"> = {}): Promise<void> {
    this.#now = { ...this.#now, ...turn, waitedMs: this.waitedMs };
    this.#countedMs = isRefused ? this.#context.clock.monotonicMs() : undefined;
    const stepMs = limitMs / stepsPerLimit;
    await this.#write({ ...this.#now, waitedMs: Math.ceil(this.#now.waitedMs / stepMs) * stepMs });
  }

  pause(): void {
    this.#now = { ...this.#now, waitedMs: this.waitedMs };
    this.#countedMs = undefined;
  }

  async reset(): Promise<void> {
    this.#now = { ...this.#now, waitedMs: 0 };
    this.#countedMs = undefined;
    await this.#write(this.#now);
  }

  /** A full disk must not hold up the answer. The record in memory then serves until the program restarts. */
  async #write(next: Stored): Promise<void> {
    if (sameJson(next, this.#stored)) return;
    this.#stored = next;
    try {
      await writeFile(`${this.#path}.new`, JSON.stringify(next), { flush: true });
      await rename(`${this.#path}.new`, this.#path);
    } catch (thrown) {
      this.#context.log.warn('cannot record how long "not now" has lasted', { error: messageOf(thrown) });
    }
  }
}

/**
 * Asks all containers before a reboot or an upgrade. The time is counted for the board, so that neither new pods nor pods
 * that take turns can prolong the wait.
 */
export async function openRestartQuestion(
  context: AgentContext,
  purpose: RestartPurpose,
  round: string,
): Promise<RestartQuestion> {
  const path = join(dirname(context.podsDirectory), `not-now-${purpose}.json`);
  const record = await WaitRecord.open(path, context, round);
  const ask = async (pod: Pod) => ({ pod, answer: await askContainer(pod, record.waitedMs, context) });
  return {
    async ask() {
      const pods = Array.from(context.slice().pods.values()).filter((pod) => hasStopQuestion(pod) && isPodActive(pod));
      const refusals = (await Promise.all(pods.map(ask))).filter(({ answer }) => isRefusal(answer));
      const [first] = refusals;
      if (pods.length > 0) await record.count(first !== undefined, Math.max(...pods.map(limitOf)));
      if (first === undefined) return undefined;
      const { namespace, name } = first.pod.metadata;
      const others = refusals.length === 1 ? "" : `; ${refusals.length} pods are busy in all`;
      return `in the pod ${namespace}/${name}, ${first.answer.message}${others}`;
    },
    pause: () => record.pause(),
  };
}
