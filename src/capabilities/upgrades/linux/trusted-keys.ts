/** Reads and writes the key files for `bramble upgrade trust`. */

import { messageOf, UsageError } from "#lib/errors.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { signContent } from "../board/minisign.ts";
import { readKeptKeys, writeKeptKeys } from "./kept-keys.ts";
import { readSecretKey } from "./key-files.ts";

export async function signKeyList(list: string, keyPath: string) {
  const key = await readSecretKey(keyPath);
  return { signature: signContent(Buffer.from(list), key, "keys of a Bramble fleet"), signer: key.publicKey.text };
}

/** Replaces the board's trusted keys. Keeps the serial, so that the fleet's earlier key lists are still ignored. */
export async function saveTrustedKeys(dataDir: string, keys: readonly string[]): Promise<void> {
  await new FleetDirectory(dataDir).requireReadable();
  const { serial = 0 } = (await readKeptKeys(dataDir).catch(() => undefined)) ?? {};
  await writeKeptKeys(dataDir, { serial, keys: [...keys] }).catch((cause: unknown) => {
    throw new UsageError(`the board's keys cannot be written (${messageOf(cause)}): run this as root on a board`, {
      cause,
    });
  });
}
