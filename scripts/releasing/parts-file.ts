/** Writes the file of parts that `src/daemon/parts-format.ts` reads. */
import { Buffer } from "node:buffer";
import { writeFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { indexLengthDigits, type Part, type PartHead, type PartsIndex } from "#daemon/parts-format.ts";

/** `codeOf` is the V8 that has made the code. */
export function writeParts(path: string, parts: readonly Part[], codeOf?: string): void {
  const records = parts.map(({ name, needs, text, code = Buffer.alloc(0) }) => {
    const head: PartHead = { name, needs, textLength: text.length, codeCrc: crc32(code) };
    return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n${text}`, "latin1"), code]);
  });
  const ends: number[] = [];
  for (const { length } of records) ends.push((ends.at(-1) ?? 0) + length);
  const index: PartsIndex = { ...(codeOf !== undefined && { codeOf }), ends };
  const line = JSON.stringify(index);
  const length = String(line.length).padStart(indexLengthDigits, "0");
  writeFileSync(path, Buffer.concat([Buffer.from(`${length}${line}`, "latin1"), ...records]));
}
