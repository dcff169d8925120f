/** Answers a board that asks with a token for approval. A board that only goes on waiting causes no write. */
import { epochMs } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isListFull } from "#protocol/board-requests.ts";
import { type PendingAnswer, toBoardId } from "#protocol/join-exchange.ts";
import type { BoardRequest } from "#protocol/waiting-boards.ts";
import { signOrRefuse } from "../certificate-authority.ts";
import type { AdmittedBoard, Asker } from "../join-service.ts";
import { invitationKey } from "../voter-invitation.ts";
import { planAdmission, removeOldPods } from "./admit-board.ts";
import type { ApprovalOptions } from "./approval-options.ts";
import { findAdmitted, findObstacle, readBoardPlace } from "./board-place.ts";
import { changeToken, readToken, readTokens, saveRequests } from "./stored-tokens.ts";

type Words = Pick<BoardRequest, "serial" | "model" | "address" | "name">;

/** The token's secret must have been checked. Throws `ApiError`. */
export async function answerAsker(options: ApprovalOptions, asker: Asker): Promise<AdmittedBoard | PendingAnswer> {
  const key = await signOrRefuse(() => options.hashCsrKey(asker.csrPem));
  const id = toBoardId(key);
  const admitted = await findAdmitted(options.store, id);
  if (admitted !== undefined)
    return admitted.key === key ? welcome(options, asker, admitted.node) : { pending: "needsNewKey" };

  const words = { ...asker.words, serial: toOneLine(asker.words.serial), model: toOneLine(asker.words.model) };
  const nowMs = epochMs(options.clock.now());
  let { requests } = await readToken(options, asker.tokenId);
  if (planRequests(requests, key, words, nowMs) !== undefined) {
    await changeToken(options, asker.tokenId, (token) => {
      const next = planRequests(token.requests, key, words, nowMs);
      requests = next ?? token.requests;
      return next && saveRequests(token, next);
    });
  }
  const own = requests.find((request) => toBoardId(request.key) === id);
  if (own === undefined) return { pending: "full" };
  if (own.key !== key) return { pending: "needsNewKey" };
  if (own.decision === undefined) return { pending: "waiting" };
  return own.decision === "denied" ? { pending: "denied" } : admit(options, asker, key);
}

/** The list with this board's words in it; undefined if it stays as it is. */
function planRequests(requests: readonly BoardRequest[], key: string, words: Words, nowMs: number) {
  const known = requests.find((request) => toBoardId(request.key) === toBoardId(key));
  if (known === undefined)
    return isListFull(requests) ? undefined : [...requests, { key, ...words, sinceMs: nowMs, updatedMs: nowMs }];
  // Only the address may change: an administrator who has read the list approves what it showed.
  const isDue = Math.abs(nowMs - known.updatedMs) >= lifetimes.waitingList.updateMs;
  if (known.key !== key || known.decision !== undefined || known.address === words.address || !isDue) return undefined;
  return requests.map((each) => (each === known ? { ...known, address: words.address, updatedMs: nowMs } : each));
}

async function admit(options: ApprovalOptions, asker: Asker, key: string): Promise<AdmittedBoard | PendingAnswer> {
  const { store, log } = options;
  let isBlocked = false;
  await changeToken(options, asker.tokenId, async (token) => {
    const { decision } = token.requests.find((request) => request.key === key) ?? {};
    if (decision === undefined || decision === "denied") return undefined;
    const place = await readBoardPlace(store, decision.node);
    isBlocked = findObstacle(decision, place) !== undefined;
    if (isBlocked) return undefined;
    if (decision.replaces) {
      // A successor for which no certificate can be made must not end the old board.
      await asker.sign(decision.node);
      await removeOldPods(options, decision.node);
      log.info("a board is being replaced", { node: decision.node, successor: toBoardId(key) });
    }
    const others = (await readTokens(options)).filter(({ id }) => id !== token.id);
    return planAdmission(options, [token, ...others], key, decision, place);
  });
  const admitted = await findAdmitted(store, toBoardId(key));
  if (admitted?.key === key) return welcome(options, asker, admitted.node);
  return { pending: isBlocked ? "blocked" : "waiting" };
}

/** Also runs for a board that has lost the first answer. */
async function welcome({ store, tellInvited }: ApprovalOptions, asker: Asker, node: string): Promise<AdmittedBoard> {
  if ((await store.reader.get(invitationKey(node))) !== undefined) await tellInvited(node, true);
  return asker.sign(node);
}
