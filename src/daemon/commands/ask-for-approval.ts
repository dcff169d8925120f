/** One request of a board whose token only lets it ask. The board keeps its key, and so its ID, for as long as it waits. */
import { ApiError } from "#api/api-error.ts";
import type { JoinOptions } from "#cli/cli-actions.ts";
import { ApprovalPending, UsageError } from "#lib/errors.ts";
import { formatTokenCredential } from "#lib/join-token.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { readBoardFacts } from "#platform/host/measurements/board-facts.ts";
import {
  readWaitingKey,
  readWaitingRecord,
  removeWaitingFiles,
  writeWaitingKey,
  writeWaitingRecord,
} from "#platform/host/waiting-record.ts";
import { createCsrForKey, createKeyAndCsr } from "#platform/pki/board-key.ts";
import { hashCsrKey } from "#platform/pki/fleet-authority.ts";
import {
  askerLengthMax,
  type JoinRequest,
  type PendingAnswer,
  toBoardId,
  type WaitingRecord,
} from "#protocol/join-exchange.ts";

const retryAdvice = "then start this board or `bramble join` again";

/**
 * Resolves with the fleet's answer once the board is approved. Until then it throws `ApprovalPending`, also while the
 * fleet cannot be reached. Throws another `UsageError` if the board is denied, or its token has ended.
 */
export async function askForApproval<Joined extends object>(
  { dataDir, token, labels = {} }: JoinOptions,
  { node, address }: { readonly node: string; readonly address: string },
  send: (request: JoinRequest, keyPem: string) => Promise<Joined | PendingAnswer>,
): Promise<Joined> {
  const { systemUuid, model = "" } = await readBoardFacts("/");
  const asker = { serial: systemUuid.slice(0, askerLengthMax), model: model.slice(0, askerLengthMax) };
  let saved = await readWaitingRecord(dataDir);
  // A card that was copied while it waited must not give one key to several boards.
  const keptKey = saved?.serial === asker.serial ? await readWaitingKey(dataDir) : undefined;
  const keptCsr = keptKey && (await createCsrForKey(node, keptKey).catch(() => undefined));
  const { keyPem, csrPem } = keptKey && keptCsr ? { keyPem: keptKey, csrPem: keptCsr } : await createKeyAndCsr(node);
  const id = toBoardId(await hashCsrKey(csrPem));
  const who = `This board (ID ${id}, serial number ${toOneLine(asker.serial) || "unknown"})`;

  /** Writes only a change, because a board may wait for months. */
  const note = async (state: string, isListed = false) => {
    const record: WaitingRecord = { id, serial: asker.serial, token: token.id, isListed, message: `${who} ${state}` };
    if (!sameJson(record, saved)) await writeWaitingRecord(dataDir, record);
    saved = record;
    return record.message;
  };
  if (keyPem !== keptKey) await writeWaitingKey(dataDir, keyPem);
  if (saved?.id !== id) await note("asks for approval");

  const request: JoinRequest = { token: formatTokenCredential(token), node, csrPem, address, role: "board", asker };
  const answer = await send(request, keyPem).catch(async (error: unknown) => {
    if (!(error instanceof UsageError)) throw error;
    const { cause } = error;
    const code = cause instanceof ApiError ? cause.code : undefined;
    if (code === 401) {
      const state = `waits no longer, because its token was deleted or has expired: give it a new one from \`bramble token create --approval\`, ${retryAdvice}`;
      throw new UsageError(await note(state), { cause });
    }
    throw new ApprovalPending(await note(`cannot ask for approval, and keeps trying: ${error.message}`));
  });
  if (!isPending(answer)) return answer;
  if (answer.pending === "denied") {
    const state = `was denied: if that was a mistake, run \`bramble boards approve ${id}\`, ${retryAdvice}`;
    throw new UsageError(await note(state), { cause: ApiError.unauthorized("the board was denied") });
  }
  if (answer.pending === "needsNewKey") {
    await removeWaitingFiles(dataDir);
    throw new ApprovalPending(`${who} has a key that the fleet no longer takes, and asks again with a new one`);
  }
  const ignored = Object.keys(labels).length > 0 ? ", and gets its labels only from that, not from this board" : "";
  const states = {
    waiting: `waits for approval${ignored}. An administrator lets it in with: bramble boards approve ${id}`,
    blocked: "is approved, but cannot join yet: `bramble boards waiting` says why",
    full: "is not on the waiting list, which is full, and keeps trying: see `bramble boards waiting`",
  };
  throw new ApprovalPending(await note(states[answer.pending], answer.pending !== "full"));
}

function isPending(answer: object): answer is PendingAnswer {
  return "pending" in answer;
}
