/** The `UnpackWith` port, and the output of other programs as a stream. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { pipeline } from "node:stream/promises";
import { UsageError } from "../../../lib/errors.ts";
import { oneLine } from "../../../lib/one-line.ts";
import { commandEnvironment, isInstalled } from "../../../platform/host/run-command.ts";
import type { UnpackWith } from "../board/ports.ts";

export const unpackWith: UnpackWith = (program, packed) => {
  if (isInstalled(program)) return outputOf([program, "--decompress", "--stdout"], packed);
  const name = program === "xz" ? "xz-utils" : program;
  throw new UsageError(`the archive is compressed with ${program}, which is missing here: install the package ${name}`);
};

/** Throws with the program's own words if it fails. The program ends with its reader. */
export async function* outputOf(
  [program, ...args]: readonly [string, ...string[]],
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array> = [],
): AsyncGenerator<Buffer, void, undefined> {
  const child = spawn(program, args, { env: commandEnvironment() });
  const closed = once(child, "close");
  closed.catch(() => {});
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-1_000);
  });
  // Input that ends early makes the program fail.
  pipeline(input, child.stdin).catch(() => {});
  try {
    yield* child.stdout;
    const [status] = await closed;
    if (status !== 0) throw new Error(oneLine(stderr.trim()) || `${program} has failed`);
  } finally {
    child.kill();
  }
}
