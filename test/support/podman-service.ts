/** Podman's service with the settings of an installed board, for a lab or a test. Neither has systemd. */
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { conmonScript, podmanSettings } from "../../src/platform/podman/podman-files.ts";
import { fetchPodman } from "../lab/lab-systems.ts";

/** Writes its files into `directory`. `flags` are further ones of the `podman` command. */
export async function podmanService(
  directory: string,
  system: string,
  runtime: "crun" | "runc",
  flags: readonly string[] = [],
): Promise<{ readonly command: readonly [string, ...string[]]; readonly socketPath: string }> {
  const programs = (await fetchPodman(system)) ?? "/usr/bin";
  const settings = join(directory, "podman.conf");
  const conmon = join(directory, "conmon");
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
  await mkdir(scratch, { recursive: true });
  await writeFile(settings, `${podmanSettings}${own.join("\n")}\n`);
  await writeFile(conmon, conmonScript.replaceAll("exec conmon", `exec ${programs}/conmon`), { mode: 0o755 });
  const podman = [join(programs, "podman"), `--conmon=${conmon}`, ...flags];
  const service = ["system", "service", "--time=0", `unix://${socketPath}`];
  return { command: ["env", `CONTAINERS_CONF=${settings}`, `TMPDIR=${scratch}`, ...podman, ...service], socketPath };
}
