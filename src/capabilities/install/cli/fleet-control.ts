/** The requests of `boards add` to the fleet: through a voter's shell, or through the API if no voter was named. */

import { join as joinWords } from "shlex";
import { z } from "zod";
import { tokenNamespace, tokenSecret } from "#api/board-token.ts";
import { isNodeReady, nodeSchema } from "#api/kinds/node.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { upgradeName } from "#capabilities/upgrades/contract/orders.ts";
import { releaseTrustResource, trustedKeysOf } from "#capabilities/upgrades/contract/release-trust.ts";
import type { CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { createToken, deleteToken } from "#cli/token-commands.ts";
import { addVoter, fetchVoters } from "#cli/voter-commands.ts";
import { successBody } from "#client/reply.ts";
import { hostOf } from "#lib/endpoint.ts";
import { UsageError } from "#lib/errors.ts";
import { newTokenCredential, parseJoinToken } from "#lib/join-token.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { fleetVotersSchema } from "#protocol/operations-exchange.ts";
import type { BoardLink } from "./board-link.ts";
import type { FleetMembers } from "./plan.ts";
import { approveBoard } from "./waiting-boards.ts";

interface TokenKind {
  readonly approval: boolean;
}

/** Fleet operations. Each returns the text that the corresponding `bramble` command prints. */
export interface FleetControl {
  getNodes(): Promise<string>;
  listVoters(): Promise<string>;
  addVoter(node: string): Promise<string>;
  createToken(kind: TokenKind): Promise<string>;
  /** Approves a waiting board in the place of `old`, and does not wait for it. */
  approveSuccessor(id: string, old: string): Promise<string>;
  deleteToken(id: string): Promise<string>;
}

/** The lifetime of a join token. Tokens are deleted after use, so this matters only if the command is killed. */
const tokenMinutes = 30;
const description = "bramble boards add";

/** Controls the fleet by running `bramble` on a voter over SSH. This also works behind a jump host. */
export function controlByShell(voter: BoardLink): FleetControl {
  const bramble = (...args: string[]) => voter.run(`bramble ${joinWords(args)}`);
  return {
    getNodes: () => bramble("get", "nodes", "--output", "json"),
    listVoters: () => bramble("voters", "list", "--output", "json"),
    addVoter: (node) => bramble("voters", "add", node),
    createToken: ({ approval }) =>
      bramble(
        "token",
        "create",
        "--ttl",
        `${tokenMinutes}m`,
        "--description",
        description,
        ...(approval ? ["--approval"] : []),
      ),
    approveSuccessor: (id, old) => bramble("boards", "approve", id, "--replaces", old, "--no-wait"),
    deleteToken: (id) => bramble("token", "delete", id),
  };
}

export function controlByApi(fleet: FleetConnection, io: CliContext): FleetControl {
  const captureOutput = async (command: (quiet: CliContext) => Promise<void>) => {
    const parts: string[] = [];
    await command({ ...io, out: (text) => parts.push(text), err: () => {} });
    return parts.join("");
  };
  const token = { ttlMs: tokenMinutes * 60_000, voter: false, description };
  return {
    getNodes: async () =>
      JSON.stringify(successBody(await fleet.api.request({ method: "GET", path: "/api/v1/nodes" }))),
    listVoters: async () => JSON.stringify(await fetchVoters(fleet.api)),
    addVoter: (node) => captureOutput(async (quiet) => quiet.out((await addVoter(fleet, node, quiet)).text)),
    createToken: (kind) => captureOutput((quiet) => createToken(fleet, { ...token, ...kind }, quiet)),
    approveSuccessor: (id, replaces) =>
      captureOutput((quiet) => approveBoard(fleet, id, { replaces, wait: false }, quiet)),
    deleteToken: (id) => captureOutput((quiet) => deleteToken(fleet, id, quiet)),
  };
}

const allowedSchema = z.object({ status: z.object({ allowed: z.literal(true) }) });

/** Asks the fleet whether the kubeconfig's user may create join tokens. This changes nothing in the fleet. */
export async function mayCreateTokens({ api }: FleetConnection): Promise<boolean> {
  const body = {
    apiVersion: "authorization.k8s.io/v1",
    kind: "SelfSubjectAccessReview",
    spec: { resourceAttributes: { verb: "create", resource: "secrets", namespace: tokenNamespace } },
  };
  const path = `/apis/${body.apiVersion}/selfsubjectaccessreviews`;
  return allowedSchema.safeParse(successBody(await api.request({ method: "POST", path, body }))).success;
}

/** Creates a token in a dry run, which a demo refuses. Throws `ApiError`. */
export async function tryToken({ api }: FleetConnection, io: CliContext): Promise<void> {
  const body = tokenSecret(newTokenCredential(io.random), { expiresMs: io.nowMs(), voter: false, description });
  const path = `/api/v1/namespaces/${tokenNamespace}/secrets`;
  successBody(await api.request({ method: "POST", path, query: { dryRun: "All" }, body }));
}

const nodeListSchema = z.object({ items: z.array(nodeSchema) });
const unreadableAnswer = "the fleet's answer cannot be read: use the bramble of the fleet's own release";

interface ReadVoters extends Omit<FleetMembers, "boards"> {
  /** The leader's API address, at which boards join. */
  readonly server: string;
  /** The address of each voter, by its name. */
  readonly voterHosts: ReadonlyMap<string, string>;
}

/** Reads the fleet's voters. Throws `UsageError` if the answer is unreadable or there is no leader. */
export async function readVoters(control: FleetControl): Promise<ReadVoters> {
  const listed = jsonAs(fleetVotersSchema, await control.listVoters());
  if (listed === undefined) throw new UsageError(unreadableAnswer);
  const { leaderApi, voters, invited } = listed;
  if (leaderApi === undefined) throw new UsageError("the fleet has no leader: switch its voters on");
  const withRole = (role: string) => voters.filter((voter) => voter.role === role).map(({ node }) => node);
  return {
    server: leaderApi,
    voterHosts: new Map(voters.map(({ node, address }) => [node, hostOf(address)])),
    voters: withRole("voter"),
    invited: [...withRole("learner"), ...invited],
  };
}

/** Reads the fleet's voters and boards. Throws like `readVoters`. */
export async function readMembers(control: FleetControl): Promise<FleetMembers> {
  const { voters, invited } = await readVoters(control);
  const nodes = jsonAs(nodeListSchema, await control.getNodes());
  if (nodes === undefined) throw new UsageError(unreadableAnswer);
  const boards = nodes.items.map((node) => ({
    node: node.metadata.name,
    isReady: isNodeReady(node),
    memoryBytes: quantityValue(node.status?.capacity?.["memory"] ?? "0"),
  }));
  return { boards, voters, invited };
}

/** Reads the keys whose releases the voter's fleet installs. Throws `UsageError` if it has none. */
export async function readTrustedKeys(voter: BoardLink): Promise<readonly string[]> {
  const printed = await voter.run(`bramble get releasetrust ${upgradeName} --output json`);
  const trust = jsonAs(releaseTrustResource.schema, printed);
  return trust === undefined ? [] : trustedKeysOf(trust);
}

/** Runs `use` with a new token for boards, and deletes the token afterwards. */
export async function withToken(
  control: FleetControl,
  use: (token: string) => Promise<void>,
  kind: TokenKind = { approval: false },
): Promise<void> {
  const [token = ""] = /^BR1\S+/m.exec(await control.createToken(kind)) ?? [];
  const { id } = parseJoinToken(token);
  try {
    await use(token);
  } finally {
    // A failure here must not hide the board's result, and the token expires soon.
    await control.deleteToken(id).catch(() => {});
  }
}
