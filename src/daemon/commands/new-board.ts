/** Determines the name and the address of a new board, for `init` and `join`, before anything is changed. */
import { hostname, networkInterfaces } from "node:os";
import type { NewBoardOptions } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { type Interfaces, ownAddress } from "#platform/host/network/own-address.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import type { VoterId } from "#replication/ports.ts";

export interface Machine {
  hostname(): string;
  interfaces(): Interfaces;
}

export const thisMachine: Machine = { hostname, interfaces: networkInterfaces };

/** Returns the board's name and address, as given or else detected. Throws `UsageError` if detection fails. */
export function describeBoard({ name, address }: Pick<NewBoardOptions, "name" | "address">, machine: Machine) {
  return { node: name ?? hostLabel(machine.hostname()), address: address ?? ownAddress(machine.interfaces()) };
}

/** Creates a random voter id, so that a voter that lost its disk never reuses its old id. */
export function newVoterId(node: string): VoterId {
  return `${node}.${randomHex(4)}` as VoterId;
}

function hostLabel(host: string): string {
  const [label = ""] = host.toLowerCase().split(".");
  if (nodeNamePattern.test(label)) return label;
  throw new UsageError(`the host name ${JSON.stringify(host)} cannot be a board's name: give one with --name`);
}
