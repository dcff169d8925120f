/** Reads facts for the doctor: whether a voter's address may change, and how many voters answer on the LAN. */

import { join } from "node:path";
import { z } from "zod";
import type { MembershipFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { type BoardIdentity, parseIdentity } from "#platform/host/board-identity.ts";
import { lenientArraySchema, parseIpListing } from "#platform/host/network/parse-ip-listing.ts";
import type { AskLan } from "../board/lan-discovery.ts";
import { parseVoterRecord, voterRecordFile } from "../voter/voter-record.ts";

/** An interface in the output of `ip -json address`. A `dynamic` address is leased and can expire. */
const interfaceSchema = z.object({
  addr_info: lenientArraySchema(z.object({ local: z.string(), dynamic: z.boolean().optional() })),
});

/** Returns undefined if the board is not a voter, or its fleet uses a shared broker. */
export async function readMembership(
  root: HostRoot,
  dataDir: string,
  ask: AskLan,
): Promise<MembershipFacts | undefined> {
  const identity = readIdentity(await root.text(join(dataDir, "identity.json")));
  const caPem = await root.text(join(dataDir, "pki/ca.crt"));
  if (identity?.voterId === undefined || identity.sharedBroker !== undefined || caPem === undefined) return undefined;
  const { address, fleet } = identity;
  const record = parseVoterRecord((await root.text(join(dataDir, voterRecordFile))) ?? "");
  const interfaces = await root
    .run(["ip", "-json", "-4", "address"])
    .then((listed) => parseIpListing(listed, interfaceSchema))
    .catch(() => []);
  return {
    address,
    isLeased: interfaces.some(({ addr_info }) => addr_info.some((each) => each.local === address && each.dynamic)),
    otherVoters: record?.others.length ?? 0,
    answering: (await ask(address, { fleet, caPem }))?.length,
  };
}

export async function isVoterOnly(root: HostRoot, dataDir: string): Promise<boolean> {
  return readIdentity(await root.text(join(dataDir, "identity.json")))?.voterOnly === true;
}

function readIdentity(text: string | undefined): BoardIdentity | undefined {
  try {
    return text === undefined ? undefined : parseIdentity(text, "");
  } catch {
    // Another check reports an invalid identity file.
    return undefined;
  }
}
