/**
 * Each of Bramble's tables drops the packets to one loopback address of its own. A datagram that can be sent there shows
 * that the table was flushed or deleted, and no process is needed to find that out.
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
