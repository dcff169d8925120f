/** Lists a volume with GNU find and sort: they follow no link, need bounded memory, and leave the event loop free. */
import { createHash } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { OperationalError } from "#lib/errors.ts";
import { type StartedProcess, startProcess } from "#platform/host/child-process.ts";
import { commandEnvironment } from "#platform/host/run-command.ts";
import { lineFormat, PageCutter } from "../../../board/transfer/listing.ts";

export interface Survey {
  /** The digest of the lines in directory order. That order is stable while the directories do not change. */
  readonly digest: string;
  /** The error of `find`, if lines may be missing. Entries that vanish during the listing can cause one. */
  readonly problem: string | undefined;
}

export interface Listed extends Survey {
  readonly files: number;
  readonly bytes: number;
}

/** Hashes the unsorted listing. Writes nothing to any disk, however large the volume is. */
export async function hashVolumeListing(root: FileHandle, signal: AbortSignal): Promise<Survey> {
  const { lines, survey } = startFind(root, signal);
  for await (const _ of lines);
  return survey();
}

/** Hands the sorted listing to `onPage`. A large one is sorted in files of `scratchDirectory`. */
export async function listVolume(
  root: FileHandle,
  scratchDirectory: string,
  signal: AbortSignal,
  onPage: (page: Buffer) => Promise<void>,
): Promise<Listed> {
  const { lines, survey } = startFind(root, signal);
  const sort = startSort(scratchDirectory, signal);
  // Ignores pipe errors: if `sort` ends early, its own error message has the cause.
  const feeding = pipeline(lines, sort.child.stdin).catch(() => {});
  const cutter = new PageCutter();
  try {
    for await (const chunk of sort.child.stdout) for (const page of cutter.add(chunk)) await onPage(page);
    const problem = await sort.problem;
    signal.throwIfAborted();
    if (problem !== undefined) throw new OperationalError(problem);
  } finally {
    sort.child.kill();
    await feeding;
  }
  if (cutter.hasLines) await onPage(cutter.finishPage());
  return { ...(await survey()), files: cutter.files, bytes: cutter.bytes };
}

export function startSort(scratchDirectory: string, signal: AbortSignal): Program {
  const options = [
    "--zero-terminated",
    "--buffer-size=8M",
    "--parallel=1",
    `--temporary-directory=${scratchDirectory}`,
  ];
  return startProgram("sort", options, "/", signal);
}

function startFind(root: FileHandle, signal: AbortSignal) {
  const find = startProgram(
    "find",
    [".", "-ignore_readdir_race", "-xdev", "-printf", lineFormat],
    descriptorPath(root),
    signal,
  );
  const hash = createHash("sha256");
  let isRead = false;
  async function* readPages(): AsyncGenerator<Buffer, void, undefined> {
    for await (const chunk of find.child.stdout) {
      hash.update(chunk);
      yield chunk;
    }
    isRead = true;
  }
  const survey = async (): Promise<Survey> => {
    const problem = isRead ? await find.problem : "the listing was cut short";
    signal.throwIfAborted();
    return { digest: hash.digest("hex").slice(0, 32), problem };
  };
  return { lines: readPages(), survey };
}

interface Program {
  readonly child: StartedProcess["child"];
  /** The program's first error message, if it fails. */
  readonly problem: Promise<string | undefined>;
}

export function startProgram(program: string, args: readonly string[], cwd: string, signal: AbortSignal): Program {
  const options = { cwd, env: commandEnvironment(), signal, stopSignal: "SIGTERM", stderrMax: 500 } as const;
  const { child, ended } = startProcess([program, ...args], options);
  const problem = ended.then(({ status, killedBy, error, stderr }) =>
    status === 0 ? undefined : error?.message || stderr.split("\n")[0] || `${program} ended with ${killedBy ?? status}`,
  );
  return { child, problem };
}
