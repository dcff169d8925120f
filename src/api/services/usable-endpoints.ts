/** Selects the endpoints that get new connections to a port of a Service. */
import { includesAddress, parseAddress, parsePrefix } from "#lib/ipv4.ts";
import type { BoardServiceEndpoint, BoardServicePort } from "./board-service.ts";

export interface Target {
  readonly address: string;
  readonly port: number;
  readonly isLocal: boolean;
}

/**
 * Returns the ready endpoints of a Service port; if there are none, those that are terminating but still serving. Skips
 * endpoints without the port, and forbidden addresses.
 */
export function usableTargets(
  endpoints: readonly BoardServiceEndpoint[],
  { name, protocol }: BoardServicePort,
): readonly Target[] {
  const having = endpoints.flatMap((endpoint) => {
    const port = endpoint.ports.find((each) => each.name === name && each.protocol === protocol)?.port;
    return port === undefined || !isAllowedTarget(endpoint.address) ? [] : [{ endpoint, port }];
  });
  const ready = having.filter(({ endpoint }) => endpoint.ready);
  const chosen = ready.length > 0 ? ready : having.filter(({ endpoint }) => endpoint.serving && endpoint.terminating);
  return chosen.map(({ endpoint: { address, isLocal }, port }) => ({ address, port, isLocal }));
}

/** Orders the endpoints of a Service with `allPorts`, healthy ones first. Terminating ones count only if all are. */
export function rankEndpoints(endpoints: readonly BoardServiceEndpoint[]): readonly BoardServiceEndpoint[] {
  const ready = endpoints.filter((endpoint) => endpoint.ready && isAllowedTarget(endpoint.address));
  const staying = ready.filter(({ terminating }) => !terminating);
  return (staying.length > 0 ? staying : ready).toSorted((one, other) => Number(other.serving) - Number(one.serving));
}

/**
 * Address ranges that a board never forwards to, such as loopback and metadata servers, whatever endpoints it receives.
 * The API also refuses such endpoints.
 */
export const forbiddenTargets: readonly string[] = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4"];
const forbidden = forbiddenTargets.flatMap((text) => parsePrefix(text) ?? []);

export function isAllowedTarget(address: string): boolean {
  return parseAddress(address) !== undefined && !forbidden.some((prefix) => includesAddress(prefix, address));
}
