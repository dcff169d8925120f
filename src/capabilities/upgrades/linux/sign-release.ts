/** Implements `bramble release sign`. */
import type { SignedList, SignOptions } from "../cli/upgrade-actions.ts";
import { readSecretKey } from "./key-files.ts";
import { writeReleaseLists } from "./list-release.ts";

export async function signRelease(directory: string, options: SignOptions): Promise<SignedList> {
  const key = await readSecretKey(options.key);
  return { list: await writeReleaseLists(directory, { ...options, key }), keyId: key.publicKey.id };
}
