/** Removes symbols and debugging data from a program, as `strip` does, on systems that have no binutils for its kind. */
import { assert } from "#lib/assert.ts";
import { fileHeader, readOffset, readSections, sectionHeader } from "./elf-file.ts";

const loadedFlag = 2;
/** The type of a section that has no bytes in the file, such as `.bss`. */
const noBitsType = 8;

/** Keeps the sections that are loaded into memory, which the linker puts first, and the table of the sections' names. */
export function stripSymbols(program: Buffer): Buffer {
  const sections = readSections(program);
  const kept = sections.slice(0, sections.findLastIndex(isLoaded) + 1);
  const names = sections[program.readUInt16LE(fileHeader.namesIndex)];
  assert(names !== undefined, "the program names its sections");

  const loaded = program.subarray(0, Math.max(...kept.map(endOf)));
  const nameTexts = program.subarray(readOffset(names, sectionHeader.at), endOf(names));
  const newTableAt = Math.ceil((loaded.length + nameTexts.length) / 8) * 8;
  names.writeBigUInt64LE(BigInt(loaded.length), sectionHeader.at);
  const padding = Buffer.alloc(newTableAt - loaded.length - nameTexts.length);
  const stripped = Buffer.concat([loaded, nameTexts, padding, ...kept, names]);
  stripped.writeBigUInt64LE(BigInt(newTableAt), fileHeader.sectionsAt);
  stripped.writeUInt16LE(kept.length + 1, fileHeader.sectionCount);
  stripped.writeUInt16LE(kept.length, fileHeader.namesIndex);
  return stripped;
}

function isLoaded(section: Buffer): boolean {
  return (section.readUInt32LE(sectionHeader.flags) & loadedFlag) !== 0;
}

function endOf(section: Buffer): number {
  if (section.readUInt32LE(sectionHeader.type) === noBitsType) return 0;
  return readOffset(section, sectionHeader.at) + readOffset(section, sectionHeader.size);
}
