/**
 * V8's compilers for code that runs often make it several times as fast. They and what they make take 10 MB of memory, so
 * the program starts without them (docs/decisions/node.md): a plain board at rest and short commands do not need them.
 */
import { setFlagsFromString } from "node:v8";

/** V8 sets these flags only if all its compilers are on from the start. Without them, Maglev inlines far more. */
const lightMaglev = ["--max-maglev-inlined-bytecode-size=100", "--min-maglev-inlining-frequency=0.95"];

/** From now on, until the process ends. Parts of the program that are loaded later must be compiled first. */
export function useQuickCompilers(): void {
  for (const flag of ["--sparkplug", "--maglev-filter=*", ...lightMaglev]) setFlagsFromString(flag);
}

/** Enables the compiler that makes the fastest code. It costs seconds of CPU time, so it only suits heavy work. */
export function useOptimizingCompilers(): void {
  useQuickCompilers();
  for (const flag of ["--opt", "--osr-from-maglev"]) setFlagsFromString(flag);
}
