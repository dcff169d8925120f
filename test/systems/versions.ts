/** The table of what each system ran with. */
import type { Board } from "./virtual-machine.ts";

const ofPackage = (name: string) => `dpkg-query --show --showformat='\${source:Upstream-Version}' ${name}`;
const columns: Readonly<Record<string, string>> = {
  system: "uname -n",
  kernel: "uname -r",
  cgroup: `docker info --format 'v{{.CgroupVersion}}, {{.CgroupDriver}}{{if not .MemoryLimit}}, no memory{{end}}' 2>/dev/null ||
    podman info --format '{{.Host.CgroupsVersion}}, {{.Host.CgroupManager}}'`,
  engine: `docker info --format '{{.ServerVersion}}, {{.Driver}}' 2>/dev/null ||
    podman info --format 'Podman {{.Version.Version}}, {{.Store.GraphDriverName}}'`,
  nft: ofPackage("nftables"),
  unbound: ofPackage("unbound"),
  HAProxy: ofPackage("haproxy"),
  conntrack: ofPackage("conntrack"),
  iproute2: ofPackage("iproute2"),
};

/** One row of the table; a program that is not installed has a dash. */
export async function versionsOf({ run }: Board): Promise<string[]> {
  const lines = Object.values(columns).map((command) => `echo "$(${command} 2>/dev/null)"`);
  return (await run(lines.join("; "))).split("\n", lines.length).map((cell) => cell || "-");
}

/** In Markdown. */
export function versionTable(rows: readonly (readonly string[])[]): string {
  const names = Object.keys(columns);
  return [names, names.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
