/** The names in certificates that the fleet's CA signs. Names that a request asks for are ignored. */
import { frontProxyName } from "#api/rules/extension-authentication.ts";
import { parseAddress } from "#lib/ipv4.ts";
import type { VoterId } from "#replication/ports.ts";

export const nodesGroup = "system:nodes";
export const votersGroup = "bramble:voters";
const administratorsGroup = "system:masters";
const nodeUserPrefix = "system:node:";
const fleetGroupPrefix = "bramble:";

export interface Subject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

export interface AlternativeName {
  readonly type: "dns" | "ip" | "url";
  readonly value: string;
}

export interface BoardNames {
  readonly fleet: string;
  readonly node: string;
  /** The board's IPv4 address on its network. */
  readonly address: string;
  readonly voter?: VoterId;
  /** Further names and addresses of a voter, from its own configuration. */
  readonly serverNames?: readonly string[];
}

export function nodeUser(node: string): string {
  return `${nodeUserPrefix}${node}`;
}

/** The node behind `system:node:<node>`; undefined for any other user. */
export function nodeOfUser(user: string): string | undefined {
  return user.startsWith(nodeUserPrefix) ? user.slice(nodeUserPrefix.length) : undefined;
}

/** Builds the URI that identifies a voter in its certificate. */
function voterUri(fleet: string, voter: VoterId): string {
  return `bramble://${fleet}/voter/${voter}`;
}

export function boardSubject({ node, voter }: BoardNames): Subject {
  return {
    commonName: nodeUser(node),
    organizations: voter === undefined ? [nodesGroup] : [nodesGroup, votersGroup],
  };
}

export const administratorSubject: Subject = { commonName: "admin", organizations: [administratorsGroup] };

/** The subject with which voters forward requests to extensions. It has no rights of its own. */
export const frontProxySubject: Subject = { commonName: frontProxyName, organizations: [] };

/** Lists a board's subject alternative names. A voter also gets the names under which pods reach the API. */
export function boardAlternativeNames(
  { fleet, node, address, voter, serverNames = [] }: BoardNames,
  apiAddress: string,
): readonly AlternativeName[] {
  const own: AlternativeName[] = [
    { type: "dns", value: node },
    { type: "dns", value: "localhost" },
    { type: "ip", value: address },
    { type: "ip", value: "127.0.0.1" },
  ];
  if (voter === undefined) return own;
  return [
    ...own,
    { type: "dns", value: "kubernetes" },
    { type: "dns", value: "kubernetes.default" },
    { type: "dns", value: "kubernetes.default.svc" },
    { type: "dns", value: "kubernetes.default.svc.cluster.local" },
    { type: "ip", value: apiAddress },
    { type: "url", value: voterUri(fleet, voter) },
    ...listServerNames(serverNames),
  ];
}

/** Converts a voter's configured names for its certificate. Leaves out texts that are not host names. */
export function listServerNames(names: readonly string[]): readonly AlternativeName[] {
  return names
    .map((name) => name.toLowerCase())
    .filter((name) => /^[a-z0-9][a-z0-9.-]*$/.test(name))
    .map((value) => ({ type: parseAddress(value) === undefined ? "dns" : "ip", value }));
}

/** Whether a certificate for the subject would be an administrator's, a board's, a voter's or the front proxy's. */
export function isFleetSubject({ commonName, organizations }: Subject): boolean {
  if (nodeOfUser(commonName) !== undefined || commonName === frontProxyName) return true;
  return organizations.some(
    (group) => group === administratorsGroup || group === nodesGroup || group.startsWith(fleetGroupPrefix),
  );
}
