/** The systems that the story is played on. Two of them form a fleet, so that each is the other's second board. */
import type { EngineName } from "#lib/engines.ts";

export interface System {
  /** Also its host name, and the name of its Node. */
  readonly name: string;
  readonly suite: "bookworm" | "trixie" | "testing";
  readonly architecture: "amd64" | "arm64";
  /** The last part of its address on the LAN. */
  readonly host: number;
  /** Installed before the first boot, beside the base system. */
  readonly packages: readonly string[];
  /** False boots it with `cgroup_disable=memory`, as Raspberry Pi OS does. */
  readonly hasMemoryCgroup: boolean;
  readonly kernelOptions?: readonly string[];
  readonly hasUfw: boolean;
  readonly engine: EngineName;
  readonly imageStore: "classic" | "containerd";
  /** The text of files that are added or replaced before the first boot, by their path without the leading slash. */
  readonly files?: Readonly<Record<string, string>>;
}

export const plain = {
  architecture: "amd64",
  packages: [],
  hasMemoryCgroup: true,
  hasUfw: false,
  engine: "docker",
  imageStore: "classic",
} as const;

type FleetSystems = readonly [System, ...System[]];

/** The first of each founds the fleet, and a second joins it. */
const fleets: readonly FleetSystems[] = [
  [
    { ...plain, name: "debian-12", suite: "bookworm", host: 12 },
    { ...plain, name: "debian-13", suite: "trixie", host: 13, hasMemoryCgroup: false },
  ],
  [
    {
      ...plain,
      name: "debian-testing",
      suite: "testing",
      host: 14,
      // Every installed system has mount, but here no other package depends on it.
      packages: ["ufw", "mount"],
      hasUfw: true,
      imageStore: "containerd",
    },
    // The engine is installed beforehand, because that takes many minutes on an emulated arm64 board.
    {
      ...plain,
      name: "debian-13-arm64",
      suite: "trixie",
      host: 64,
      architecture: "arm64",
      packages: ["docker.io", "docker-cli", "apparmor"],
    },
  ],
  [{ ...plain, name: "debian-13-podman", suite: "trixie", host: 23, engine: "podman" }],
];

export const boardTools = "iproute2 wireguard-tools nftables conntrack iptables procps unbound iputils-arping".split(
  " ",
);

/** An empty file masks a unit or a generator. These would only keep the emulator busy. */
export const idleUnits = {
  "etc/systemd/system/unbound.service": "",
  "etc/systemd/system/unbound-resolvconf.service": "",
  "etc/systemd/system-generators/systemd-ssh-generator": "",
};

/** The data source is that of Raspberry Pi OS. The other lines keep the test's network, keys, packages and disk. */
const cloudSettings = `datasource_list: [NoCloud, None]
datasource: {NoCloud: {seedfrom: "file:///boot/firmware"}}
network: {config: disabled}
ssh_deletekeys: false
apt: {preserve_sources_list: true}
locale: false
resize_rootfs: false
`;

/** Its cloud-init reads the first partition of a third disk, the card. The engine and tools are installed beforehand, to save time. */
export const cardSystem: System = {
  ...plain,
  name: "debian-13-cloud-init",
  suite: "trixie",
  host: 33,
  engine: "podman",
  packages: ["cloud-init", "mount", "podman", "crun", ...boardTools],
  files: {
    "etc/cloud/cloud.cfg.d/99-board.cfg": cloudSettings,
    ...idleUnits,
    "etc/fstab": `/dev/vdb /release ext4 ro,noauto 0 0
/dev/vdc1 /boot/firmware vfat x-systemd.before=cloud-init-local.service 0 0
`,
  },
};

/** It is its own NFS server. The engine and tools are installed beforehand, to save time. */
export const nfsSystem: System = {
  ...plain,
  name: "debian-12-nfs",
  suite: "bookworm",
  host: 42,
  packages: ["nfs-kernel-server", "docker.io", "apparmor", ...boardTools],
  files: idleUnits,
};

/** All fleets, or one of the systems in `names`, which are separated by commas. Throws for an unknown name. */
export function chosenFleets(names: string | undefined): readonly FleetSystems[] {
  if (names === undefined || names === "") return fleets;
  const [first = "", ...others] = new Set(names.split(","));
  return [[systemNamed(first), ...others.map(systemNamed)]];
}

function systemNamed(name: string): System {
  const systems = fleets.flat();
  const system = systems.find((each) => each.name === name);
  if (system !== undefined) return system;
  throw new Error(`There is no system '${name}': choose from ${systems.map((each) => each.name).join(", ")}`);
}

/** The tests' own address on the LAN. It is also the boards' router and resolver, and serves as neither. */
export const laptopAddress = "10.98.78.1";

export function addressOf({ host }: System): string {
  return `10.98.78.${host}`;
}
