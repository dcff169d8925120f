/** Renews a board's certificate for the same key. The current certificate is the credential. */

import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { fleetDate } from "#lib/dates.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { type RenewAnswer, type RenewRequest, renewRequestSchema } from "#protocol/operations-exchange.ts";
import { objectKey } from "../storage/object-key.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256, recordOf } from "./board-record.ts";
import { signOrRefuse } from "./certificate-authority.ts";
import type { CertifiedBoard } from "./certified-board.ts";
import type { JoinServiceOptions } from "./join-service.ts";
import { removedBoardKey, removedReason } from "./removed-boards.ts";

type RenewOptions = Pick<JoinServiceOptions, "store" | "openAuthority" | "fleet" | "clock" | "log">;

const forbiddenTo = { group: "", plural: "boards" };

/**
 * An expired certificate, or one of a former CA, may be used for renewal only, and only while the fleet has the board's
 * Node with the same key. A voter stays a voter unless it was removed. Throws `ApiError`.
 */
export async function renewCert(options: RenewOptions, board: CertifiedBoard, body: unknown): Promise<RenewAnswer> {
  const { store, fleet, clock, log } = options;
  const { node, voterId, certificate } = board;
  const request = parseRequest(body);
  await store.readBarrier();
  await requireKnownBoard(
    options,
    board,
    board.isKnownByKey ?? fleetDate(Date.parse(certificate.validTo)) < clock.now(),
  );
  const isStillVoter = store.members.some(({ id }) => id === voterId);
  const authority = await options.openAuthority();
  const certificatePem = await signOrRefuse(() =>
    authority.signBoard({
      csrPem: request.csrPem,
      fleet,
      node,
      address: request.address,
      ...(isStillVoter && voterId !== undefined && { voter: voterId }),
    }),
  );
  if (recordOf(certificatePem).publicKeySha256 !== publicKeySha256(certificate)) {
    throw ApiError.badRequest("the request's key differs from the key of the board's certificate");
  }
  log.info("a board renewed its certificate", { node, voter: isStillVoter ? voterId : undefined });
  return { certificatePem };
}

function parseRequest(body: unknown): RenewRequest {
  const parsed = parseBody(renewRequestSchema, body);
  if (parsed.ok) return parsed.value;
  throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
}

async function requireKnownBoard(
  { store: { reader } }: RenewOptions,
  { node, certificate, isKnownByKey }: CertifiedBoard,
  hasEnded: boolean,
): Promise<void> {
  const [removed, record, registered] = await Promise.all([
    reader.get(removedBoardKey(publicKeySha256(certificate))),
    reader.get(boardRecordKey(node)),
    reader.get(objectKey(nodeResource, { name: node })),
  ]);
  if (removed !== undefined) throw ApiError.forbidden(forbiddenTo, node, removedReason);
  if (record !== undefined && parseBoardRecord(record.value).publicKeySha256 !== publicKeySha256(certificate)) {
    throw ApiError.forbidden(forbiddenTo, node, "another board now has this name: join under a different name");
  }
  if (!hasEnded || registered !== undefined) return;
  const state = isKnownByKey ? "is from before a rekey" : "has expired";
  throw ApiError.forbidden(
    forbiddenTo,
    node,
    `the board's certificate ${state} and its Node was deleted: stop bramble, run \`${resetKeepingData}\`, then join with a new token`,
  );
}
