/** The release that the npm package carries. To halve its size, it has each executable only inside of its Debian package. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readFromTarGz } from "./read-from-tar-gz.ts";
import { findReleaseSource, type ReleaseSource } from "./release-source.ts";

const remedy = "install bramble again with npm";
/** Sizes in the `ar` archive that a Debian package is. */
const ar = { markBytes: 8, headerBytes: 60, nameBytes: 16, sizeAt: 48, sizeBytes: 10 } as const;

/** Opens the release beside this program. Without one, throws a `UsageError` that names `option` as the other way. */
export async function openPackagedRelease(option: string, signal: AbortSignal): Promise<ReleaseSource> {
  const [, program = "."] = process.argv;
  await buildInCheckout(program, option, signal);
  const directory = join(dirname(program), "boards");
  if (!(await stat(join(directory, "release.json")).catch(() => undefined)))
    throw new UsageError(
      `this bramble carries no release for boards: give a release's directory or URL with ${option}, or install the npm package`,
    );
  const files = await findReleaseSource(directory);
  return {
    ...files,
    remedy,
    // Not all files are there as they are, so callers copy what they need.
    directory: undefined,
    async read(name, signal) {
      const [, processor] = /^bramble-linux-(\w+)$/.exec(name) ?? [];
      if (processor === undefined) return files.read(name, signal);
      const ending = `_${processor === "x64" ? "amd64" : processor}.deb`;
      const holder = (await readdir(directory)).find((each) => each.endsWith(ending));
      return holder === undefined ? undefined : unpackExecutable(join(directory, holder));
    },
  };
}

/** A checkout builds its release when it is first needed, and again after a change. The npm package has no such script. */
async function buildInCheckout(program: string, option: string, signal: AbortSignal): Promise<void> {
  const script = join(dirname(program), "../scripts/provide-boards.cjs");
  if (!program.endsWith(join("dist", "bramble.cjs")) || !existsSync(script)) return;
  const build = spawn(process.execPath, [script], { stdio: ["ignore", 2, 2], signal });
  const [status] = await once(build, "exit").finally(() => signal.throwIfAborted());
  if (status !== 0)
    throw new UsageError(
      `this checkout has no release for boards yet: mend the fault above, or give a release's directory or URL with ${option}`,
    );
}

async function* unpackExecutable(path: string): AsyncGenerator<Buffer> {
  try {
    yield await readFromTarGz(findMember(await readFile(path), "data.tar.gz"), "./usr/lib/bramble/bramble");
  } catch (cause) {
    throw new UsageError(`${path} is damaged (${messageOf(cause)}): ${remedy}`, { cause });
  }
}

function findMember(archive: Buffer, name: string): Buffer {
  let at: number = ar.markBytes;
  while (at < archive.length) {
    const size = Number(archive.toString("latin1", at + ar.sizeAt, at + ar.sizeAt + ar.sizeBytes));
    const start = at + ar.headerBytes;
    if (!(size >= 0)) break;
    if (archive.toString("latin1", at, at + ar.nameBytes).trim() === name) return archive.subarray(start, start + size);
    at = start + size + (size % 2);
  }
  throw new Error(`it has no ${name}`);
}
