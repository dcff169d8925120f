/** Reads API objects out of a snapshot, without a store. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatKey, requireReadableFormat } from "#migrations/contract/format.ts";
import { decodeSnapshot } from "#store/snapshot-codec.ts";
import { overlayValue } from "#store/version.ts";
import { parseKeyring } from "../encryption/keyring.ts";
import { decryptValue } from "../encryption/value-cipher.ts";
import { decodeObject } from "../storage/object-codec.ts";
import { decodeSnapshotFile } from "./snapshot-file.ts";

/** Reads a Namespace and its objects from a snapshot. `keys` is the keyring's text. Throws if the file is damaged or too new. */
export function objectsOfNamespace(file: Uint8Array, keys: string | undefined, namespace: string): ApiObject[] {
  const keyring = keys === undefined ? [] : parseKeyring(keys);
  const find = (id: string) => keyring.find((key) => key.id === id);
  const latest = new Map(
    decodeSnapshot(decodeSnapshotFile(file).state).versions.map((version) => [version.key, version]),
  );
  const record = latest.get(formatKey);
  requireReadableFormat(record && overlayValue(record), "the backup");
  return Array.from(latest.values()).flatMap((version) => {
    const { key, modRevision } = version;
    const value = overlayValue(version);
    const [, root, , , place, name] = key.split("/");
    const isWanted =
      key === `/registry/core/namespaces/${namespace}` ||
      (root === "registry" && place === namespace && name !== undefined);
    return isWanted && value !== undefined ? decodeObject(decryptValue(key, value, { find }), modRevision) : [];
  });
}
