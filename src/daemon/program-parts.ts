/**
 * Runs a program that the bundler has split into parts. A part is read, compiled and run on first use, to save time and
 * memory. All parts are in one file, so that a running program never loads parts of a newer version.
 */
import { writeSync } from "node:fs";
import { Script } from "node:vm";
import { messageOf, unreadablePartCode } from "#lib/errors.ts";
import { ImportKeeper } from "./import-keeper.ts";
import { openParts, type Part, type PartsFile, type ReadParts } from "./parts-format.ts";

/** A read of a failing disk may block the process, so it is repeated rarely. */
const readAgainMs = 60_000;

/** Loads a part by its number, or one of Node's modules or an external package by its name. */
type Require = (id: number | string) => unknown;

/** Runs the program, whose entry point is the first part. `requireOther` loads all that is not a part. */
export function runParts(read: ReadParts, requireOther: (name: string) => unknown): void {
  const file = openParts(read);
  const keeper = new ImportKeeper((number) => file.read(number), { after });
  const compile = partCompiler();
  partLoader((number) => compile(readOrExit(keeper, number)), requireOther, lateImportReader(keeper))(0);
}

function after(delayMs: number, action: () => void): () => void {
  const timer = setTimeout(action, delayMs).unref();
  return () => clearTimeout(timer);
}

/** Any use of an import may read a part. Its caller would take an exception for a failure of its own work, and go on. */
function readOrExit(keeper: Pick<PartsFile, "read">, number: number): Part {
  try {
    return keeper.read(number);
  } catch (error) {
    return exitWith(describeUnreadablePart(error));
  }
}

/**
 * Returns a function that reads the parts for an `import()`, or makes that import fail. Its caller may remember the
 * failure for ever. So the program ends once the parts are readable again, when its supervisor can start it anew.
 */
function lateImportReader(keeper: ImportKeeper): (number: number) => Promise<void> {
  const failed = new Set<number>();
  function exitWhenReadable(number: number): void {
    after(readAgainMs, () => {
      keeper.keepWithImports(number).then(
        () => exitWith("a part of the program was unreadable for a while, so it must start again: check the disk"),
        () => exitWhenReadable(number),
      );
    });
  }
  return (number) =>
    keeper.keepWithImports(number).catch((error: unknown) => {
      if (!failed.has(number)) exitWhenReadable(number);
      failed.add(number);
      throw Object.assign(new Error(describeUnreadablePart(error)), { code: unreadablePartCode });
    });
}

function describeUnreadablePart(error: unknown): string {
  return `a part of the program cannot be read (${messageOf(error)}): check the disk, and install bramble again`;
}

function exitWith(message: string): never {
  try {
    writeSync(2, `bramble: ${message}\n`);
  } finally {
    process.exit(1);
  }
}

/** Returns a `require` function that runs each part once. Its method `late` stands for `import()`. */
export function partLoader(
  compile: (number: number) => Script,
  requireOther: (name: string) => unknown,
  beforeLateImport?: (number: number) => Promise<void>,
): Require {
  const loaded = new Map<number, unknown>();
  const requirePart: Require = (id) => {
    if (typeof id === "string") return requireOther(id);
    // Imports have no cycles. A part that throws is run again, so that each use gets the error.
    if (!loaded.has(id)) {
      const module = { exports: {} };
      Reflect.apply(compile(id).runInThisContext(), undefined, [requirePart, module]);
      loaded.set(id, module.exports);
    }
    return loaded.get(id);
  };
  async function late(number: number): Promise<unknown> {
    await beforeLateImport?.(number);
    return requirePart(number);
  }
  return Object.assign(requirePart, { late });
}

/** The place of the hash of V8's flags in its code cache (`SerializedCodeData` in V8's `code-serializer.h`). */
const flagsHashAt = 12;
/** The V8 whose code has the hash there, and whose bytecode depends on no flag that a board changes. */
const testedV8 = "14.6.";

/**
 * Returns a function that compiles parts, with their code if V8 accepts that of the first part.
 *
 * V8 refuses code that was made under other flags. A board changes flags while it runs, but only those of the heap and of
 * the optimizing compilers, on which bytecode does not depend. Later parts therefore get the hash of the current flags.
 * Any other V8 than the tested one decides by itself.
 */
export function partCompiler(v8Version = process.versions.v8): (part: Part) => Script {
  const empty = new Script("");
  let isCodeAccepted: boolean | undefined;
  return ({ name, text, code }) => {
    const cachedData = isCodeAccepted === false ? undefined : code;
    if (isCodeAccepted && v8Version.startsWith(testedV8))
      cachedData?.writeUInt32LE(empty.createCachedData().readUInt32LE(flagsHashAt), flagsHashAt);
    const script = new Script(text, { filename: `bramble/${name}`, ...(cachedData !== undefined && { cachedData }) });
    isCodeAccepted ??= script.cachedDataRejected === false;
    return script;
  };
}
