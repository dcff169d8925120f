/**
 * Node needs `libatomic.so.1`, which a minimal Debian and our own images lack. An upgrade brings a board only the executable, so
 * that may need no new library. Node imports one function from it, always for eight aligned bytes: it gets its own copy instead.
 */
import { assert } from "#lib/assert.ts";
import type { Architecture } from "./architectures.ts";
import { defineImport, findSymbol, forgetLibrary, locateCode } from "./elf-file.ts";

/** The copy takes the place of `node::sea::BuildSingleExecutable`, which only `node --build-sea` calls. */
const unusedFunction =
  "_ZN4node3sea21BuildSingleExecutableERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEERKSt6vectorIS6_SaIS6_EESD_";

/** `bool __atomic_compare_exchange(size, *object, *expected, *desired, order, order)`. Any other size ends the program. */
const compareExchange: Readonly<Record<Architecture["name"], readonly string[]>> = {
  x64: [
    "4883ff08", // cmp $8, %rdi
    "7402", // je 1f
    "0f0b", // ud2
    "488b02", // 1: mov (%rdx), %rax
    "488b09", // mov (%rcx), %rcx
    "f0480fb10e", // lock cmpxchg %rcx, (%rsi)
    "488902", // mov %rax, (%rdx)
    "0f94c0", // sete %al
    "c3", // ret
  ],
  // Without the instructions of ARMv8.1, which a Pi 3 and 4 lack.
  arm64: [
    "1f2000f1", // cmp x0, #8
    "40000054", // b.eq 1f
    "000020d4", // brk #0
    "440040f9", // 1: ldr x4, [x2]
    "630040f9", // ldr x3, [x3]
    "25fc5fc8", // 2: ldaxr x5, [x1]
    "bf0004eb", // cmp x5, x4
    "61000054", // b.ne 3f
    "23fc06c8", // stlxr w6, x3, [x1]
    "86ffff35", // cbnz w6, 2b
    "450000f9", // 3: str x5, [x2]
    "e0179f1a", // cset w0, eq
    "c0035fd6", // ret
  ],
};

/** Changes `node` in place. */
export function dropLibatomic(node: Buffer, { name }: Architecture): void {
  const imported = findSymbol(node, "__atomic_compare_exchange");
  const place = findSymbol(node, unusedFunction);
  assert(imported !== undefined && place !== undefined, "Node has the functions that drop-libatomic.ts changes");
  node.write(compareExchange[name].join(""), locateCode(node, place), "hex");
  defineImport(node, imported, place);
  forgetLibrary(node, "libatomic.so.1");
}
