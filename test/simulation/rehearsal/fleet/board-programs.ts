/**
 * The programs that boards start. Starting a process costs more than a whole pass of a small copy, so real Perls stay and serve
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
import type { Boot } from "./boot.ts";

interface Result {
  readonly status: number | null;
  readonly stdout: Buffer | string;
  readonly stderr: Buffer | string;
}

const listing = String.raw`. -ignore_readdir_race -xdev -printf %P//%y %i %n %s %C@ %T@\0`;
const readers = ["sort", "xargs"];

/** Runs one program after the other. A request has its text and arguments, and the answer its output and error, in hex. */
const perlRunner = String.raw`
$| = 1;
while (my $line = <STDIN>) {
  (my $program, local @ARGV) = map { pack "H*", $_ } split " ", $line;
  open my $output, ">", \(my $printed = "");
  select $output;
  eval $program;
  select STDOUT;
  print unpack("H*", $printed), " ", unpack("H*", $@), "\n";
}`;

/** Answers a line with a line. */
type PerlServer = (request: string) => string;

/** `directory` is for FIFOs. Call `syncBuiltinESMExports` afterwards. */
export function serveBoardPrograms(directory: string): void {
  // Node compresses in other threads, while virtual time would go on.
  for (const name of ["zstdCompress", "zstdDecompress"] as const)
    forBoards(zlib, name, (boot, [bytes, options, done]) => {
      const now = () => Reflect.apply(zlib[`${name}Sync`], zlib, [bytes, { ...Object(options), chunkSize: 1_024 }]);
      callbackify(() => boot.call(false, now))(done as () => void);
    });
  const servers = new Map<string, PerlServer>();
  const serverOf = (args: readonly string[]) => {
    const key = args.join();
    const server = servers.get(key) ?? startPerl(join(directory, `perl-${servers.size}`), args);
    servers.set(key, server);
    return server;
  };
  const runPerl = (words: readonly string[]): Result => {
    const answer = serverOf(["-e", perlRunner])(
      `${words.map((word) => Buffer.from(word).toString("hex")).join(" ")}\n`,
    );
    const [stdout = Buffer.alloc(0), stderr = Buffer.alloc(0)] = answer
      .split(" ")
      .map((hex) => Buffer.from(hex, "hex"));
    return { status: stderr.length === 0 ? 0 : 255, stdout, stderr };
  };
  forBoards(childProcess, "spawn", (boot, [file, given, options]) => {
    const program = String(file);
    const args = (given as string[]).map((arg) => boot.machine.locate(arg));
    const { cwd, env }: childProcess.SpawnOptions = Object(options);
    const place = cwd === undefined ? undefined : boot.machine.locate(String(cwd));
    if (program !== "perl") return runOnce(boot, program, (input) => execute(program, args, input, place, env));
    if (!args.join().includes("<STDIN>")) return runOnce(boot, program, () => runPerl(args.slice(1)));
    const child = newChild((chunk) => {
      for (const request of chunk.toString().split(/(?<=\n)/))
        void boot.call(false, () => serverOf(args)(request)).then((answer) => child.stdout.push(answer));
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

function runOnce(boot: Boot, program: string, action: (input: Buffer) => Result) {
  const input: Buffer[] = [];
  const child = newChild((chunk) => input.push(chunk));
  const run = async () => {
    const result = await boot.call(program === "rm", () => action(Buffer.concat(input)));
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
function startPerl(path: string, args: readonly string[]): PerlServer {
  const requests = `${path}-requests`;
  const answers = `${path}-answers`;
  childProcess.execFileSync("mkfifo", [requests, answers]);
  const redirected = ["-c", 'in=$1 out=$2; shift 2; exec perl "$@" <"$in" >"$out"', "sh", requests, answers, ...args];
  childProcess.spawn("sh", redirected, { stdio: ["ignore", "ignore", "inherit"] }).unref();
  const toPerl = fs.openSync(requests, "w");
  const fromPerl = fs.openSync(answers, "r");
  const buffer = Buffer.alloc(65_536);
  return (request) => {
    fs.writeSync(toPerl, request);
    let answer = "";
    while (!answer.endsWith("\n")) {
      const length = fs.readSync(fromPerl, buffer);
      if (length === 0) throw new Error("perl has ended");
      answer += buffer.toString("utf8", 0, length);
    }
    return answer;
  };
}
