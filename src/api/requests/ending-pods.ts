/** Follows the pods that a command or page has ended. It waits for no board that is away, but names each. */

import { formatBoardNames } from "#lib/board-names.ts";
import { apiPath } from "../api-path.ts";
import type { Node } from "../kinds/node.ts";
import type { Pod } from "../kinds/pod.ts";
import { isPodFinished } from "../kinds/pod-state.ts";
import {
  describeUnheardBoards,
  isOnOfflineBoard,
  listBoardsOfPods,
  listUnheardBoards,
} from "../rules/unheard-boards.ts";
import { httpStatus, ignoreStatus } from "../send-request.ts";
import type { RequestSession } from "../typed-requests.ts";
import { warn } from "../typed-requests.ts";
import { findObject, listObjects } from "./plain-objects.ts";

export const checkBoardsEveryMs = 3_000;
const singleReadsMax = 8;
/** A pod may take its grace period to end, and a slow board this much more. Until then the wait needs no word. */
const usualDelayMs = 15_000;

/** Lists the boards of these pods that are away. For a user who may not read boards, only pods that were Ready tell. */
export async function findUnheardBoards(session: RequestSession, pods: readonly Pod[]): Promise<readonly string[]> {
  const nodes = await readNodes(session, listBoardsOfPods(pods)).catch(ignoreStatus(httpStatus.forbidden));
  if (nodes === undefined) return listBoardsOfPods(pods.filter(isOnOfflineBoard));
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  return listUnheardBoards(pods, (name) => byName.get(name));
}

/** Reads at least these Nodes, without their schema, which is too large for the dashboard. */
async function readNodes({ request }: RequestSession, names: readonly string[]): Promise<readonly Node[]> {
  const readOne = (name: string) => findObject(request, apiPath({ resource: "nodes", name }));
  const nodes: readonly unknown[] =
    names.length > singleReadsMax
      ? await listObjects(request, { resource: "nodes" })
      : await Promise.all(names.map(readOne));
  return (nodes as readonly (Node | undefined)[]).filter((node) => node !== undefined);
}

export class EndingPods {
  readonly #session: RequestSession;
  /** The pods at the last check. The fleet may since have given up those of a board that went away. */
  #checked: readonly Pod[];
  #checkedMs: number;
  readonly #begunMs: number;
  #away: readonly string[];
  readonly #named: Set<string>;
  #hasExplained = false;

  /** `away` is the result of `findUnheardBoards`, of which the caller has told the user. */
  constructor(session: RequestSession, pods: readonly Pod[], away: readonly string[]) {
    this.#session = session;
    this.#checked = pods;
    this.#begunMs = session.io.nowMs();
    this.#checkedMs = this.#begunMs;
    this.#away = away;
    this.#named = new Set(away);
  }

  /** Returns those of the `remaining` pods that are worth waiting for. Says so once one of them is late. */
  async listAwaited(remaining: readonly Pod[]): Promise<readonly Pod[]> {
    const isDue = this.#session.io.nowMs() - this.#checkedMs >= checkBoardsEveryMs;
    if (isDue) await this.#check(remaining);
    const awaited = remaining.filter((pod) => !isPodFinished(pod) && !this.#away.includes(pod.spec.nodeName ?? ""));
    const boards = listBoardsOfPods(awaited);
    const waitedMs = this.#session.io.nowMs() - this.#begunMs;
    const isLate = ({ spec }: Pod) => waitedMs >= (spec.terminationGracePeriodSeconds ?? 0) * 1000 + usualDelayMs;
    if (boards.length > 0 && awaited.some(isLate) && !this.#hasExplained) {
      const what = awaited.length === 1 ? `the pod ${awaited[0]?.metadata.name}` : `${awaited.length} pods`;
      this.#session.io.err(`Waiting for ${what} on ${formatBoardNames(boards)} to end\n`);
      this.#hasExplained = true;
    }
    return awaited;
  }

  /** Names the boards that have gone away since the last check. */
  finish(): Promise<void> {
    return this.#check([]);
  }

  async #check(remaining: readonly Pod[]): Promise<void> {
    this.#away = await findUnheardBoards(this.#session, [...this.#checked, ...remaining]);
    this.#checked = remaining;
    this.#checkedMs = this.#session.io.nowMs();
    const unnamed = this.#away.filter((board) => !this.#named.has(board));
    if (unnamed.length > 0) warn(this.#session.io, describeUnheardBoards(unnamed));
    for (const board of unnamed) this.#named.add(board);
  }
}
