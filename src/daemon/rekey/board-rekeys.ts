/**
 * Applies a rekey to a board's files. The running board saves the rekey in one file; the other files change only before
 * its services start. So old connections never use a new key, and the change is repeated after a power cut.
 */
import { z } from "zod";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { latestRekey, successionSchema } from "#protocol/rekey-exchange.ts";

const boardRekeySchema = z.object({
  succession: successionSchema,
  certificatePem: z.string(),
  /** The new encryption key for Secrets, encrypted with the voter's public key. Absent on other boards. */
  sealedKey: z.string().optional(),
});
type BoardRekey = z.infer<typeof boardRekeySchema>;

export function savePendingRekey(directory: FleetDirectory, rekey: BoardRekey): Promise<void> {
  return directory.writePendingRekey(JSON.stringify(rekey));
}

/** Completes a pending rekey, and reads the board's credentials. Throws `UsageError` if they are unusable. */
export async function openCredentials(directory: FleetDirectory): Promise<BoardCredentials> {
  const pending = await directory.readRekey("pending");
  if (pending !== undefined) await completeRekey(directory, boardRekeySchema.parse(JSON.parse(pending)));
  const done = await directory.readRekey("done");
  const succession = done === undefined ? undefined : boardRekeySchema.parse(JSON.parse(done)).succession;
  return new BoardCredentials(await directory.readPki(), succession);
}

async function completeRekey(directory: FleetDirectory, { succession, certificatePem, sealedKey }: BoardRekey) {
  const { voterId } = await directory.readIdentity();
  if (sealedKey !== undefined && voterId !== undefined) {
    const { addEncryptionKey } = await import("./add-encryption-key.ts");
    await addEncryptionKey(directory, sealedKey);
  }
  const { caPem } = latestRekey(succession);
  await directory.completeRekey(caPem, `${certificatePem.trim()}\n${caPem}`);
}
