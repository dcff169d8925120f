/**
 * Runs a program that the bundler has split into parts. A part is read and compiled on first use, to save memory. All
 * parts are in one file, so that a running program never loads parts of a newer version. The file holds the index's
 * length, the index as JSON, and then the parts. Offsets count from the end of the index. The first part is the entry
 * point.
 */
import type { Buffer } from "node:buffer";
import { Script } from "node:vm";

interface Place {
  readonly at: number;
  readonly length: number;
}

export interface PartsIndex {
  /** The Node version and architecture of the code cache. V8 checks the version itself, but not the architecture. */
  readonly codeOf?: string;
  readonly parts: readonly { readonly name: string; readonly text: Place; readonly code?: Place }[];
}

/** Reads `length` bytes at an offset of the `bramble.parts` file. */
export type ReadParts = (at: number, length: number) => Buffer;

export const thisV8 = `${process.version} ${process.arch}`;

type Require = (name: string) => unknown;

/** Runs the program. `requireOther` loads everything else: Node's built-in modules and external packages. */
export function runParts(read: ReadParts, requireOther: Require): void {
  const { index, begin } = readIndex(read);
  const [program] = index.parts;
  if (program !== undefined) partLoader({ index, begin }, read, requireOther)(program.name);
}

/** Returns a `require` function that loads the program's parts. Calls `onCompiled` for each compiled part. */
export function partLoader(
  { index, begin }: ReturnType<typeof readIndex>,
  read: ReadParts,
  requireOther: Require,
  onCompiled?: (name: string, script: Script) => void,
): Require {
  const parts = new Map(index.parts.map((part) => [part.name, part]));
  const loaded = new Map<string, { exports: unknown }>();

  const compile = ({ name, text, code }: PartsIndex["parts"][number]) => {
    const script = new Script(read(begin + text.at, text.length).toString("latin1"), {
      filename: `bramble/${name.replace(/^\.\//, "")}`,
      // V8 ignores the cache and compiles the text if its flags or version differ.
      ...(code !== undefined && index.codeOf === thisV8 && { cachedData: read(begin + code.at, code.length) }),
    });
    onCompiled?.(name, script);
    return script.runInThisContext();
  };
  const requirePart = (name: string): unknown => {
    const part = parts.get(name);
    if (part === undefined) return requireOther(name);
    const known = loaded.get(name);
    if (known !== undefined) return known.exports;
    // Register the module before running it, as Node does, because parts may require each other.
    const module = { exports: {} };
    loaded.set(name, module);
    try {
      Reflect.apply(compile(part), undefined, [requirePart, module.exports, module]);
    } catch (error) {
      // Forget the failed part. Otherwise the next `require` would get empty exports instead of the error.
      loaded.delete(name);
      throw error;
    }
    return module.exports;
  };
  return requirePart;
}

/** The number of decimal digits that give the index's length in bytes. */
export const indexLengthDigits = 8;

export function readIndex(read: ReadParts): { readonly index: PartsIndex; readonly begin: number } {
  const length = Number(read(0, indexLengthDigits).toString("latin1"));
  const index = JSON.parse(read(indexLengthDigits, length).toString("latin1")) as PartsIndex;
  return { index, begin: indexLengthDigits + length };
}
