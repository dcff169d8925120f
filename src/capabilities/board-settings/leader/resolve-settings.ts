/** Finds the passwords of a BoardSettings, and names its version. Pure. */
import type { Secret } from "#api/kinds/secret.ts";
import { readSecretText } from "#capabilities/monitoring/contract/destination.ts";
import { contentVersion } from "#lib/content-version.ts";
import { isWifiPassword } from "#lib/host-settings.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { BoardSettingsSpec } from "../contract/board-settings.ts";
import type { Passwords } from "../contract/order.ts";
import {
  defaultPasswordKey,
  hasControlCharacter,
  listSecretNames,
  passwordNamespace,
  pickSettings,
} from "../contract/settings.ts";

export type FindSecret = (name: string) => Secret | undefined;

export type ResolvedSettings =
  | { readonly version: string; readonly passwords: Passwords; readonly obstacle?: undefined }
  | { readonly version?: undefined; readonly obstacle: string };

type ReadPassword = { readonly password: string | null } | { readonly obstacle: string };

/** The version hashes the passwords with their Secrets' uids, which its readers lack. So they cannot test a guess. */
export function resolveSettings(spec: BoardSettingsSpec, findSecret: FindSecret): ResolvedSettings {
  const passwords: (string | null)[] = [];
  for (const { secretName, secretKey = defaultPasswordKey } of spec.wifi ?? []) {
    const read = secretName === undefined ? { password: null } : readPassword(secretName, secretKey, findSecret);
    if ("obstacle" in read) return read;
    passwords.push(read.password);
  }
  const salts = listSecretNames(spec).flatMap((name) => findSecret(name)?.metadata.uid ?? []);
  const secrets = salts.length === 0 ? [] : [salts, passwords];
  return { version: contentVersion([pickSettings(spec), secrets]), passwords };
}

function readPassword(name: string, key: string, findSecret: FindSecret): ReadPassword {
  const secret = findSecret(name);
  const place = `the Secret ${passwordNamespace}/${name}`;
  if (secret === undefined) return { obstacle: `${place} does not exist: create it` };
  try {
    const password = readSecretText(secret, key);
    if (password === undefined)
      return { obstacle: `${place} has no key ${key}, or an empty one: put the password there` };
    const fault = findPasswordFault(password);
    return fault === undefined ? { password } : { obstacle: `the key ${key} of ${place} ${fault}` };
  } catch (error) {
    if (!(error instanceof UnreadableTextError)) throw error;
    return { obstacle: `the key ${key} of ${place} is not UTF-8: save the password as UTF-8` };
  }
}

function findPasswordFault(password: string): string | undefined {
  if (hasControlCharacter(password)) return "has several lines or a control character: keep only the password";
  return isWifiPassword(password) ? undefined : "is no Wi-Fi password: that has 8 to 63 characters";
}
