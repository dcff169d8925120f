/**
 * V8's compilers for code that runs often make it several times as fast. They and what they make take 10 MB of memory, so
 * the program starts without them (docs/decisions/node.md): a plain board at rest and short commands do not need them.
 */
import { setFlagsFromString } from "node:v8";

/** From now on, until the process ends. Parts of the program that are loaded later must be compiled first. */
export function useQuickCompilers(): void {
  setFlagsFromString("--sparkplug");
  setFlagsFromString("--maglev");
}

/** Likewise, with the one that makes the fastest code. It takes seconds of processor time, which only heavy work pays back. */
export function useOptimizingCompilers(): void {
  useQuickCompilers();
  setFlagsFromString("--opt");
}
