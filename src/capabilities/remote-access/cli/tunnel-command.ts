/** `bramble tunnel`. */
import type { Command } from "commander";
import type { AdministratorFiles, CliContext } from "#cli/cli-actions.ts";
import { nameParser, optionalPortParser, portParser } from "#cli/option-values.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import type { AccessActions, Forward } from "./access-actions.ts";

const forwardPattern = /^(?<local>\d+):(?:\[(?<ipv6>[\da-f:.]{2,45})\]|(?<name>[\w.-]{1,253})):(?<remote>\d+)$/iu;

export function addTunnelCommand(program: Command, actions: AccessActions, io: CliContext): void {
  addConnectionOptions(program.command("tunnel"))
    .description("forward local ports to devices on a board's LAN")
    .argument("<board>", "the board's name", nameParser("the board's name"))
    .argument("<forwards...>", "PORT:HOST:PORT: the local port, and the device's address and port")
    .option("--address <ip>", "local address to listen on; anybody who reaches it can use the tunnel", "127.0.0.1")
    .action((board: string, texts: readonly string[], flags: AdministratorFiles & { readonly address: string }) => {
      // Node would listen on all addresses.
      if (flags.address.trim() === "") throw new UsageError("--address is empty: give an address of this machine");
      const request = { board, address: flags.address, forwards: texts.map(parseForward) };
      return io.interruptible((signal) => actions.serveTunnels(flags, request, io, signal));
    });
}

function parseForward(text: string): Forward {
  const { local, ipv6, name, remote } = forwardPattern.exec(text)?.groups ?? {};
  const host = ipv6 ?? name;
  if (local === undefined || host === undefined || remote === undefined) {
    throw new UsageError(`"${text}" is not PORT:HOST:PORT: write it like 8080:192.168.1.50:80 or 8080:[fd00::5]:80`);
  }
  return {
    localPort: optionalPortParser("the local port")(local),
    target: { type: "tunnel", host, port: portParser("the device's port")(remote) },
  };
}
