/** An encrypted file in a form that is the same for all of SOPS's file formats, which SOPS calls stores. */

/** Replaces a range of the file's text. */
export interface TextEdit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** A value and its range in the file. Its `text` is the ciphertext, or the plain value as SOPS hashes it. */
export interface StoredValue extends TextEdit {
  /** The keys that lead to the value, without the indexes of lists. */
  readonly path: readonly string[];
}

export interface StoredDocument {
  readonly start: number;
  /** The values in the order of the file, without nulls and metadata. */
  readonly values: readonly StoredValue[];
  /** SOPS's metadata, with flat keys as in a dotenv file: `age__list_0__map_enc`. */
  readonly metadata: ReadonlyMap<string, string>;
}

export interface StoredFile {
  readonly documents: readonly StoredDocument[];
  /** The edits that remove the metadata. */
  readonly removals: readonly TextEdit[];
  /** Writes a decrypted value in the file's syntax. `type` is SOPS's name for its type, such as `str` or `bool`. */
  formatValue(plain: string, type: string): string;
}

/** Returns a function that finds the line of an offset in `text`. */
export function createLineFinder(text: string): (offset: number) => number {
  const ends = Array.from(text.matchAll(/\r\n?|\n/g), ({ index }) => index);
  return (offset) => {
    let low = 0;
    for (let high = ends.length; low < high;) {
      const middle = (low + high) >> 1;
      if ((ends[middle] ?? 0) < offset) low = middle + 1;
      else high = middle;
    }
    return low + 1;
  };
}
