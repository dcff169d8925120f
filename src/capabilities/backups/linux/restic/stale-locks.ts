/**
 * Removes the locks of programs that have ended. `restic unlock` tests a young lock of this host by sending SIGHUP to its
 * PID. After a power cut, that may be an unrelated process, which the signal would end.
 */
import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { z } from "zod";
import type { Restic } from "./restic.ts";

/** restic removes a lock of this age without checking its process. */
const staleAfterMs = 30 * 60_000;

const lockSchema = z.object({ time: z.string(), hostname: z.string(), pid: z.int() });

/**
 * `mistaken`: the lock's process has ended, and another one has the PID. `unreadable`: the process has just renewed or
 * removed the lock, or a power cut has damaged the lock.
 */
type LockState = "held" | "stale" | "mistaken" | "unreadable";

/** Removes the locks of ended processes, unless some lock is still held. Throws `BackupError`. */
export async function removeStaleLocks(restic: Restic, timeoutMs: number): Promise<void> {
  const states = new Set<LockState>();
  for (const id of await restic.list("locks", timeoutMs)) {
    states.add(await readLockState(restic, id, timeoutMs));
    if (states.has("held")) break;
  }
  // A held lock prevents pruning anyway, so the other locks can wait for the next run.
  if (states.has("held")) return;
  if (states.has("mistaken")) {
    // Remove all locks, unless one is unreadable and may be in use. In that case the stale lock expires later.
    if (!states.has("unreadable")) await restic.run(["unlock", "--remove-all"], { timeoutMs });
  } else if (states.has("stale")) await restic.run(["unlock"], { timeoutMs });
}

async function readLockState(restic: Restic, id: string, timeoutMs: number): Promise<LockState> {
  const lock = await restic.run(["cat", "lock", id, "--quiet", "--no-lock"], { timeoutMs }).then(
    ({ output }) => lockSchema.parse(JSON.parse(output.toString())),
    () => undefined,
  );
  if (lock === undefined) return "unreadable";
  if (Date.now() - Date.parse(lock.time) > staleAfterMs) return "stale";
  if (lock.hostname !== hostname()) return "held";
  const program = await readFile(`/proc/${lock.pid}/comm`, "utf8").catch(() => undefined);
  if (program === undefined) return "stale";
  return program.startsWith("restic") ? "held" : "mistaken";
}
