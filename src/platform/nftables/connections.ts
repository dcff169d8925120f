/** Ends tracked connections with `conntrack`, which nftables itself cannot do. */
import { UsageError } from "#lib/errors.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import { fixedAddressMark, serviceMark } from "#network/services/connection-mark.ts";
import type { Connections, StaleFlow } from "#network/services/ports.ts";
import { createLinkCommands } from "../host/network/link-commands.ts";
import { CommandError, type RunCommand } from "../host/run-command.ts";

const ofServices = ["--mark", `${serviceMark.value}/${serviceMark.mask}`];
const withoutService = ["--mark", `0/${serviceMark.mask}`];

/** Deletes conntrack entries. Without the `conntrack` program they just expire, for UDP after 30 s of silence. */
export function createConnections(run: RunCommand): Connections {
  const command = conntrackCommand(run);
  const conntrack = (...args: readonly string[]) =>
    command(...args).catch((error: unknown) => {
      // A missing `conntrack` is ignored here, because the board's health table reports it.
      if (error instanceof UsageError) return "";
      throw error;
    });
  const isOwnAddress = async (address: string) =>
    (await createLinkCommands(run).addresses()).some((own) => own.address === address);

  return {
    async cut(flows) {
      for (const flow of flows) {
        if (flow.type === "newLanAddress" && !(await isOwnAddress(flow.address))) continue;
        await conntrack("--delete", ...toConntrackFilter(flow));
      }
    },

    async cutAllTo(prefix) {
      const listed = await conntrack("--dump", "--proto", "tcp", ...ofServices);
      for (const address of parseEndpointAddresses(listed, prefix)) {
        await conntrack("--delete", "--proto", "tcp", ...ofServices, "--reply-src", address);
      }
    },
  };
}

/** Lists the addresses at both ends of all connections; none if `conntrack` fails, which the health table reports. */
export async function listTalkers(run: RunCommand): Promise<readonly string[]> {
  const listed = await run(["conntrack", "--dump", "--family", "ipv4"]).catch(() => "");
  return Array.from(new Set(Array.from(listed.matchAll(/\ssrc=([\d.]+)/g), ([, address = ""]) => address)));
}

function toConntrackFilter(flow: StaleFlow): readonly string[] {
  switch (flow.type) {
    case "endpoint":
      return [
        ...["--proto", "udp", "--mark", flow.mark],
        ...["--reply-src", flow.address, "--reply-port-src", flow.port],
      ];
    case "allPorts":
      return ["--proto", "udp", "--mark", flow.mark, "--reply-src", flow.address];
    case "attempts":
      return ["--proto", "tcp", "--state", "SYN_SENT", ...ofServices, "--reply-src", flow.address];
    case "port":
      return [
        ...["--proto", "udp", "--orig-port-dst", flow.port],
        ...(flow.address === undefined ? [] : ["--orig-dst", flow.address]),
      ];
    case "fixedAddress":
      return [
        ...["--proto", "udp", "--mark", fixedAddressMark, "--reply-src", flow.pod],
        ...(flow.client === undefined ? [] : ["--orig-src", flow.client]),
      ];
    case "newFixedAddress":
      return ["--proto", "udp", ...withoutService, "--orig-src", flow.client, "--orig-dst", flow.address];
    case "newLanAddress":
    case "movedLanAddress":
      return ["--proto", "udp", ...withoutService, "--orig-dst", flow.address];
    case "withoutService":
      return ["--proto", "udp", ...withoutService];
  }
}

/** Parses the endpoint addresses within `prefix`. In each line, the second `src=` is the endpoint's. */
function parseEndpointAddresses(listed: string, prefix: string): ReadonlySet<string> {
  const range = parsePrefix(prefix);
  const addresses = Array.from(listed.matchAll(/\ssrc=.*?\ssrc=([\d.]+)/g), ([, address = ""]) => address);
  return new Set(addresses.filter((address) => range !== undefined && includesAddress(range, address)));
}

/** Runs `conntrack`. Throws `UsageError` without the program. */
export function conntrackCommand(run: RunCommand): (...args: readonly string[]) => Promise<string> {
  let isWorking = false;
  /** Whether a failed deletion merely found no flow. Status 1 may also mean no kernel access; a listing rules that out. */
  const foundNoFlow = async (error: unknown, [action, ...filter]: readonly string[]) => {
    if (!(error instanceof CommandError && error.status === 1 && action === "--delete")) return false;
    if (!isWorking) await run(["conntrack", "--dump", ...filter]);
    isWorking = true;
    return true;
  };
  return async (...args) => {
    try {
      return await run(["conntrack", ...args]);
    } catch (error) {
      if (!(await foundNoFlow(error, args))) throw error;
      return "";
    }
  };
}
