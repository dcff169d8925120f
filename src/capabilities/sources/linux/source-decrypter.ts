/** Gives the parser the keys and variables of a source's Secrets. */
import { posix } from "node:path";
import { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { isWithin } from "#lib/is-within.ts";
import type { SourceSecrets } from "../leader/ports.ts";

export function createSourceDecrypter({ ageKeys }: SourceSecrets): FileDecrypter {
  const remedy =
    ageKeys === undefined
      ? "put its private key into a Secret, under the key age.agekey, and name that Secret in spec.decryption.secretName"
      : `add its private key to the Secret ${ageKeys.secretName}, under a key that ends in .agekey`;
  const texts = new Map(ageKeys?.texts.length ? [[`the Secret ${ageKeys.secretName}`, ageKeys.texts.join("\n")]] : []);
  return new FileDecrypter(async () => ({ texts, remedy }));
}

/** Returns the variables for the project of a Compose file, whose path is relative to the source's root. */
export function findSecretVariables({ variables }: SourceSecrets, file: string): SourceSecrets["variables"] {
  return variables.filter(({ path }) => isWithin(`/${file}`, posix.resolve("/", path)));
}
