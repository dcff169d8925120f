/** Node as the program runs on it. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openParts } from "#daemon/parts-format.ts";
import { locateCalledFunctions, readCalledFunctions } from "../training/called-functions.ts";
import { runTool } from "./run-tool.ts";

/** `scripts/bramble` has them, too. Most others make V8 refuse the code cache of Node's own modules (docs/decisions/node.md). */
export const nodeFlags: readonly string[] = ["--max-semi-space-size=4"];

/** Adds V8's code to a file of parts, made by the Node of the command `node`: V8 takes it only under the same flags. */
export async function compileParts(
  node: readonly string[],
  parts: string,
  compiled: string,
  called = readCalledFunctions(),
): Promise<void> {
  // Found here, because the parser does not run on the Node of another architecture.
  const bytes = readFileSync(parts);
  const file = openParts((at, length) => bytes.subarray(at, at + length));
  const ranges = Array.from({ length: file.count }, (_, number) => locateCalledFunctions(file.read(number), called));
  const rangesPath = `${compiled}.ranges`;
  writeFileSync(rangesPath, JSON.stringify(ranges));
  // The same program gets the same code. V8's seed shows in it, and so does memory that was used before: with a large heap,
  // V8 collects no garbage meanwhile. Node's own cache would change what V8 compiles before.
  const flags = [...nodeFlags, "--random-seed=1", "--initial-heap-size=1000"];
  const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: "1" };
  const script = join(import.meta.dirname, "compile-parts.ts");
  await runTool([...node, ...flags, script, parts, rangesPath, compiled], { env }).finally(() => rmSync(rangesPath));
}
