/**
 * Detects a flushed or deleted nftables table without starting a process. Each of Bramble's tables drops packets to its
 * own loopback address. If a datagram can be sent to that address, the table's rules are gone.
 */
import type { TableChain } from "../element-table/ports.ts";

export const canaries = { mesh: "127.66.0.1", services: "127.66.0.2", policies: "127.66.0.3" } as const;
export type Canary = keyof typeof canaries;

export function canaryChain(canary: Canary): Required<TableChain> {
  return {
    name: "canary",
    hook: "type filter hook output priority -300",
    rules: [`ip daddr ${canaries[canary]} drop`],
  };
}
