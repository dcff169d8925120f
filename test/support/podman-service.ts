/** Podman's service with the settings of an installed board, for a lab or a test. Neither has systemd. */
import { mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onDemandScript } from "#platform/podman/on-demand-script.ts";
import {
  conmonScript,
  eventLogLink,
  idleSeconds,
  podmanEnvironment,
  podmanFlags,
  podmanSettings,
} from "#platform/podman/podman-files.ts";
import { fetchPodman } from "#test/lab/lab-systems.ts";

/** Does the work of the socket unit: listens at the first argument, and passes the socket to the command that follows. */
const socketUnit = `use Socket;
my $path = shift;
unlink $path;
$^F = 3;
socket(S, AF_UNIX, SOCK_STREAM, 0) && bind(S, sockaddr_un($path)) && listen(S, SOMAXCONN) or die "$path: $!";
fileno(S) == 3 or die "descriptor 3 is in use";
$ENV{LISTEN_FDS} = 1;
exec @ARGV or die $!`;

interface ServiceOptions {
  /** Further flags of the `podman` command. */
  readonly flags?: readonly string[];
  /** Podman's `--tmpdir`. */
  readonly runDirectory?: string;
  readonly restAfterSeconds?: number | undefined;
}

/** Writes its files into `directory`. */
export async function podmanService(
  directory: string,
  system: string,
  runtime: "crun" | "runc",
  { flags = [], runDirectory = "/run/libpod", restAfterSeconds = idleSeconds }: ServiceOptions = {},
): Promise<{ readonly command: readonly [string, ...string[]]; readonly socketPath: string }> {
  const programs = (await fetchPodman(system)) ?? "/usr/bin";
  const settings = join(directory, "podman.conf");
  const conmon = join(directory, "conmon");
  const onDemand = join(directory, "podman-on-demand");
  const scratch = join(directory, "podman-scratch");
  const socketPath = join(directory, "podman.sock");
  const own = [
    'cgroup_manager = "cgroupfs"',
    // The usual locks are in the machine's shared memory.
    'lock_type = "file"',
    `helper_binaries_dir = ["${programs}", "/usr/lib/podman"]`,
    `runtime = "${runtime === "crun" ? join(programs, runtime) : runtime}"`,
  ];
  await rm(socketPath, { force: true });
  await rm(eventLogLink(socketPath), { force: true });
  await symlink(join(runDirectory, "events/events.log"), eventLogLink(socketPath));
  await writeFile(onDemand, onDemandScript);
  await mkdir(scratch, { recursive: true });
  await writeFile(settings, `${podmanSettings}${own.join("\n")}\n`);
  await writeFile(conmon, conmonScript.replaceAll("exec conmon", `exec ${programs}/conmon`), { mode: 0o755 });
  const podman = [join(programs, "podman"), podmanFlags, `--conmon=${conmon}`, ...flags];
  const service = ["system", "service", `--time=${restAfterSeconds}`];
  const environment = [podmanEnvironment, `CONTAINERS_CONF=${settings}`, `TMPDIR=${scratch}`];
  return {
    command: ["env", ...environment, "perl", "-e", socketUnit, socketPath, "perl", onDemand, ...podman, ...service],
    socketPath,
  };
}
