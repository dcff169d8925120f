/** Implements the requests under `/bramble/v1/`, such as voter management; the HTTP handling is elsewhere. */

import { ApiError } from "#api/api-error.ts";
import { certificatesPath, revokeCertificatesPath } from "#protocol/certificates-exchange.ts";
import {
  encryptionKeysPath,
  encryptionPath,
  inviteVoterPath,
  leavePath,
  type RenewAnswer,
  rejoinPath,
  removeBoardPath,
  removeVoterPath,
  rotateKeyPath,
  type SignInReport,
  signInPath,
  signInRequestSchema,
  snapshotContentType,
  snapshotPath,
  standingPath,
  transferPath,
  votersPath,
} from "#protocol/operations-exchange.ts";
import { boardListPath, type ListedBoard } from "#protocol/telemetry/board-list.ts";
import { type Overview, overviewOfNamespace, overviewPath } from "#protocol/telemetry/overview.ts";
import type { ApiPlugin, OperationSources, ShareRequest, ShareRoute } from "../api-plugin.ts";
import { listCertificates, revokeCertificates } from "../authentication/certificate-records.ts";
import type { Peer } from "../authentication/client-certificates.ts";
import type { ProviderTokens } from "../authentication/oidc/provider-tokens.ts";
import { renewAdministrator } from "../authentication/renew-administrator.ts";
import { encryptionStatus } from "../encryption/encryption-status.ts";
import { type RotateKeyOptions, rotateKey } from "../encryption/rotate-key.ts";
import { findBoardByKey, verifyBoardCertificate } from "../joining/certified-board.ts";
import { type BoardCaller, type RejoinOptions, rejoin, reportMembership } from "../joining/rejoin-service.ts";
import { leaveFleet, type RemoveBoardOptions, removeBoard } from "../joining/remove-board.ts";
import { renewCert } from "../joining/renew-service.ts";
import { answerShare } from "./namespace-share.ts";
import {
  inviteVoter,
  listVoters,
  removeVoter,
  transferLeadership,
  type VoterOperationsOptions,
} from "./voter-operations.ts";
import { type WriteSnapshotOptions, writeSnapshot } from "./write-snapshot.ts";

export type OperationsOptions = RejoinOptions &
  RemoveBoardOptions &
  VoterOperationsOptions &
  WriteSnapshotOptions &
  RotateKeyOptions & {
    readonly providerTokens: Pick<ProviderTokens, "report">;
    readonly plugins: readonly ApiPlugin[];
    readonly pluginSources: OperationSources;
    /** Builds the fleet overview for a board, or for an administrator if `board` is undefined. Throws `ApiError`. */
    readonly overview: (board: string | undefined) => Promise<Overview>;
    /** Lists the boards for the same callers. */
    readonly listBoards: (board: string | undefined) => Promise<readonly ListedBoard[]>;
  };

export interface OperationsRequest {
  readonly method: string;
  readonly path: string;
  readonly body: unknown;
  readonly isAdministrator: boolean;
  /** Set if the client is a board. */
  readonly board?: BoardCaller;
  /** The certificate of the connection, in DER. */
  readonly certificate?: Uint8Array | undefined;
}

export type OperationsReply =
  | { readonly type: "json"; readonly body: unknown }
  | { readonly type: "bytes"; readonly contentType: string; readonly parts: readonly Uint8Array[] };

export interface Operations {
  /** Renews a board's certificate; `certificate` is the connection's current one, in DER. Throws `ApiError`. */
  renew(certificate: Uint8Array, body: () => Promise<unknown>): Promise<RenewAnswer>;
  /** The same for an administrator's certificate. */
  renewAdministrator(certificate: Uint8Array, peer: Peer): Promise<RenewAnswer>;
  /** Handles a request under `/bramble/v1/`. Throws `ApiError`. */
  answer(request: OperationsRequest): Promise<OperationsReply>;
  /** Handles an authorized request for one namespace's part of fleet-wide data. Throws `ApiError`. */
  share(request: ShareRequest): Promise<unknown>;
}

