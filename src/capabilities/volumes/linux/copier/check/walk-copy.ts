/** Lists the real files of a copy. GNU find would write the access times of the directories, so Perl does it. */
import { pipeline } from "node:stream/promises";
import { OperationalError } from "#lib/errors.ts";
import { levelsMax } from "../../../board/transfer/volume-path.ts";
import { startProgram, startSort } from "../source/list-volume.ts";

/** A Perl program that prints one metadata line for each file. An unreadable file is omitted, so it counts as missing. */
const program = String.raw`
use strict; no warnings; use Config; use Fcntl;
my %numbers = (x86_64 => [217, 332], aarch64 => [61, 291]);
my ($getdents, $statx) = @{$numbers{(split /-/, $Config{archname})[0]} or die "unknown architecture $Config{archname}\n"};
my ($cwd, $no_follow, $basic_fields, $no_atime) = (-100, 0x100, 0x7ff, 01000000);
my $status = "\0" x 256;

sub visit {
  my ($parent, $name, $path, $level) = @_;
  syscall($statx, $parent, $name, $no_follow, $basic_fields, $status) == 0 or return;
  my ($links, $uid, $gid, $mode, $size, $changed, $ns, $modified) = unpack("x16 L3 S x10 Q x48 q L x4 q", $status);
  if (($mode & 0170000) != 0040000) { return print "$path//$mode $uid $gid $links $size $modified $changed $ns\0" }
  print "$path//$mode $uid $gid", $ARGV[1] ? " 1 0 $modified\0" : "\0";
  return if $level == ${levelsMax};
  my ($at, $flags, $directory) = ($level ? "/proc/self/fd/$parent/$name" : $name, O_DIRECTORY | O_NOFOLLOW);
  sysopen($directory, $at, $flags | $no_atime) or sysopen($directory, $at, $flags) or return;
  my $batch = "\0" x 32768;
  while ((my $length = syscall($getdents, fileno $directory, $batch, length $batch)) > 0) {
    for (my $offset = 0; $offset < $length; ) {
      my ($size, $child) = unpack("x16 S x Z*", substr($batch, $offset, 280));
      $offset += $size;
      visit(fileno $directory, $child, $level ? "$path/$child" : $child, $level + 1) if $child ne "." && $child ne "..";
    }
  }
}
visit($cwd, $ARGV[0], "", 0);
`;

/** Lists a copy's files as batches of status lines, in directory order. Writes nothing. */
export async function* walkCopy(
  files: string,
  signal: AbortSignal,
): AsyncGenerator<readonly string[], void, undefined> {
  const walk = startProgram("perl", ["-e", program, files], "/", signal);
  try {
    yield* splitLines(walk.child.stdout);
    await requireProgramSuccess(walk.problem, signal);
  } finally {
    walk.child.kill();
  }
}

/** Yields lines in listing order, with directory times. A large copy is sorted in files of `scratchDirectory`. */
export async function* walkCopySorted(
  files: string,
  scratchDirectory: string,
  signal: AbortSignal,
): AsyncGenerator<string, undefined, undefined> {
  const walk = startProgram("perl", ["-e", program, files, "times"], "/", signal);
  const sort = startSort(scratchDirectory, signal);
  // Ignores pipe errors: if a program ends early, its own error message has the cause.
  const feeding = pipeline(walk.child.stdout, sort.child.stdin).catch(() => {});
  try {
    for await (const lines of splitLines(sort.child.stdout)) yield* lines;
    await requireProgramSuccess(sort.problem, signal);
    await requireProgramSuccess(walk.problem, signal);
  } finally {
    walk.child.kill();
    sort.child.kill();
    await feeding;
  }
}

async function* splitLines(output: AsyncIterable<Buffer>): AsyncGenerator<readonly string[], void, undefined> {
  let rest = "";
  for await (const chunk of output) {
    const lines = (rest + chunk.toString("latin1")).split("\0");
    rest = lines.pop() ?? "";
    yield lines;
  }
}

async function requireProgramSuccess(ending: Promise<string | undefined>, signal: AbortSignal): Promise<void> {
  const problem = await ending;
  signal.throwIfAborted();
  if (problem !== undefined) throw new OperationalError(`cannot list the copy: ${problem}`);
}
