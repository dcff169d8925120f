/** Reads the options with which the running kernel was built, and which of its modules are installed. */
import type { KernelLack } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";

export interface KernelBuild {
  stateOf(option: Pick<KernelLack, "name" | "module">): KernelLack["state"];
}

export async function readKernelBuild(root: HostRoot): Promise<KernelBuild> {
  const release = ((await root.text("/proc/sys/kernel/osrelease")) ?? "").trim();
  const config = (await root.text(`/boot/config-${release}`)) ?? (await readProcConfig(root));
  const lists = ["modules.builtin", "modules.dep"].map((list) => root.text(`/lib/modules/${release}/${list}`));
  const [builtin, installed] = await Promise.all(lists);
  const loaded = await root.names("/sys/module");
  return {
    stateOf({ name, module }) {
      const value = config === undefined ? undefined : (new RegExp(`^${name}=(.)`, "m").exec(config)?.[1] ?? "n");
      if (module !== undefined && loaded.includes(module)) return "present";
      if (value === "n") return "notBuilt";
      if (value === "y" || module === undefined) return "present";
      // The lists of modules may be missing, as in a container, which uses the host's modules.
      if (builtin === undefined || installed === undefined) return "unlisted";
      return `${builtin}${installed}`.includes(`/${module}.ko`) ? "present" : "notInstalled";
    },
  };
}

async function readProcConfig(root: HostRoot): Promise<string | undefined> {
  if (!(await root.exists("/proc/config.gz"))) return undefined;
  return root.run(["gzip", "--decompress", "--stdout", "/proc/config.gz"]).catch(() => undefined);
}
