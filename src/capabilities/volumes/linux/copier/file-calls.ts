/**
 * The system calls for files that Node lacks, made by one small Perl process
 * (`docs/decisions/copies-with-programs.md`). It reaches files through this process's descriptors, so it resolves no
 * path that a pod could change.
 */
import { readlinkSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { createInterface } from "node:readline";
import { getSystemErrorMessage, getSystemErrorName } from "node:util";
import { hasErrorCode, OperationalError } from "#lib/errors.ts";
import { type StartedProcess, startProcess } from "#platform/host/child-process.ts";
import { missingProgramError, searchPath } from "#platform/host/run-command.ts";
import type { Attributes } from "../../board/transfer/messages.ts";

/** The Perl program. Each request is a line with call, descriptor and arguments; each answer has errno and result. */
const program = String.raw`
use strict; use Config; use Errno;
my %numbers = (
  x86_64 => [188, 191, 194, 197, 280, 285, 259, 306, 277, 221],
  aarch64 => [5, 8, 11, 14, 88, 47, 33, 267, 84, 223],
);
my ($setxattr, $getxattr, $listxattr, $removexattr, $utimensat, $fallocate, $mknodat, $syncfs, $sync_file_range, $fadvise) =
  @{$numbers{(split /-/, $Config{archname})[0]} or die "unknown architecture $Config{archname}\n"};
my ($cwd, $omit, $seek_data, $punch_hole, $write_and_wait, $dont_need) = (-100, (1 << 30) - 2, 3, 3, 7, 4);
my $buffer = "\0" x 65536;

sub fail { die [$! + 0] }
sub call { my $number = shift; my $result = syscall($number, @_); $result < 0 ? fail : $result }
sub opened { sysopen(my $file, $_[0], $_[1]) or fail; $file }
sub names {
  my $length = syscall($listxattr, $_[0], $buffer, length $buffer);
  $length >= 0 ? sort(split /\0/, substr($buffer, 0, $length)) : $! == Errno::EOPNOTSUPP ? () : fail;
}
sub set_time { call($utimensat, $cwd, $_[0], my $times = pack("q4", 0, $omit, $_[1], $_[2]), 0) }
sub next_data { my $at = sysseek($_[0], $_[1], $seek_data); defined $at ? $at + 0 : $! == Errno::ENXIO ? -1 : fail }

my %calls = (
  extended => sub {
    my ($path, @pairs) = @_;
    for my $name (names($path)) {
      my $length = syscall($getxattr, $path, $name, $buffer, length $buffer);
      $length >= 0 ? push(@pairs, $name, substr($buffer, 0, $length)) : $! == Errno::ENODATA || fail;
    }
    unpack("H*", pack("(N/a*)*", @pairs));
  },
  attributes => sub {
    my ($path, $uid, $gid, $permissions, $seconds, $nanoseconds, $extended) = @_;
    my %wanted = unpack("(N/a*)*", pack("H*", $extended));
    # First, because it clears setuid bits and capabilities.
    chown($uid, $gid, $path) or fail;
    # A label of a security module cannot be removed.
    for my $name (names($path)) { exists $wanted{$name} or $name =~ /^security\.(?!capability)/ or call($removexattr, $path, $name) }
    while (my ($name, $value) = each %wanted) { call($setxattr, $path, $name, $value, length $value, 0) }
    my $is_link = ((stat $path)[2] & 0170000) == 0120000;
    $is_link or chmod($permissions, $path) or fail;
    set_time($path, $seconds, $nanoseconds);
  },
  time => \&set_time,
  data => sub { next_data(opened($_[0], 0), $_[1]) },
  settle => sub { my $file = opened($_[0], 0); next_data($file, 0); call($sync_file_range, fileno $file, 0, 0, $write_and_wait) },
  uncache => sub { my $file = opened($_[0], 0); call($fadvise, fileno $file, 0, 0, $dont_need) },
  punch => sub { my $file = opened($_[0], 1); call($fallocate, fileno $file, $punch_hole, $_[1] + 0, $_[2] + 0) },
  node => sub { call($mknodat, $cwd, my $path = "$_[0]/$_[1]", $_[2] + 0, $_[3] + 0) },
  sync => sub { my $file = opened($_[0], 0); call($syncfs, fileno $file) },
);

$| = 1;
while (my $line = <STDIN>) {
  my ($name, $descriptor, @arguments) = split " ", $line;
  my $result = eval { $calls{$name}->("/proc/$ARGV[0]/fd/$descriptor", @arguments) };
  print $@ ? (ref $@ ? $@->[0] : Errno::EINVAL) . "\n" : "0 $result\n";
}
`;

/** Makes system calls through Perl, started on first use. Errors have a `code`, like those of `node:fs`. */
export class FileCalls implements Disposable {
  #child: StartedProcess["child"] | undefined;
  #ended: Error | undefined;
  readonly #waiting: PromiseWithResolvers<string>[] = [];

  /** Returns the file's extended attributes, encoded like `Attributes.extended`. */
  extendedAttributes(file: FileHandle): Promise<string> {
    return this.#runSystemCall("extended", file);
  }

  /** Sets owner, mode, time and extended attributes, and removes all other extended attributes. */
  async setAttributes(file: FileHandle, { uid, gid, permissions, modifiedNs, extended }: Attributes): Promise<void> {
    await this.#runSystemCall("attributes", file, uid, gid, permissions, ...toTimespec(modifiedNs), extended);
  }

  async setTime(file: FileHandle, modifiedNs: string): Promise<void> {
    await this.#runSystemCall("time", file, ...toTimespec(modifiedNs));
  }

  /** The first offset from `at` on that is not in a hole. */
  async nextData(file: FileHandle, at: number): Promise<number | undefined> {
    const found = Number(await this.#runSystemCall("data", file, at));
    return found < 0 ? undefined : found;
  }

  /**
   * Ensures that every later write changes the file's times. A seek waits for any write in progress. Flushing dirty
   * pages makes the next write to a mapped page cause a page fault, which updates the times.
   */
  async waitForWrites(file: FileHandle): Promise<void> {
    await this.#runSystemCall("settle", file);
  }

  /** Drops the file from the page cache, so that the next read comes from the disk. */
  async dropCache(file: FileHandle): Promise<void> {
    await this.#runSystemCall("uncache", file);
  }

  async punchHole(file: FileHandle, at: number, length: number): Promise<void> {
    await this.#runSystemCall("punch", file, at, length);
  }

  /** Creates a FIFO, socket or device file with mknodat(2). `mode` includes the file type. */
  async makeNode(directory: FileHandle, name: number, mode: number, device: number): Promise<void> {
    await this.#runSystemCall("node", directory, name, mode, device);
  }

  async syncFileSystem(directory: FileHandle): Promise<void> {
    await this.#runSystemCall("sync", directory);
  }

  [Symbol.dispose](): void {
    this.#child?.stdin.end();
  }

  async #runSystemCall(
    name: string,
    { fd }: FileHandle,
    ...args: readonly (string | number | bigint)[]
  ): Promise<string> {
    if (this.#ended !== undefined) throw this.#ended;
    this.#child ??= this.#startPerl();
    const answer = Promise.withResolvers<string>();
    this.#waiting.push(answer);
    const { stdin } = this.#child;
    // Batches the calls of one event loop turn, so that they wake the Perl process only once.
    if (stdin.writableCorked === 0) {
      stdin.cork();
      setImmediate(() => stdin.uncork());
    }
    stdin.write(`${name} ${fd} ${args.join(" ")}\n`);
    const [errno, result = ""] = (await answer.promise).split(" ");
    if (errno === "0") return result;
    const code = getSystemErrorName(-Number(errno));
    throw Object.assign(new Error(`${code}: ${getSystemErrorMessage(-Number(errno))}, ${name}`), { code });
  }

  #startPerl(): StartedProcess["child"] {
    const options = { env: { PATH: searchPath() }, stderrMax: 500 };
    const { child, ended } = startProcess(["perl", "-e", program, readlinkSync("/proc/self")], options);
    void ended.then(({ status, killedBy, error, stderr }) => {
      const failure = error ?? new OperationalError(`perl ended with ${killedBy ?? status} ${stderr}`);
      this.#ended = hasErrorCode(failure, "ENOENT") ? missingProgramError("perl") : failure;
      for (const answer of this.#waiting.splice(0)) answer.reject(this.#ended);
    });
    createInterface(child.stdout).on("line", (line) => this.#waiting.shift()?.resolve(line));
    return child;
  }
}

function toTimespec(ns: string): readonly [seconds: bigint, nanoseconds: bigint] {
  const second = 1_000_000_000n;
  const rest = ((BigInt(ns) % second) + second) % second;
  return [(BigInt(ns) - rest) / second, rest];
}
