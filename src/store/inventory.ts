/**
 * The number and the checksum of all versions in the backend. They reveal missing data: LevelDB opens with a damaged
 * log without an error and omits unreadable writes, so that whole checkpoints may be missing.
 */
import { crc32 } from "node:zlib";
import { formatPosition, headerText } from "./layout.ts";
import type { Version } from "./version.ts";

export interface Inventory {
  readonly versions: number;
  /** The sum of the headers' checksums modulo 2^32, which does not depend on their order. */
  readonly checksum: number;
}

export function computeInventory(versions: Iterable<Version>): Inventory {
  let count = 0;
  let checksum = 0;
  for (const version of versions) {
    count += 1;
    checksum = (checksum + headerChecksum(version)) >>> 0;
  }
  return { versions: count, checksum };
}

/** Returns the checksum of a version's header. It is cached, because both the index and the checkpoints need it. */
function headerChecksum(version: Version): number {
  version.inventoryChecksum ??= crc32(headerText(version), crc32(formatPosition(version)));
  return version.inventoryChecksum;
}

/** Adds one version. Every commit calls this, so it creates a single object. */
export function addToInventory({ versions, checksum }: Inventory, version: Version): Inventory {
  return { versions: versions + 1, checksum: (checksum + headerChecksum(version)) >>> 0 };
}

export function changeInventory(before: Inventory, added: Inventory, removed: Inventory): Inventory {
  return {
    versions: before.versions + added.versions - removed.versions,
    checksum: (before.checksum + added.checksum - removed.checksum) >>> 0,
  };
}

export function sameInventory(a: Inventory, b: Inventory): boolean {
  return a.versions === b.versions && a.checksum === b.checksum;
}
