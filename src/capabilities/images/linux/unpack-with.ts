/** The `UnpackWith` port, and the output of other programs as a stream. */
import { pipeline } from "node:stream/promises";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Command, startProcess } from "#platform/host/child-process.ts";
import { commandEnvironment, isInstalled } from "#platform/host/run-command.ts";
import type { UnpackWith } from "../board/ports.ts";

export const unpackWith: UnpackWith = (program, packed) => {
  if (isInstalled(program)) return streamCommandOutput([program, "--decompress", "--stdout"], packed);
  const name = program === "xz" ? "xz-utils" : program;
  throw new UsageError(`the archive is compressed with ${program}, which is missing here: install the package ${name}`);
};

/** Yields a program's output, and throws with its error text if it fails. The program ends when reading stops. */
export async function* streamCommandOutput(
  command: Command,
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array> = [],
): AsyncGenerator<Buffer, void, undefined> {
  const { child, ended } = startProcess(command, { env: commandEnvironment(), stderrMax: 1_000, keepsStderrEnd: true });
  // Errors of the input are ignored here: the program then gets incomplete input and fails itself.
  pipeline(input, child.stdin).catch(() => {});
  try {
    yield* child.stdout;
    const { status, error, stderr } = await ended;
    if (status !== 0) throw error ?? new Error(toOneLine(stderr.trim()) || `${command[0]} has failed`);
  } finally {
    child.kill();
  }
}
