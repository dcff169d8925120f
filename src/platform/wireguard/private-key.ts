import { chmod, readFile, rename } from "node:fs/promises";
import { dirname } from "node:path";
import type { RunCommand } from "../host/run-command.ts";
import { syncDirectory, writeDurably } from "../host/write-durably.ts";
import { runWg } from "./run-wg.ts";

export interface KeyPair {
  readonly privateKey: string;
  readonly publicKey: string;
}

/**
 * The board's WireGuard key in `path` (mode 0600), made on first use; the private one never leaves the board.
 * A file that power loss left empty or torn is replaced: peers learn the new key from the board's Node.
 */
export async function ensurePrivateKey(path: string, run: RunCommand): Promise<KeyPair> {
  const kept = await readFile(path, "utf8").catch(() => "");
  if (isKey(kept)) {
    await chmod(path, 0o600);
    return deriveKeyPair(kept, run);
  }
  const made = await runWg(run, ["genkey"]);
  await writeDurably(path, made);
  return deriveKeyPair(made, run);
}

/** The key in `path`; undefined if there is none. */
export async function readPrivateKey(path: string, run: RunCommand): Promise<KeyPair | undefined> {
  const kept = await readFile(path, "utf8").catch(() => "");
  return isKey(kept) ? deriveKeyPair(kept, run) : undefined;
}

/** Durably moves the key file `next` to `path`, replacing the old key. */
export async function replacePrivateKey(path: string, next: string): Promise<void> {
  await rename(next, path);
  await syncDirectory(dirname(path));
}

async function deriveKeyPair(privateKey: string, run: RunCommand): Promise<KeyPair> {
  return { privateKey, publicKey: (await runWg(run, ["pubkey"], privateKey)).trim() };
}

function isKey(text: string): boolean {
  return /^[A-Za-z0-9+/]{43}=\n?$/.test(text);
}
