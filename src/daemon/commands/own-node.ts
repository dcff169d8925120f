/** Reads this board's Node with the board's own certificate, which works without an administrator. */

import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import type { LinkWay } from "#api/link-way.ts";
import type { OwnNode } from "#cli/cli-actions.ts";
import { successBody } from "#client/reply.ts";
import { askInTurn } from "#lib/ask-in-turn.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { listApiWays } from "#platform/host/api-ways.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import { type BoardPki, FleetDirectory } from "#platform/host/fleet-directory.ts";
import { readHealthRecord } from "#platform/host/health-record.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { listNamedEndpoints } from "#platform/host/voter-names.ts";
import { readWaitingRecord } from "#platform/host/waiting-record.ts";
import { standingPath, standingSchema } from "#protocol/operations-exchange.ts";
import { type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { isFinalRefusal } from "../board/ask-voters.ts";
import { findApiServersOnLan } from "../board/lan-discovery.ts";

/** At a site that is cut off, each voter would otherwise take its whole time-out, one after the other. */
const askNextAfterMs = 2_000;

const nodeSchema = z.object({
  status: z
    .object({
      conditions: z
        .array(z.object({ type: z.string(), status: z.string(), message: z.string().optional() }))
        .default([]),
    })
    .default({ conditions: [] }),
});

/** The health table of the local bramble process; undefined if none runs, or if the board has no fleet. */
export async function readOwnHealth(dataDir: string): Promise<readonly HealthRow[] | undefined> {
  const identity = await new FleetDirectory(dataDir).readIdentity().catch(() => undefined);
  return identity && readHealthRecord(directoryRoot("/"), identity.node);
}

/** Asks each voter in turn for this board's Node. Throws `UsageError` if there is no fleet, or no voter answers. */
export async function readOwnNode(dataDir: string, { withOverview = false } = {}): Promise<OwnNode> {
  const directory = new FleetDirectory(dataDir);
  const waiting = (await directory.findIdentity()) ? undefined : await readWaitingRecord(dataDir);
  if (waiting !== undefined) throw new UsageError(waiting.message);
  const identity = await directory.readIdentity();
  const { fleet, node, address, voterId, voters, ports, sharedBroker } = identity;
  const pki = await directory.readPki();
  if (identity.voterOnly) return readOwnVoter(identity, pki, withOverview);
  const own = voterId === undefined ? [] : [`${address}:${ports.mqtt}`];
  const names = await directory.readVoterNames();
  const servers = async function* (): AsyncIterable<LinkWay> {
    yield* listApiWays([...own, ...voters, ...listNamedEndpoints(names, ports.mqtt)], names, ports.api);
    // All voters may have new addresses by now, so search the LAN too.
    if (voterId !== undefined || sharedBroker !== undefined) return;
    for (const server of await findApiServersOnLan(address, { fleet, caPem: pki.caPem }, ports.api))
      yield { kind: "apiPort", server };
  };
  let refusal: unknown;
  let hasProxyFailed = false;
  const askVoter = async ({ server, kind }: LinkWay, signal: AbortSignal): Promise<OwnNode | undefined> => {
    const transport = new HttpsTransport({ server, isProxied: kind === "proxy", ...pki });
    try {
      const reply = await transport.request({ method: "GET", path: `/api/v1/nodes/${node}` }, signal);
      const own = { fleet, node, voter: voterId !== undefined, server };
      if (reply.status === 404) return { ...own, ready: false, reason: "it has not registered with the fleet yet" };
      if (reply.status >= 400) throw ApiError.fromReply(reply.status, reply.body);
      const ready = nodeSchema.parse(reply.body).status.conditions.find(({ type }) => type === "Ready");
      const overview = withOverview ? await readOverview(transport) : undefined;
      return { ...own, ready: ready?.status === "True", reason: ready?.message ?? "", overview };
    } catch (error) {
      // Try no other voter if the board was removed from the fleet: all of them would refuse it.
      if (isFinalRefusal(error)) throw new UsageError(messageOf(error), { cause: error });
      // Prefers an API error, which may name the missing voters, and then that of a proxy.
      if (!(refusal instanceof ApiError) && (error instanceof ApiError || kind === "proxy" || !hasProxyFailed))
        refusal = error;
      hasProxyFailed ||= kind === "proxy";
      return undefined;
    } finally {
      transport.close();
    }
  };
  const answer = await askInTurn(servers(), askVoter, { clock: systemClock, askNextAfterMs });
  if (answer !== undefined) return answer;
  const problem =
    refusal instanceof ApiError
      ? `the fleet ${fleet} cannot answer: ${refusal.message}`
      : `no voter of the fleet ${fleet} answers (${messageOf(refusal)}): check that bramble runs here and that the network is up`;
  throw new UsageError(`${problem}; \`bramble local pods\` lists the pods of this board`, { cause: refusal });
}

/** Returns the status of a voter-only machine, which has no Node. It is Ready if the leader confirms its membership. */
async function readOwnVoter(identity: BoardIdentity, pki: BoardPki, withOverview: boolean): Promise<OwnNode> {
  const { fleet, node, voterId, ports } = identity;
  const server = `127.0.0.1:${ports.api}`;
  const own = { fleet, node, voter: voterId !== undefined, voterOnly: true, server };
  const removed = { ...own, ready: false, reason: "it was removed from the voters" };
  if (voterId === undefined) return removed;
  const transport = new HttpsTransport({ server, ...pki });
  try {
    const reply = await transport.request({ method: "POST", path: standingPath, body: { voterId } });
    if (!standingSchema.parse(successBody(reply)).isMember) return removed;
    return { ...own, ready: true, reason: "", overview: withOverview ? await readOverview(transport) : undefined };
  } catch (error) {
    return { ...own, ready: false, reason: messageOf(error) };
  } finally {
    transport.close();
  }
}

async function readOverview(transport: HttpsTransport): Promise<Overview | undefined> {
  const answer = await transport.request({ method: "GET", path: overviewPath }).catch(() => undefined);
  return overviewSchema.safeParse(answer?.body).data;
}
