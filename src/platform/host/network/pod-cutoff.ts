/** Cuts pods off from the network with routing rules (`ip rule`), which work even without nftables. */
import { z } from "zod";
import type { PodCutoff } from "#network/policies/ports.ts";
import type { RunCommand } from "../run-command.ts";
import { parseIpListing } from "./parse-ip-listing.ts";

/** Routing rules that cut off a pod, by priority, just before the main table. The board still reaches it for probes. */
const rules = {
  31066: (address: string) => `to ${address} iif lo lookup main`,
  31067: (address: string) => `to ${address} prohibit`,
  31068: (address: string) => `from ${address} prohibit`,
} as const;
type Priority = keyof typeof rules;

const listedSchema = z.object({ priority: z.number(), src: z.string().catch("all"), dst: z.string().optional() });

const isOwn = (priority: number): priority is Priority => priority in rules;
const formatRule = (priority: Priority, address: string) => `priority ${priority} ${rules[priority](address)}`;

export function createPodCutoff(run: RunCommand): PodCutoff {
  return {
    async set(pods) {
      const wanted = pods.flatMap(({ address, egress }) => [
        formatRule(31066, address),
        formatRule(31067, address),
        ...(egress === undefined ? [] : [formatRule(31068, address)]),
      ]);
      const held = parseIpListing(await run(["ip", "-json", "-4", "rule", "show"]), listedSchema).flatMap(
        ({ priority, src, dst }) => (isOwn(priority) ? [formatRule(priority, dst ?? src)] : []),
      );
      const lines = [
        ...wanted.filter((rule) => !held.includes(rule)).map((rule) => `rule add ${rule}`),
        ...held
          .filter((rule) => !wanted.includes(rule))
          .map((rule) => `rule del ${rule}`)
          .reverse(),
      ];
      if (lines.length > 0) await run(["ip", "-4", "-batch", "-"], `${lines.join("\n")}\n`);
    },
  };
}
