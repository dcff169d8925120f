/**
 * An nftables table whose rules look up maps and sets, so that a change touches only elements; implemented in
 * `platform/nftables`.
 */

/**
 * Elements of the table's maps and sets with their data (`10.42.1.7 . 8080`, `goto pick-3`), by `<map> <key>`
 * (`endpoint-0 0xb7000014`). Elements of sets have empty data.
 */
export type Elements = ReadonlyMap<string, string>;

export interface TableMap {
  readonly name: string;
  readonly kind: "map" | "set";
  /** The nftables declaration: `type mark : verdict`. */
  readonly type: string;
}

export interface TableChain {
  readonly name: string;
  /** The netfilter hook, such as `type nat hook prerouting priority -105`; undefined for a chain that is only jumped to. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

/** Maps and chains to declare. Existing ones keep their elements; a chain's rules are replaced. */
export interface TableShape {
  readonly maps: readonly TableMap[];
  readonly chains: readonly TableChain[];
}

/** One transaction: it takes effect completely or not at all. */
export interface TableChange {
  /** Deletes the whole table first. */
  readonly isAnew?: boolean;
  readonly shape: TableShape;
  /** The elements to remove. This happens before the additions, so that an element can change its data. */
  readonly removes: readonly string[];
  readonly adds: Elements;
}

export interface ElementTable {
  /** All elements except those that the kernel adds itself; undefined if there is no such table. Throws if it cannot be read. */
  read(): Promise<Elements | undefined>;
  /** Applies the change in one transaction. Throws `TableMismatch` if the table is not in the expected state. */
  apply(change: TableChange): Promise<void>;
  /** Deletes the table, if it exists. */
  remove(): Promise<void>;
}

/** Another program has changed the table, or another version of bramble created it. */
export class TableMismatch extends Error {
  override readonly name = "TableMismatch";
}

/** Waits for a table change. Returns false if it fails with `TableMismatch`, and true if it succeeds. */
export async function tryTableChange(change: Promise<void>): Promise<boolean> {
  try {
    await change;
    return true;
  } catch (error) {
    if (error instanceof TableMismatch) return false;
    throw error;
  }
}
