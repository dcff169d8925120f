/** Reads and changes the sections and symbols of a program in the format ELF64 (`man 5 elf`). */
import { assert } from "#lib/assert.ts";

/** Offsets in the file header, in a section header, and in the entries of tables. */
export const fileHeader = { sectionsAt: 0x28, sectionCount: 0x3c, namesIndex: 0x3e } as const;
export const sectionHeader = { type: 4, flags: 8, address: 16, at: 24, size: 32, link: 40, bytes: 64 } as const;
const symbol = { name: 0, visibility: 5, section: 6, address: 8, bytes: 24 } as const;
const dynamicEntry = { value: 8, bytes: 16 } as const;
const neededFile = { count: 2, name: 4, versions: 8, next: 12 } as const;
const neededVersion = { hash: 0, name: 8 } as const;

const sectionType = { dynamic: 6, symbols: 11, neededVersions: 0x6ffffffe, symbolVersions: 0x6fffffff } as const;
const neededTag = 1;
const hiddenVisibility = 2;
const anyVersion = 1;

/** Returns copies of the sections' headers. */
export function readSections(program: Buffer): Buffer[] {
  assert(program.toString("latin1", 0, 6) === "\x7fELF\x02\x01", "the program is little-endian ELF64");
  const tableAt = readOffset(program, fileHeader.sectionsAt);
  return Array.from({ length: program.readUInt16LE(fileHeader.sectionCount) }, (_, index) => {
    const at = tableAt + index * sectionHeader.bytes;
    return Buffer.from(program.subarray(at, at + sectionHeader.bytes));
  });
}

/** Returns the number of a symbol that the program exports or imports. */
export function findSymbol(program: Buffer, name: string): number | undefined {
  const { entries, textOf } = readTable(program, sectionType.symbols);
  for (let at = 0; at < entries.length; at += symbol.bytes)
    if (textOf(entries.readUInt32LE(at + symbol.name)) === name) return at / symbol.bytes;
  return undefined;
}

/** Returns the place in the file where the code of an exported function begins. */
export function locateCode(program: Buffer, exported: number): number {
  const entry = symbolEntry(program, exported);
  const code = readSections(program)[entry.readUInt16LE(symbol.section)];
  assert(code !== undefined, "the function lies in a section");
  const within = readOffset(entry, symbol.address) - readOffset(code, sectionHeader.address);
  return readOffset(code, sectionHeader.at) + within;
}

/** Makes an imported function another name of an exported one. The dynamic linker searches no library for a hidden symbol. */
export function defineImport(program: Buffer, imported: number, exported: number): void {
  const entry = symbolEntry(program, imported);
  symbolEntry(program, exported).copy(entry, symbol.section, symbol.section);
  entry.writeUInt8(hiddenVisibility, symbol.visibility);
  readTable(program, sectionType.symbolVersions).entries.writeUInt16LE(anyVersion, imported * 2);
}

/** Asks for the C library once more in the place of `library`, so that no table changes its size. */
export function forgetLibrary(program: Buffer, library: string): void {
  const { entries: needs, textOf } = readTable(program, sectionType.neededVersions);
  const findNeed = (name: string): Buffer => {
    let need = needs;
    while (textOf(need.readUInt32LE(neededFile.name)) !== name) {
      assert(need.readUInt32LE(neededFile.next) !== 0, "the program needs the library");
      need = need.subarray(need.readUInt32LE(neededFile.next));
    }
    return need;
  };
  const firstVersion = (need: Buffer) => need.subarray(need.readUInt32LE(neededFile.versions));
  const [forgotten, libc] = [findNeed(library), findNeed("libc.so.6")];
  assert(forgotten.readUInt16LE(neededFile.count) === 1, "the program needs one version of the library");
  const [oldName, newName] = [forgotten.readUInt32LE(neededFile.name), libc.readUInt32LE(neededFile.name)];
  forgotten.writeUInt32LE(newName, neededFile.name);
  for (const field of [neededVersion.hash, neededVersion.name])
    firstVersion(forgotten).writeUInt32LE(firstVersion(libc).readUInt32LE(field), field);

  const { entries } = readTable(program, sectionType.dynamic);
  for (let at = 0; at < entries.length; at += dynamicEntry.bytes)
    if (readOffset(entries, at) === neededTag && readOffset(entries, at + dynamicEntry.value) === oldName)
      entries.writeUInt32LE(newName, at + dynamicEntry.value);
}

function symbolEntry(program: Buffer, number: number): Buffer {
  return readTable(program, sectionType.symbols).entries.subarray(number * symbol.bytes, (number + 1) * symbol.bytes);
}

/** `entries` is a view of the program: writing to it changes that. */
function readTable(program: Buffer, type: number): { entries: Buffer; textOf: (offset: number) => string } {
  const sections = readSections(program);
  const table = sections.find((section) => section.readUInt32LE(sectionHeader.type) === type);
  const names = table && sections[table.readUInt32LE(sectionHeader.link)];
  assert(table !== undefined && names !== undefined, "the program is linked dynamically");
  const [tableAt, namesAt] = [readOffset(table, sectionHeader.at), readOffset(names, sectionHeader.at)];
  return {
    entries: program.subarray(tableAt, tableAt + readOffset(table, sectionHeader.size)),
    textOf: (offset) => program.toString("latin1", namesAt + offset, program.indexOf(0, namesAt + offset)),
  };
}

export function readOffset(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}
