/** The programs that Bramble runs on a board. `docs/requirements.md` shows this table, and a test keeps the two equal. */
import type { EngineName } from "#lib/engines.ts";

export interface Program {
  readonly name: string;
  readonly debianPackage: string;
  readonly use: string;
  /** Absent if any version works. */
  readonly versions?: VersionRange;
}

/** The supported versions. Only as many numbers are compared as the limit has: 3.2.26 is not newer than 3.2. */
export interface VersionRange {
  readonly oldest: string;
  readonly newestTried: string;
  /** The argument that prints the program's version, and a pattern to extract it. Absent for engines: their API has it. */
  readonly asked?: readonly [argument: string, pattern: RegExp];
}

function versionRange(oldest: string, newestTried: string, argument: string, before: string): VersionRange {
  return { oldest, newestTried, asked: [argument, new RegExp(String.raw`${before}(\d+(?:\.\d+)*)`)] };
}

export const engineVersions: Readonly<Record<EngineName, VersionRange>> = {
  docker: { oldest: "20.10", newestTried: "28.5" },
  podman: { oldest: "4.3", newestTried: "5.4" },
};

export const programs: readonly Program[] = [
  { name: "dockerd", debianPackage: "docker.io", use: "containers", versions: engineVersions.docker },
  {
    name: "nft",
    debianPackage: "nftables",
    use: "Services, NetworkPolicies and the pod network",
    versions: versionRange("1.0.2", "1.1.7", "--version", "nftables v"),
  },
  {
    name: "ip",
    debianPackage: "iproute2",
    use: "the pod network",
    versions: versionRange("5.15", "7.2", "-V", "iproute2-"),
  },
  {
    name: "wg",
    debianPackage: "wireguard-tools",
    use: "traffic between boards",
    versions: versionRange("1.0", "1.0", "--version", "wireguard-tools v"),
  },
  { name: "wireguard-go", debianPackage: "wireguard-go", use: "kernels without WireGuard" },
  {
    name: "conntrack",
    debianPackage: "conntrack",
    use: "ending connections to removed pods, and those that a policy forbids",
    versions: versionRange("1.4.6", "1.4.9", "--version", "conntrack v"),
  },
  {
    name: "iptables",
    debianPackage: "iptables",
    use: "letting pods' packets pass the engine's rules",
    versions: versionRange("1.8", "1.8", "--version", "iptables v"),
  },
  {
    name: "unbound",
    debianPackage: "unbound",
    use: "names in pods",
    versions: versionRange("1.13", "1.26", "-V", "Version "),
  },
  { name: "arping", debianPackage: "iputils-arping", use: "Services' addresses on the LAN" },
  { name: "nsenter", debianPackage: "util-linux", use: "the pod network" },
  { name: "sysctl", debianPackage: "procps", use: "the kernel's network settings" },
  { name: "mount", debianPackage: "mount", use: "volumes" },
  { name: "iw", debianPackage: "iw", use: "the name and signal of a board's Wi-Fi" },
  {
    name: "haproxy",
    debianPackage: "haproxy",
    use: "Ingresses",
    versions: versionRange("2.4", "3.2", "-v", "HA-?Proxy version "),
  },
  { name: "openssl", debianPackage: "openssl", use: "the default certificate of Ingresses" },
  {
    name: "lego",
    debianPackage: "lego",
    use: "ordered certificates",
    versions: versionRange("4.9", "4.35", "--version", "lego version v?"),
  },
  { name: "git", debianPackage: "git", use: "ManifestSources and gitRepo volumes" },
  { name: "kustomize", debianPackage: "kustomize", use: "kustomizations in ManifestSources" },
  { name: "ssh", debianPackage: "openssh-client", use: "ManifestSources over SSH, and backups over SFTP" },
  {
    name: "restic",
    debianPackage: "restic",
    use: "backups",
    versions: versionRange("0.14", "0.18", "version", "restic "),
  },
  { name: "mount.nfs", debianPackage: "nfs-common", use: "NFS volumes" },
  { name: "podman", debianPackage: "podman", use: "containers, instead of Docker", versions: engineVersions.podman },
  { name: "crun", debianPackage: "crun", use: "Podman's containers" },
];

/** Undefined for a program that is not in the table. */
export function debianPackageOf(name: string): string | undefined {
  return programs.find((program) => program.name === name)?.debianPackage;
}

/** Compares a version with the supported range. A text that does not begin with a number counts as `tried`. */
export function classifyVersion(version: string, { oldest, newestTried }: VersionRange): "older" | "tried" | "newer" {
  if (compareVersions(version, oldest) < 0) return "older";
  return compareVersions(version, newestTried) > 0 ? "newer" : "tried";
}

/** Compares two versions by the first number that differs; NaN if that number is missing or invalid. */
function compareVersions(version: string, limit: string): number {
  const parts = version.split(".");
  const differences = limit.split(".").map((part, index) => Number.parseInt(parts[index] ?? "", 10) - Number(part));
  return differences.find((each) => each !== 0) ?? 0;
}