export function createOperations(options: OperationsOptions): Operations {
  const json = (body: unknown): OperationsReply => ({ type: "json", body });
  const administrators: Record<string, (body: unknown, certificate?: Uint8Array) => Promise<OperationsReply>> = {
    [`GET ${votersPath}`]: async () => json(await listVoters(options)),
    [`POST ${inviteVoterPath}`]: async (body) => json(await inviteVoter(options, body)),
    [`POST ${removeVoterPath}`]: async (body) => json(await removeVoter(options, body)),
    [`POST ${removeBoardPath}`]: async (body) => json(await removeBoard(options, body)),
    [`POST ${transferPath}`]: async (body) => json(await transferLeadership(options, body)),
    [`POST ${rotateKeyPath}`]: async () => json(await rotateKey(options)),
    [`GET ${encryptionPath}`]: async () => json(await encryptionStatus(options.store)),
    [`GET ${encryptionKeysPath}`]: async () => json({ keys: options.keyring.text }),
    [`GET ${certificatesPath}`]: async (_, certificate) => json(await listCertificates(options, certificate)),
    [`POST ${revokeCertificatesPath}`]: async (body) => json(await revokeCertificates(options, body)),
    [`POST ${signInPath}`]: async (body) => json(await reportSignIn(options.providerTokens, body)),
    [`GET ${snapshotPath}`]: async () => ({
      type: "bytes",
      contentType: snapshotContentType,
      parts: await writeSnapshot(options),
    }),
  };
  for (const [path, operation] of options.plugins.flatMap(({ operations = {} }) => Object.entries(operations)))
    administrators[`POST ${path}`] = async (body) => json(await operation(options.pluginSources, body));
  const boards: Readonly<Record<string, (board: BoardCaller, body: unknown) => Promise<unknown>>> = {
    [`POST ${rejoinPath}`]: (board, body) => rejoin(options, board, body),
    [`POST ${standingPath}`]: (board, body) => reportMembership(options, board, body),
    [`POST ${leavePath}`]: (board) => leaveFleet(options, board),
  };
  const shareRoutes: readonly ShareRoute[] = [
    {
      method: "GET",
      path: overviewPath,
      answer: async (_, { namespace }) => overviewOfNamespace(await options.overview(undefined), namespace),
    },
    ...options.plugins.flatMap(({ shareRoutes = [] }) => shareRoutes),
  ];
  return {
    share: async (request) => answerShare(shareRoutes, options.pluginSources, request),
    async renew(certificate, body) {
      const board =
        verifyBoardCertificate(certificate, options.caPem) ?? (await findBoardByKey(certificate, options.store));
      if (board === undefined) throw ApiError.unauthorized("only a board of the fleet may renew its certificate");
      return renewCert(options, board, await body());
    },
    renewAdministrator: (certificate, peer) => renewAdministrator(options, certificate, peer),
    async answer({ method, path, body, isAdministrator, board, certificate }) {
      const asked = `${method} ${path}`;
      if (asked === `GET ${overviewPath}`)
        return json(await options.overview(isAdministrator ? undefined : board?.node));
      if (asked === `GET ${boardListPath}`)
        return json({ boards: await options.listBoards(isAdministrator ? undefined : board?.node) });
      const boardAction = Object.hasOwn(boards, asked) ? boards[asked] : undefined;
      if (boardAction !== undefined) {
        if (board === undefined) throw forbiddenError(path, "only a board may ask about itself");
        return json(await boardAction(board, body));
      }
      const action = Object.hasOwn(administrators, asked) ? administrators[asked] : undefined;
      if (action === undefined) throw ApiError.noSuchPath();
      if (!isAdministrator) throw forbiddenError(path, "only the administrator may ask for this");
      return action(body, certificate);
    },
  };
}

/** Reports the state of the OIDC providers, and checks the body's token if there is one. Throws `ApiError` (400). */
async function reportSignIn(tokens: Pick<ProviderTokens, "report">, body: unknown): Promise<SignInReport> {
  const asked = signInRequestSchema.safeParse(body);
  if (!asked.success) throw ApiError.badRequest("the token in the request must be a string, or be left out");
  return tokens.report(asked.data.token);
}

function forbiddenError(path: string, why: string): ApiError {
  return ApiError.forbidden({ group: "", plural: path }, "", why);
}
