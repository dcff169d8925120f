/** Reads the users of a site from a Secret, as `htpasswd` writes them. */

import { ownValue } from "#lib/own-value.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { PasswordSettings } from "./access-settings.ts";

/** Hashes of passwords by user. */
export type Passwords = ReadonlyMap<string, string>;

/** The maximum number of users, because the proxy computes a hash for each one when it loads. */
const usersMax = 500;
/** A higher cost would block a small board's proxy for seconds. */
const bcryptCostMax = 12;

/** Hash formats that the proxy checks with Bramble's Lua script. */
const scriptedHash = /^(\$apr1\$[^$\s:]{0,8}\$[./\w]{22}|\{SHA\}[+/\w]{27}=|\{SSHA\}[+/\w]{28,200}={0,2})$/;
/** Hash formats that the proxy checks with the system's `crypt`. */
const systemHash =
  /^(\$2[aby]\$\d\d\$[./\w]{53}|\$1\$[./\w]{0,8}\$[./\w]{22}|\$[56]\$(rounds=\d{4,5}\$)?[./\w]{0,16}\$[./\w]{43,86}|[./A-Za-z0-9]{13})$/;

export function isSystemHash(hash: string): boolean {
  return systemHash.test(hash);
}

/** Parses a Secret's `data` (undefined if the Secret is missing). On failure returns a message without any hash. */
export function readPasswords(
  data: Readonly<Record<string, string>> | undefined,
  { secretName, isMap }: PasswordSettings,
): Passwords | string {
  const make = `bramble create secret generic ${secretName} --from-file=auth, with a file auth made by htpasswd -Bc auth USER`;
  if (data === undefined) return `there is no Secret ${secretName} with the passwords: ${make}`;
  try {
    const text = (base64: string) => textOfBytes(Uint8Array.fromBase64(base64));
    // Traefik's Secrets have the key `users`.
    const file = ownValue(data, "auth") ?? ownValue(data, "users");
    if (!isMap && file === undefined) return `Secret ${secretName} has no key auth: ${make}`;
    const lines = isMap
      ? Object.entries(data).map(([user, hash]) => `${user}:${text(hash).trim()}`)
      : text(file ?? "").split(/\r\n?|\n/);
    const read = parsePasswordLines(lines);
    return typeof read === "string" ? `in Secret ${secretName}, ${read}` : read;
  } catch (error) {
    if (error instanceof UnreadableTextError) return `in Secret ${secretName}, ${error.message}`;
    throw error;
  }
}

function parsePasswordLines(lines: readonly string[]): Passwords | string {
  const passwords = new Map<string, string>();
  for (const [index, line] of lines.entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [user = "", written = ""] = line.trim().split(":");
    // Compose files and Traefik's labels double every $.
    const hash = written.startsWith("$$") ? written.replaceAll("$$", "$") : written;
    if (!/^[^\p{Cc},]{1,255}$/u.test(user) || !(scriptedHash.test(hash) || isSystemHash(hash)))
      return `line ${index + 1} is not USER:HASH in a known format: write it with htpasswd -B or openssl passwd -apr1`;
    if (/^\$2.\$/.test(hash) && Number(hash.slice(4, 6)) > bcryptCostMax)
      return `line ${index + 1} has a cost above ${bcryptCostMax}, which is too slow to check on a board: write it with htpasswd -B`;
    if (!passwords.has(user)) passwords.set(user, hash);
    if (passwords.size > usersMax) return `there are more than ${usersMax} users: use a sign-in service (auth-url)`;
  }
  return passwords.size === 0 ? "there is no user: add one with htpasswd -B" : passwords;
}
