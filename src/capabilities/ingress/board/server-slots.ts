/**
 * Gives each server of a pool a place in the proxy's configuration, and keeps places free. So pods come and go without a
 * reload: the proxy is told the difference.
 */
import type { ProxyPool, ProxyServer } from "./proxy-plan.ts";

/** By the name of the pool; undefined is a free place. */
export type ServerSlots = ReadonlyMap<string, readonly (ProxyServer | undefined)[]>;

/** Places of a rollout, which starts new pods before it ends old ones. */
const freeSlotsMin = 2;

/** A server that was there before keeps its place, and with it its connections. */
export function assignSlots(before: ServerSlots, pools: readonly ProxyPool[]): ServerSlots {
  return new Map(pools.map(({ name, servers }) => [name, slotsOf(before.get(name) ?? [], servers)]));
}

function slotsOf(
  before: readonly (ProxyServer | undefined)[],
  servers: readonly ProxyServer[],
): readonly (ProxyServer | undefined)[] {
  const left = new Map(servers.map((server) => [addressOf(server), server]));
  const slots = before.map((held) => {
    const server = held === undefined ? undefined : left.get(addressOf(held));
    if (server !== undefined) left.delete(addressOf(server));
    return server;
  });
  const needed = 2 ** Math.ceil(Math.log2(servers.length + freeSlotsMin));
  while (slots.length < needed) slots.push(undefined);
  for (const server of left.values()) slots[slots.indexOf(undefined)] = server;
  return slots;
}

/** Commands for HAProxy that change one state into another with the same pools and numbers of places. */
export function slotCommands(before: ServerSlots, after: ServerSlots): readonly string[] {
  return Array.from(after).flatMap(([pool, slots]) =>
    slots.flatMap((server, index) => {
      const held = before.get(pool)?.[index];
      if (server === undefined ? held === undefined : held !== undefined && addressOf(held) === addressOf(server))
        return [];
      const name = `${pool}/${slotName(index)}`;
      const leave = held === undefined ? [] : [`set server ${name} state maint`];
      if (server === undefined) return leave;
      const { address, port } = server;
      return [...leave, `set server ${name} addr ${address} port ${port}`, `set server ${name} state ready`];
    }),
  );
}

export function slotName(index: number): string {
  return `s${index + 1}`;
}

export function addressOf({ address, port }: ProxyServer): string {
  return `${address}:${port}`;
}
