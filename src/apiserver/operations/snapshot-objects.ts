/** Reads the format and API objects out of a snapshot, without a store. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatKey, requireReadableFormat } from "#migrations/contract/format.ts";
import { decodeSnapshot } from "#store/snapshot-codec.ts";
import { overlayValue, type Version } from "#store/version.ts";
import { parseKeyring } from "../encryption/keyring.ts";
import { decryptValue } from "../encryption/value-cipher.ts";
import { decodeObject } from "../storage/object-codec.ts";
import { decodeSnapshotFile } from "./snapshot-file.ts";

/** Throws `UsageError` if only a newer release can read the snapshot with these versions. `subject` names it in the message. */
export function requireReadableSnapshot(versions: readonly Version[], subject: string): void {
  const record = versions.findLast(({ key }) => key === formatKey);
  requireReadableFormat(record && overlayValue(record), subject);
}

/** Reads a Namespace and its objects from a snapshot. `keys` is the keyring's text. Throws if the file is damaged or too new. */
export function objectsOfNamespace(file: Uint8Array, keys: string | undefined, namespace: string): ApiObject[] {
  const keyring = keys === undefined ? [] : parseKeyring(keys);
  const find = (id: string) => keyring.find((key) => key.id === id);
  const { versions } = decodeSnapshot(decodeSnapshotFile(file).state);
  requireReadableSnapshot(versions, "the backup");
  const latest = new Map(versions.map((version) => [version.key, version]));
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
