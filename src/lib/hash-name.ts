import { fnv1a } from "./fnv.ts";

/** The letters for hashes. There are no vowels, so that no name forms a word. */
const letters = "bcdfghjklm";

/** A hash of `text` as up to ten letters, for use in names. */
export function hashName(text: string): string {
  return Array.from(String(fnv1a(text)), (digit) => letters[Number(digit)] ?? "").join("");
}
