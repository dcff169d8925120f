/**
 * Enables V8's optimizing compilers, which make hot code several times as fast but use 10 MB of memory. The program
 * starts without them (docs/decisions/node.md), since idle boards and short commands do not need them.
 */
import { setFlagsFromString } from "node:v8";

/** V8 sets these flags only if all its compilers are on from the start. Without them, Maglev inlines far more. */
const lightMaglev = ["--max-maglev-inlined-bytecode-size=100", "--min-maglev-inlining-frequency=0.95"];

/** Enables Sparkplug and Maglev until the process ends. Modules that are loaded later must be compiled before this. */
export function useQuickCompilers(): void {
  for (const flag of ["--sparkplug", "--maglev-filter=*", ...lightMaglev]) setFlagsFromString(flag);
}

/** Enables the compiler that makes the fastest code. It costs seconds of CPU time, so it only suits heavy work. */
export function useOptimizingCompilers(): void {
  useQuickCompilers();
  for (const flag of ["--opt", "--osr-from-maglev"]) setFlagsFromString(flag);
}
