/**
 * Assigns each server of a pool a slot in the proxy's configuration, and keeps spare slots. So pods can be added and
 * removed through runtime commands, without a reload.
 */
import type { ProxyPool, ProxyServer } from "./proxy-plan.ts";

/** Each pool's server slots, keyed by pool name. Undefined marks a free slot. */
export type ServerSlots = ReadonlyMap<string, readonly (ProxyServer | undefined)[]>;

/** Spare slots for a rollout, which starts new pods before it ends old ones. */
const freeSlotsMin = 2;

/** Assigns servers to slots. An existing server keeps its slot, so its connections stay open. */
export function assignSlots(before: ServerSlots, pools: readonly ProxyPool[]): ServerSlots {
  return new Map(pools.map(({ name, servers }) => [name, assignPoolSlots(before.get(name) ?? [], servers)]));
}

function assignPoolSlots(
  before: readonly (ProxyServer | undefined)[],
  servers: readonly ProxyServer[],
): readonly (ProxyServer | undefined)[] {
  const left = new Map(servers.map((server) => [formatServerAddress(server), server]));
  const slots = before.map((held) => {
    const server = held === undefined ? undefined : left.get(formatServerAddress(held));
    if (server !== undefined) left.delete(formatServerAddress(server));
    return server;
  });
  const needed = 2 ** Math.ceil(Math.log2(servers.length + freeSlotsMin));
  while (slots.length < needed) slots.push(undefined);
  for (const server of left.values()) slots[slots.indexOf(undefined)] = server;
  return slots;
}

/** The HAProxy commands that change `before` into `after`. Both must have the same pools and slot counts. */
export function slotCommands(before: ServerSlots, after: ServerSlots): readonly string[] {
  return Array.from(after).flatMap(([pool, slots]) =>
    slots.flatMap((server, index) => {
      const held = before.get(pool)?.[index];
      if (
        server === undefined
          ? held === undefined
          : held !== undefined && formatServerAddress(held) === formatServerAddress(server)
      )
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

export function formatServerAddress({ address, port }: ProxyServer): string {
  return `${address}:${port}`;
}
