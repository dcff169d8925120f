/** Writes the index by which `src/platform/host/embedded-files.ts` reads the executable's files. */
import { appendFileSync, readFileSync } from "node:fs";
import { assert } from "#lib/assert.ts";
import { type EmbeddedPlace, embeddedIndex } from "#platform/host/embedded-files.ts";

/** `assets` has the path of each embedded file, by its name in the executable. */
export function appendEmbeddedIndex(executable: string, assets: Readonly<Record<string, string>>): void {
  const whole = readFileSync(executable);
  const places = Object.entries(assets).map(([name, path]): EmbeddedPlace => {
    const content = readFileSync(path);
    const at = whole.lastIndexOf(content);
    assert(at >= 0, "the executable holds each of its files unchanged");
    return [name, at, content.length];
  });
  const index = `${embeddedIndex.mark}${JSON.stringify(places)}`.padEnd(embeddedIndex.bytes);
  assert(Buffer.byteLength(index) === embeddedIndex.bytes, "the index fits its place");
  appendFileSync(executable, index);
}
