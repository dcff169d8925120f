/**
 * The programs that boards start. Starting a process costs more than a whole pass of a small copy, so one real Perl serves
 * all boards, and the commonest calls of find, sort and rm are answered here. Any other program really runs, at once.
 */
import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { Readable, Writable } from "node:stream";
import { callbackify } from "node:util";
import zlib from "node:zlib";
import { forBoards } from "./board-files.ts";
import { Boot } from "./boot.ts";

interface Result {
  readonly status: number | null;
  readonly stdout: Buffer | string;
  readonly stderr: Buffer | string;
}

const listing = String.raw`. -ignore_readdir_race -xdev -printf %P//%y %i %n %s %C@ %T@\0`;
const readers = ["sort", "xargs"];

/** `directory` is for two FIFOs. Call `syncBuiltinESMExports` afterwards. */
export function serveBoardPrograms(directory: string): void {
  // Node compresses in other threads, while virtual time would go on.
  for (const name of ["zstdCompress", "zstdDecompress"] as const)
    forBoards(zlib, name, (boot, [bytes, options, done]) => {
      const now = () => Reflect.apply(zlib[`${name}Sync`], zlib, [bytes, { ...Object(options), chunkSize: 1_024 }]);
      callbackify(() => boot.call(false, now))(done as () => void);
    });
  let perl: ((request: string) => string) | undefined;
  forBoards(childProcess, "spawn", (boot, [file, given, options]) => {
    const program = String(file);
    const args = (given as string[]).map((arg) => boot.machine.locate(arg));
    if (program !== "perl") return runOnce(boot, program, args, Object(options));
    perl ??= Boot.outside(() => startPerl(directory, args));
    const ask = perl;
    const child = newChild((chunk) => {
      for (const request of chunk.toString().split(/(?<=\n)/))
        void boot.call(false, () => ask(request)).then((answer) => child.stdout.push(answer));
    });
    return child;
  });
}

function newChild(onInput: (chunk: Buffer) => void) {
  const write = (chunk: Buffer, _: unknown, done: () => void) => {
    onInput(chunk);
    done();
  };
  return Object.assign(new EventEmitter(), {
    stdin: new Writable({ write }),
    stdout: new Readable({ read() {} }),
    stderr: new Readable({ read() {} }),
    kill: () => true,
  });
}

function runOnce(boot: Boot, program: string, args: readonly string[], { cwd, env }: childProcess.SpawnOptions) {
  const input: Buffer[] = [];
  const child = newChild((chunk) => input.push(chunk));
  const run = async () => {
    const place = cwd === undefined ? undefined : boot.machine.locate(String(cwd));
    const result = await boot.call(program === "rm", () => execute(program, args, Buffer.concat(input), place, env));
    for (const name of ["stdout", "stderr"] as const) {
      if (result[name].length > 0) child[name].push(result[name]);
      child[name].push(null);
    }
    setImmediate(() => child.emit("close", result.status, null));
  };
  if (readers.includes(program)) child.stdin.on("finish", run);
  else queueMicrotask(run);
  return child;
}

function execute(
  program: string,
  args: readonly string[],
  input: Buffer,
  cwd: string | undefined,
  env: NodeJS.ProcessEnv | undefined,
): Result {
  const printed = (text: string) => ({ status: 0, stdout: Buffer.from(text, "latin1"), stderr: "" });
  const line = args.join(" ");
  if (program === "find" && line === listing && cwd !== undefined) return printed(list(`${cwd}/.`, ""));
  if (program === "sort" && /^--zero-terminated( --(buffer-size|parallel|temporary-directory)=\S+)*$/.test(line))
    return printed(
      input
        .toString("latin1")
        .split(/(?<=\0)/)
        .sort()
        .join(""),
    );
  if (program === "rm" && line.startsWith("--recursive --force --one-file-system -- ")) {
    for (const path of args.slice(4)) fs.rmSync(path, { recursive: true, force: true });
    return printed("");
  }
  const result = childProcess.spawnSync(program, args, { input, cwd, env });
  if (result.error !== undefined && result.status === null) throw result.error;
  return result;
}

function list(root: string, path: string): string {
  const stats = fs.lstatSync(`${root}/${path}`, { bigint: true });
  const time = (ns: bigint) => `${ns / 1_000_000_000n}.${String(ns % 1_000_000_000n).padStart(9, "0")}0`;
  const kind = stats.isDirectory() ? "d" : stats.isFile() ? "f" : "l";
  const own = `${path}//${kind} ${stats.ino} ${stats.nlink} ${stats.size} ${time(stats.ctimeNs)} ${time(stats.mtimeNs)}\0`;
  const names = kind === "d" ? fs.readdirSync(`${root}/${path}`) : [];
  return own + names.map((name) => list(root, join(path, name))).join("");
}

/** It ends with this process, which holds the other ends of its FIFOs. */
function startPerl(directory: string, args: readonly string[]): (request: string) => string {
  const requests = join(directory, "perl-requests");
  const answers = join(directory, "perl-answers");
  childProcess.execFileSync("mkfifo", [requests, answers]);
  const redirected = ["-c", 'in=$1 out=$2; shift 2; exec perl "$@" <"$in" >"$out"', "sh", requests, answers, ...args];
  childProcess.spawn("sh", redirected, { stdio: ["ignore", "ignore", "inherit"] }).unref();
  const toPerl = fs.openSync(requests, "w");
  const fromPerl = fs.openSync(answers, "r");
  const buffer = Buffer.alloc(65_536);
  return (request) => {
    fs.writeSync(toPerl, request);
    return buffer.toString("utf8", 0, fs.readSync(fromPerl, buffer));
  };
}
