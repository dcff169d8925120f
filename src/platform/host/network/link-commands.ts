import { z } from "zod";
import { bridgeName, type Links, tunnelName } from "#network/ports.ts";
import { CommandError, type RunCommand } from "../run-command.ts";
import { lenientArraySchema, parseIpListing } from "./parse-ip-listing.ts";

const linkSchema = z.object({
  ifname: z.string().default(""),
  mtu: z.number().catch(0),
  addr_info: lenientArraySchema(z.object({ local: z.string(), prefixlen: z.number() })).catch([]),
});
const routeSchema = z.object({
  dst: z.string(),
  prefsrc: z.string().optional().catch(undefined),
  metrics: lenientArraySchema(z.object({ mtu: z.number() })).catch([]),
});
const ruleSchema = z.object({
  priority: z.number(),
  dst: z.string().default("all"),
  dstlen: z.number().optional(),
  goto: z.number().optional().catch(undefined),
  nop: z.null().optional(),
});

export async function hasLink(run: RunCommand, link: string): Promise<boolean> {
  return parseIpListing(await run(["ip", "-json", "link", "show"]), linkSchema).some(({ ifname }) => ifname === link);
}

/** Implements `Links` with iproute2 and its JSON output. */
export function createLinkCommands(run: RunCommand): Links {
  return {
    async addresses() {
      const listed = parseIpListing(await run(["ip", "-json", "-4", "address", "show"]), linkSchema);
      return listed.flatMap(({ ifname: link, mtu, addr_info }) =>
        addr_info.map(({ local: address, prefixlen: bits }) => ({ link, address, bits, mtu })),
      );
    },

    async addressesOf(link) {
      try {
        const text = await run(["ip", "-json", "-4", "address", "show", "dev", link]);
        // For an interface without an address, some versions of `ip` print an empty object, and others nothing.
        const listed = parseIpListing(text, linkSchema);
        return listed.flatMap(({ addr_info }) => addr_info).map(({ local, prefixlen }) => `${local}/${prefixlen}`);
      } catch (error) {
        if (error instanceof CommandError && !(await hasLink(run, link))) return undefined;
        throw error;
      }
    },

    async routesVia(link) {
      const text = await run(["ip", "-json", "-4", "route", "show", "dev", link]);
      const listed = parseIpListing(text, routeSchema);
      return listed.map(({ dst, prefsrc, metrics }) => ({ prefix: dst, source: prefsrc, mtu: metrics[0]?.mtu }));
    },

    async routingRules() {
      const text = await run(["ip", "-json", "-4", "rule", "show"]).catch((error: unknown) => {
        if (error instanceof CommandError) return "[]";
        throw error;
      });
      return parseIpListing(text, ruleSchema).map(({ priority, dst, dstlen, goto, nop }) => ({
        priority,
        destination: dstlen === undefined ? dst : `${dst}/${dstlen}`,
        goto,
        isNop: nop === null,
      }));
    },

    async batch(lines) {
      await run(["ip", "-batch", "-"], `${lines.join("\n")}\n`);
    },

    async forwardPackets() {
      const local = [bridgeName, tunnelName].map((link) => `net.ipv4.conf.${link}.route_localnet=1`);
      await run(["sysctl", "-q", "-e", "-w", "net.ipv4.ip_forward=1", ...local]);
    },
  };
}
