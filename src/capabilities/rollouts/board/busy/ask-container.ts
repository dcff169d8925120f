/** Asks a pod's container once whether it may stop. Only a clear yes is one. */

import type { AgentContext } from "#agent/agent-context.ts";
import { label, observePod } from "#agent/pod/observed-pod.ts";
import { execCommand } from "#agent/pod/secret-command.ts";
import { fetchHttpStatus } from "#agent/probes/probe-action.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { endsWithin } from "#lib/clock.ts";
import { formatDuration } from "#lib/duration-text.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { readStopQuestion, type StopQuestion } from "../../contract/busy/stop-question.ts";
import { isRefusal, type StopAnswer } from "../../contract/busy/stop-request.ts";
import { serviceOfPod } from "../../contract/projects/board-copies.ts";
import { projectOfPod } from "../pod-groups.ts";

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
