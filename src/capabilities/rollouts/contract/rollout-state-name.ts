import { hashName } from "#lib/hash-name.ts";

/** Returns a name such as `daemonset.web`. A name that would be too long is hashed. */
export function rolloutStateName(kind: string, name: string): string {
  const full = `${kind.toLowerCase()}.${name}`;
  return full.length <= 253 ? full : `${kind.toLowerCase()}.${hashName(name)}`;
}
