/** `bramble token`: the tokens with which boards join, stored as Secrets in the fleet. */

import { tokenNamespace, tokenSecret } from "#api/board-token.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { serverNamesAnnotation } from "#api/mesh-annotations.ts";
import { collectionPath } from "#api/resource-path.ts";
import { voterLabel } from "#api/rules/voter-roles.ts";
import { ApiClient } from "#client/api-client.ts";
import { createSender, successBody } from "#client/reply.ts";
import { hostOf, parseEndpoint, portOf } from "#lib/endpoint.ts";
import { UsageError } from "#lib/errors.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { formatJoinToken, newTokenCredential } from "#lib/join-token.ts";
import { fetchTokens, removeToken } from "#protocol/access/join-tokens.ts";
import { listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

export interface CreateTokenOptions {
  /** Undefined for a token that lasts until it is deleted. */
  readonly ttlMs: number | undefined;
  readonly voter: boolean;
  readonly approval?: boolean;
  readonly description: string;
}

const secrets = { group: "", version: "v1", plural: "secrets" };

export async function postToWaitingList({ api }: FleetConnection, path: string, body: object): Promise<unknown> {
  return successBody(await api.request({ method: "POST", path, body }));
}

/** Stores a new token in the fleet, and returns its text. */
export async function issueToken(
  fleet: FleetConnection,
  { ttlMs, voter, approval = false, description }: CreateTokenOptions,
  io: CliContext,
): Promise<{ readonly token: string; readonly expiresMs: number | undefined }> {
  const credential = newTokenCredential(io.random);
  const expiresMs = ttlMs === undefined ? undefined : io.nowMs() + ttlMs;
  const body = tokenSecret(credential, { expiresMs, voter, approval, description });
  successBody(await fleet.api.request({ method: "POST", path: collectionPath(secrets, tokenNamespace), body }));
  return { token: formatJoinToken({ caSha256: fleet.caSha256, ...credential }), expiresMs };
}

/** Prints the token on the first line, for scripts, followed by instructions. */
export async function createToken(fleet: FleetConnection, options: CreateTokenOptions, io: CliContext): Promise<void> {
  const { token, expiresMs } = await issueToken(fleet, options, io);
  const { server } = fleet;
  const { voter, approval } = options;
  // Voters must reach each other directly.
  const outside = voter ? undefined : await findOutsideServer(fleet);
  const elsewhere = outside === undefined ? "" : `From another network, use ${outside} in the place of ${server}.\n`;
  const until = `until ${expiresMs === undefined ? "you delete it" : formatUtcTime(expiresMs)}`;
  const rights = approval
    ? `Anyone with this token can ask to join ${until}. \`bramble boards waiting\` shows the boards that ask.`
    : `Anyone with this token can join${voter ? ", also as a voter," : ""} ${until}.`;
  io.out(`${token}

On the board that is to join, as root:

    bramble join ${server} --token ${token}${voter ? " --voter" : ""}

${elsewhere}${rights}
`);
}

/** Returns a voter's `serverName` with its port, unless `fleet` uses a name already. It is only advice, so errors are ignored. */
async function findOutsideServer({ api, server }: FleetConnection): Promise<string | undefined> {
  if (parseAddress(hostOf(server)) === undefined) return undefined;
  const voters = await new ApiClient(api).list(nodeResource, { labelSelector: voterLabel }).catch(() => undefined);
  const names = (voters?.items ?? []).flatMap(
    ({ metadata }) => metadata.annotations?.[serverNamesAnnotation]?.split(",") ?? [],
  );
  const servers = [...names, ...names.map((name) => `${name}:${portOf(server)}`)];
  return servers.find((each) => parseEndpoint(each) !== undefined && !hostOf(each).endsWith(".local"));
}

export async function listTokens({ api }: FleetConnection, io: CliContext): Promise<void> {
  const tokens = await fetchTokens(createSender(api));
  const rows = tokens.map(({ id, expiration, voter, approval, description }) => [
    id,
    formatExpiry(expiration, io.nowMs()),
    approval ? "approval" : voter ? "boards and voters" : "boards",
    description,
  ]);
  await io.show({
    text: textTable([["ID", "EXPIRES", "FOR", "DESCRIPTION"], ...rows]),
    ifEmpty: "There are no tokens. Create one with: bramble token create\n",
    items: listFacts(
      tokens,
      "id",
      {
        expires: ({ expiration }) => expiration,
        isForVoters: ({ voter }) => voter,
        needsApproval: ({ approval }) => approval === true,
      },
      "description",
    ),
  });
}

/** Deletes a join token. `reference` is its id, or the whole token. */
export async function deleteToken({ api }: FleetConnection, reference: string, io: CliContext): Promise<void> {
  const id = /^(?:BR1[0-9a-f]{64}::)?([a-z0-9]{6})(?:\.[a-z0-9]{16})?$/.exec(reference)?.[1];
  if (id === undefined) throw new UsageError("give the 6 letters of a token's ID, as `bramble token list` shows them");
  await removeToken(createSender(api), id);
  io.out(`token ${id} deleted\n`);
}

function formatExpiry(expiration: string | undefined, nowMs: number): string {
  if (expiration === undefined) return "never";
  const expiresMs = Date.parse(expiration);
  return expiresMs <= nowMs ? "expired" : formatUtcTime(expiresMs);
}

export function formatUtcTime(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
