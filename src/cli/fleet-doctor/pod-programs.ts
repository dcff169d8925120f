/**
 * The programs of the doctor's pods. They are Perl, because every Debian and Ubuntu has `perl-base`, built for the board's
 * own processor, and it needs about 1 MB. They may use only the modules of that package.
 */

/** The server answers on this port with the board's name. */
export const greetingPort = 7001;
/** The server reads `transferBytes` on this port, and sends as many back. */
export const transferPort = 7002;
const transferBytes = 65_536;

/** The Perl source of the test server. Its arguments are the board's name and the two ports. */
export const serverProgram = String.raw`
use strict; use Socket;
my ($board, @ports) = @ARGV;
$SIG{TERM} = sub { exit 0 }; $SIG{PIPE} = $SIG{CHLD} = "IGNORE";
my ($greeter, $mirror) = map {
  socket(my $s, PF_INET, SOCK_STREAM, 0) or die "socket: $!\n";
  bind($s, pack_sockaddr_in($_, INADDR_ANY)) && listen($s, 1024) or die "listen: $!\n";
  $s
} @ports;
while (1) {
  my $ready = ""; vec($ready, fileno($_), 1) = 1 for $greeter, $mirror;
  next if select($ready, undef, undef, undef) < 1;
  if (vec($ready, fileno($greeter), 1) && accept(my $c, $greeter)) { syswrite($c, "$board\n") }
  if (vec($ready, fileno($mirror), 1) && accept(my $c, $mirror)) {
    next if fork() // 1;
    alarm 20; read($c, my $data, ${transferBytes}); print $c $data; close $c; exit 0;
  }
}`;

/**
 * Arguments: the file for the results, the seconds of one try, and the attempts, which run at the same time:
 *
 * - `greet <address> <port> <board>`: the server of this board must answer;
 * - `transfer <address> <port>`: the data must return unchanged;
 * - `resolve <name> [<address>]`: the pod's name server must give this address; without one, NXDOMAIN is an answer too.
 *
 * A failed try is repeated for a while, because a new Service needs a moment to reach the board. Each attempt adds the
 * line `<index> ok` or `<index> <error>` to the file.
 */
export const clientProgram = String.raw`
use strict; use Socket;
my ($results, $seconds, @attempts) = @ARGV;
$SIG{TERM} = sub { exit 1 }; $SIG{PIPE} = "IGNORE"; $SIG{ALRM} = sub { die "timeout\n" };
sub dial {
  my ($type, $address, $port) = @_;
  socket(my $s, PF_INET, $type, 0) or die "$!\n";
  connect($s, pack_sockaddr_in($port, inet_aton($address))) or die "$!\n";
  $s
}
my %actions = (
  greet => sub {
    my $s = dial(SOCK_STREAM, @_);
    readline($s) eq "$_[2]\n" or die "wrong answer\n";
  },
  transfer => sub {
    alarm 2 * $seconds;
    my $s = dial(SOCK_STREAM, @_);
    my $data = pack("N*", 1 .. ${transferBytes / 4});
    syswrite($s, $data) or die "$!\n";
    my $back;
    defined read($s, $back, length $data) or die "$!\n";
    $back eq $data or die "wrong answer\n";
  },
  resolve => sub {
    my ($name, $address) = @_;
    open(my $conf, "<", "/etc/resolv.conf") or die "no resolv.conf\n";
    my ($server) = map { /^nameserver\s+([\d.]+)\s/ } <$conf> or die "no name server\n";
    my $s = dial(SOCK_DGRAM, $server, 53);
    my $question = join("", map { pack("C/a", $_) } split(/\./, $name)) . pack("Cnn", 0, 1, 1);
    syswrite($s, pack("n6", rand(65536), 0x100, 1, 0, 0, 0) . $question) or die "$!\n";
    sysread($s, my $reply, 1500) or die "$!\n";
    my $code = unpack("x3C", $reply) & 15;
    return if !$address && ($code == 0 || $code == 3);
    die(({2, "SERVFAIL", 3, "NXDOMAIN", 5, "REFUSED"}->{$code} // "DNS error $code") . "\n") if $code;
    index($reply, pack("n", 4) . inet_aton($address), 12 + length $question) >= 0 or die "wrong answer\n";
  },
);
for my $index (0 .. $#attempts) {
  next if fork() // die "fork: $!\n";
  my ($action, @arguments) = split(/ /, $attempts[$index]);
  my ($end, $result) = (time + 2 * $seconds - 1);
  while (1) {
    $result = eval { alarm $seconds; $actions{$action}->(@arguments); alarm 0; "ok\n" } // $@;
    alarm 0;
    last if $result eq "ok\n" || time >= $end;
    select(undef, undef, undef, 0.25);
  }
  open(my $file, ">>", $results) or die "$results: $!\n";
  syswrite($file, "$index $result") or die "$results: $!\n";
  exit 0;
}
1 while wait > 0;`;

/** The Perl source of the volume test. It writes a file in the given directory, syncs it, and reads it back. */
export const volumeProgram = String.raw`
use strict; use IO::Handle;
$SIG{TERM} = sub { exit 1 };
my ($path, $data) = ("$ARGV[0]/proof", pack("N*", 1 .. 1024));
my ($file, $back);
open($file, ">", $path) && syswrite($file, $data) == length($data) && $file->sync && close($file)
  or die "writing to the volume failed: $!\n";
open($file, "<", $path) && defined(read($file, $back, 8192)) or die "reading from the volume failed: $!\n";
$back eq $data or die "the volume returned other data than was written\n";`;

/** Parses the client's output: an error or undefined for each of `count` tests. Undefined if a line is missing. */
export function readResults(text: string, count: number): readonly (string | undefined)[] | undefined {
  const lines = new Map(Array.from(text.matchAll(/^(\d+) (.+)$/gm), ([, index, result]) => [Number(index), result]));
  const results = Array.from({ length: count }, (_, index) => lines.get(index));
  return results.includes(undefined) ? undefined : results.map((result) => (result === "ok" ? undefined : result));
}
