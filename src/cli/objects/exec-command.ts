/** `bramble exec`: runs a command in one pod, or in one pod on each of the chosen boards. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { ApiClient } from "#client/api-client.ts";
import { isMissing } from "#client/refusal.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { chooseBoards, hasBoardChoice } from "../board-choice.ts";
import type { CliActions, ExecRequest } from "../cli-actions.ts";
import { podNameOf } from "../local/local-session.ts";
import { type GroupFlags, type RunOnBoard, runOnBoards } from "../run-on-boards.ts";
import { chooseService } from "./application-pods.ts";
import { chooseBestPod, findTargetPods } from "./logs-command.ts";
import { findApplicationWord, findNamedApplication, formatWorkload } from "./named-application.ts";
import type { Flags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { explainStoppedContainer } from "./stopped-container.ts";

export interface ExecTarget {
  readonly word: string;
  readonly command: readonly string[];
  readonly flags: Flags & GroupFlags & Pick<ExecRequest, "container" | "stdin" | "tty">;
}

/**
 * Runs the command in the pods of an application or workload. Resolves with its exit code if it ran in a single pod with
 * this process's streams; a group throws `ExitCode` instead.
 */
export async function execInPods(session: ObjectSession, target: ExecTarget, actions: CliActions): Promise<number> {
  const { word, command, flags } = target;
  const { pods, isOfBoards } = await findPods(session, target);
  const byBoard = Map.groupBy(pods.filter(isPodActive), ({ spec }) => spec.nodeName ?? "");
  const exec = (pod: Pod | undefined, more: Pick<ExecRequest, "output"> = {}) => {
    if (pod === undefined)
      throw new UsageError(
        `${word} has no running pod${hasBoardChoice(flags) ? " there" : ""}: see \`bramble get pods -o wide\``,
      );
    const { namespace = "", name } = pod.metadata;
    return actions.exec(flags, { ...flags, namespace, pod: name, command, ...more }).catch(explainStoppedContainer);
  };
  if (!hasBoardChoice(flags)) {
    const pod = chooseBestPod(pods);
    if (pod !== undefined && isOfBoards && byBoard.size > 1)
      session.io.err(
        `Running on ${pod.spec.nodeName} only, of ${byBoard.size} boards: choose with --board, --boards or --all-boards\n`,
      );
    return exec(pod);
  }
  const boards = await chooseBoardsWithPods(session, target, [...byBoard.keys()].filter(Boolean));
  const podOn = (board = "") => chooseBestPod(byBoard.get(board) ?? []);
  if (flags.stdin || flags.tty) {
    if (boards.length === 1) return exec(podOn(boards[0]));
    throw new UsageError(`-i and -t need a single board, but ${boards.length} are chosen: name one with --board`);
  }
  // A signal of its own, because more boards may run at once than one signal should have listeners.
  const run: RunOnBoard = async (board, output, interruption) =>
    untilAborted(exec(podOn(board), { output }), AbortSignal.any([interruption]));
  await runOnBoards(boards, run, flags, session.io);
  return 0;
}

/** `isOfBoards`: the pods may differ by board, unlike the replicas of a Deployment, of which kubectl also takes any. */
async function findPods(session: ObjectSession, { word, flags }: ExecTarget) {
  const list = async (from: ObjectSession, name: string) =>
    (await findTargetPods(from, [name], {})).map((pod) => podResource.schema.parse(pod));
  let application = await findApplicationWord(session, word, flags);
  if (application === undefined) {
    try {
      const pods = await list(session, word);
      return { pods, isOfBoards: pods.some((pod) => podOwner(pod)?.resource === "daemonsets") };
    } catch (error) {
      if (podNameOf(word) !== word || !isMissing(error, podResource, word)) throw error;
      application = await findNamedApplication(session, word, flags, error, { mayChange: true });
    }
  }
  const { workload } = await chooseService(application, flags);
  return { pods: await list(application.session, formatWorkload(workload)), isOfBoards: true };
}

/** A named board counts also without a pod, and then fails. A selector and `--all-boards` mean those that have one. */
async function chooseBoardsWithPods(session: ObjectSession, { word, flags }: ExecTarget, withPods: readonly string[]) {
  const chosen = (await chooseBoards(new ApiClient(session.api), flags, withPods)).map(({ name }) => name);
  const boards = chosen.filter((board) => withPods.includes(board) || flags.board?.includes(board));
  const others = chosen.filter((board) => !boards.includes(board));
  if (boards.length === 0)
    throw new UsageError(`${word} has no pod on the chosen boards: see \`bramble get pods -o wide\``);
  if (others.length > 0) session.io.err(`Left out, because ${word} has no pod there: ${formatBoardNames(others)}\n`);
  return boards;
}
