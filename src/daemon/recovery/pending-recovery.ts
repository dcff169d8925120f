/**
 * Applies a recovery to a voter's files. The running voter writes the new log and state to `recovery/`, and last the
 * file that commits them. The voter's own files change only before its services start, and every step can be repeated.
 */
import { existsSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { ignoreMissing } from "#lib/errors.ts";
import { parseMembers } from "#platform/host/board-identity.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import { quarantine } from "../voter/quarantine.ts";

const pendingSchema = z.object({
  /** The voter whose log and state were recovered. */
  formerId: z.string(),
  voterId: z.string(),
  /** For the new id, followed by the CA's certificate. */
  certificatePem: z.string(),
});
type PendingRecovery = z.infer<typeof pendingSchema>;

/** The directory for the new `raft/` and `state/`. */
export function recoveryDirectory({ path }: FleetDirectory): string {
  return join(path, "recovery");
}

function pendingPath(directory: FleetDirectory): string {
  return join(recoveryDirectory(directory), "pending.json");
}

/** Commits the recovery. The new log and state must be durable. */
export async function savePendingRecovery(directory: FleetDirectory, pending: PendingRecovery): Promise<void> {
  await syncDirectory(directory.path);
  await syncDirectory(recoveryDirectory(directory));
  await writeDurably(pendingPath(directory), JSON.stringify(pending));
}

export async function discardRecovery(directory: FleetDirectory): Promise<void> {
  if (!existsSync(recoveryDirectory(directory))) return;
  await rm(pendingPath(directory), { force: true });
  await syncDirectory(recoveryDirectory(directory));
  await rm(recoveryDirectory(directory), { recursive: true });
}

/** Completes a committed recovery, and removes the files of one that was cut off before. No voter may be running. */
export async function completeRecovery(directory: FleetDirectory, nowMs: number): Promise<void> {
  for (const step of await listRemainingSteps(directory, nowMs)) await step();
  await discardRecovery(directory);
}

/** The steps that a committed recovery still needs. The power may fail after each of them. */
export async function listRemainingSteps(
  directory: FleetDirectory,
  nowMs: number,
): Promise<readonly (() => Promise<unknown>)[]> {
  const text = await readFile(pendingPath(directory), "utf8").catch(ignoreMissing);
  if (text === undefined) return [];
  const { formerId, voterId, certificatePem } = pendingSchema.parse(JSON.parse(text));
  const identity = await directory.readIdentity();
  // Either the last step is done, or this voter has learnt meanwhile that a working fleet has removed it.
  if (identity.voterId !== formerId) return [];

  const staged = recoveryDirectory(directory);
  const waiting = ["state", "raft"].filter((part) => existsSync(join(staged, part)));
  const moveIn = (part: string) => async () => {
    await rename(join(staged, part), join(directory.path, part));
    for (const path of [directory.path, staged]) await syncDirectory(path);
  };
  const broker = `${identity.address}:${identity.ports.mqtt}`;
  const members = parseMembers([{ id: voterId, node: identity.node, address: broker, role: "voter" }]);
  const recovered = { ...identity, voterId: members[0]?.id, voters: [broker], members, bootstrap: false };
  return [
    ...(waiting.includes("state") ? [() => quarantine(directory.path, nowMs)] : []),
    ...waiting.map(moveIn),
    () => directory.replace(recovered, certificatePem),
  ];
}
