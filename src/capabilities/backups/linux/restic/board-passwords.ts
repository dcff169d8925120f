/**
 * Derives the passwords of the boards' repositories from the master key of the main one. The schedule's password opens that
 * key, and `restic key passwd` keeps it. Because the key is random, a board's password does not help to guess the schedule's.
 */
import { createHmac } from "node:crypto";
import { z } from "zod";
import type { Restic } from "./restic.ts";

const readMsMax = 120_000;
const masterKeySchema = z.object({ encrypt: z.string().min(1) });

/** The guide has this formula for use without Bramble, and stored backups depend on it. Throws `BackupError`. */
export async function deriveBoardPasswords(main: Restic, boards: readonly string[]): Promise<string[]> {
  const { output } = await main.run(["cat", "masterkey", "--quiet", "--no-lock"], { timeoutMs: readMsMax });
  const { encrypt } = masterKeySchema.parse(JSON.parse(output.toString()));
  return boards.map((board) => createHmac("sha256", encrypt).update(board).digest("hex"));
}
