/** The facts about a board that the doctor's checks use. Facts that the board does not provide are undefined. */
import type { EngineName } from "#lib/engines.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import type { FilterTable } from "./packet-filter.ts";

/** The facts about the requirements of `bramble run`. */
export interface RequirementFacts {
  readonly platform: string;
  readonly uid: number;
  readonly programs: Readonly<Record<ProgramName, boolean>>;
  /** Whether the kernel has WireGuard, built in or as a module, loaded or not. */
  readonly kernelWireguard: boolean;
  readonly engineName: EngineName;
  readonly engine: "answers" | "absent" | "refused" | "silent" | "unsupported";
  /** The path of the engine's socket, or the whole `DOCKER_HOST` if that is not a path. */
  readonly engineSocket: string;
}

export const programNames = [
  "ip",
  "wg",
  "nft",
  "nsenter",
  "wireguard-go",
  "dockerd",
  "podman",
  "unbound",
  "arping",
] as const;
export type ProgramName = (typeof programNames)[number];

/** The installed programs, by their names in `programs.ts`. The version is undefined if the program prints none. */
export type InstalledPrograms = Readonly<Record<string, { readonly version: string | undefined }>>;

export interface HostFacts {
  readonly requirements: RequirementFacts;
  readonly installed: InstalledPrograms;
  readonly wanted: Wanted;
  readonly system: SystemFacts;
  readonly kernel: KernelFacts;
  readonly engine: EngineFacts | undefined;
  readonly clock: ClockFacts;
  /** Where the board keeps its data, and where its engine keeps images. */
  readonly storage: readonly StorageFacts[];
  readonly swaps: readonly SwapFacts[];
  /** Whether systemd's journal is lost at each boot. */
  readonly isJournalInMemory: boolean;
  readonly network: NetworkFacts;
  /** The tables of the board's firewalls. */
  readonly firewall: readonly FilterTable[];
  readonly power: PowerFacts;
  readonly fleet: FleetFacts;
  /** The health table of the local bramble process. */
  readonly health: readonly HealthRow[];
  /** Absent if the board is not a voter, or its fleet uses a shared broker. */
  readonly membership?: MembershipFacts;
}

/** The board's settings: from its identity file if it has one, otherwise from the command's options. */
export interface Wanted {
  readonly dataDir: string;
  readonly ports: {
    readonly api: number;
    readonly mqtt: number;
    readonly telemetry: number;
    readonly wireguard: number;
  };
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** The board's name; undefined to use the host name. */
  readonly name: string | undefined;
}

export interface SystemFacts {
  /** The model from the device tree, such as `Raspberry Pi 4 Model B Rev 1.4`. */
  readonly model: string | undefined;
  readonly kernelRelease: string;
  readonly pageBytes: number | undefined;
  readonly memoryBytes: number | undefined;
  readonly hostName: string;
  readonly machineId: string;
  /** Whether systemd runs as PID 1, so that `systemctl` works. */
  readonly hasSystemd: boolean;
  /** The entropy in the kernel's pool, in bits. */
  readonly entropyBits: number | undefined;
  readonly hasRandomDevice: boolean;
  /** The names of the OS image's known limits; empty if the system is not one of Bramble's images. */
  readonly imageLimits: readonly string[];
}

export interface KernelFacts {
  readonly cgroupVersion: 1 | 2 | undefined;
  /** Whether memory can be limited and counted. */
  readonly cgroupMemory: boolean;
  /** The file from which a Raspberry Pi's firmware reads the kernel command line at the next boot. */
  readonly bootLine: { readonly path: string; readonly text: string } | undefined;
  readonly bridgeNetfilter: ModuleState;
  /** Whether bridged packets pass through netfilter; undefined if `br_netfilter` is not loaded. */
  readonly bridgeCallsIptables: boolean | undefined;
  readonly forwardsPackets: boolean | undefined;
  /** Empty if the kernel accepts all of Bramble's rules, or if they could not be tried. */
  readonly refusedRules: readonly RefusedRules[];
}

export interface RefusedRules {
  /** Describes what fails without these rules. */
  readonly effect: string;
  /** Whether all pods need these rules. */
  readonly isEssential: boolean;
  /** The error message of nft, shown if no missing kernel option explains the refusal. */
  readonly error: string;
  readonly lacking: readonly KernelLack[];
}

/** A kernel configuration option that the refused rules need. */
export interface KernelLack {
  /** The option's name, such as `CONFIG_NFT_NAT`. */
  readonly name: string;
  readonly module: string | undefined;
  /** The option's state according to the kernel's files. `unlisted`: the kernel's module list is missing. */
  readonly state: "present" | "notBuilt" | "notInstalled" | "unlisted";
}

export type ModuleState = "loaded" | "available" | "absent";

export interface EngineFacts {
  readonly version: string;
  readonly storageDriver: string;
  readonly cgroupDriver: string;
  readonly limitsMemory: boolean;
  readonly liveRestore: boolean;
  readonly dataRoot: string;
  /** The engine's security options, such as `name=rootless` or `name=userns`. */
  readonly securityOptions: readonly string[];
  readonly inSwarm: boolean;
}

export interface ClockFacts {
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  /** The latest time that this board has confirmed; a clock that shows an earlier time is wrong. */
  readonly floorMs: number;
  readonly hasRealTimeClock: boolean;
  /** The running time synchronization service, if any. */
  readonly timeDaemon: string | undefined;
  /** Whether that service reports that it is synchronized; undefined if it cannot be queried. */
  readonly isSynchronized: boolean | undefined;
}

export type Medium = "sd" | "emmc" | "nvme" | "ssd" | "disk" | "virtual" | "memory" | "network" | "unknown";

export interface StorageFacts {
  readonly path: string;
  readonly purpose: "data" | "images";
  /** The mount point of the file system that contains `path`. */
  readonly mountPoint: string;
  readonly fileSystem: string;
  readonly isReadOnly: boolean;
  readonly medium: Medium;
  /** The disk's name, such as `mmcblk0`. */
  readonly device: string | undefined;
  readonly sizeBytes: number | undefined;
  readonly freeBytes: number | undefined;
  /** The disk's own estimate of its wear, in percent; it can exceed 100. An eMMC counts in steps of 10. */
  readonly lifeUsedPercent: number | undefined;
}

export interface SwapFacts {
  readonly path: string;
  readonly medium: Medium;
}

export interface NetworkFacts {
  readonly routes: readonly { readonly prefix: string; readonly link: string }[];
  readonly listeners: readonly Listener[];
  /** Name servers of `/etc/resolv.conf`. */
  readonly nameServers: readonly string[];
  /** The upstream servers of a stub resolver on loopback, if they are known. */
  readonly upstreamServers: readonly string[];
  /** The service, if any, that delays the engine at boot until there is a network. */
  readonly waitService: string | undefined;
  /** NetworkManager's state. `restricted` means that it runs, but ignores Bramble's interfaces. */
  readonly networkManager: "absent" | "restricted" | "unrestricted";
  /** Whether a dhcpcd runs that takes up the interfaces of pods. */
  readonly isDhcpcdUnrestricted?: boolean;
  /** The Wi-Fi interfaces that are connected. */
  readonly wifiLinks: readonly { readonly name: string; readonly savesPower: boolean | undefined }[];
}

export interface Listener {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  /** The listening address, such as `0.0.0.0`, `127.0.0.1` or `::`. */
  readonly address: string;
  readonly processId: number | undefined;
  /** The name of the listening process. */
  readonly program: string | undefined;
}

export interface PowerFacts {
  /** The firmware's throttling flags; see `checks/hardware.ts`. */
  readonly throttled: number | undefined;
  readonly isUnderVoltage: boolean | undefined;
  /** Whether the voltage has been too low at any time since boot. */
  readonly wasUnderVoltage: boolean;
  /** The hottest sensor of the processor. */
  readonly temperatureC: number | undefined;
}

/** Facts that show whether other boards can find this voter after its address changes. */
export interface MembershipFacts {
  readonly address: string;
  /** Whether the address is a DHCP lease. */
  readonly isLeased: boolean;
  /** The number of other voters that this one has on record. */
  readonly otherVoters: number;
  /** The number of voters that answer a search on the LAN; undefined if no search is possible. */
  readonly answering: number | undefined;
}

export interface FleetFacts {
  /** The board's identity; undefined if the data directory belongs to no fleet. */
  readonly identity:
    | { readonly fleet: string; readonly node: string; readonly isVoter: boolean; readonly address: string }
    | undefined;
  /** The fleet's shared broker; undefined if there is none, or if it does not answer. */
  readonly sharedBroker: { readonly url: string; readonly messageBytesMax: number } | undefined;
  /** The error, if `identity.json` exists but cannot be read. */
  readonly damage: string | undefined;
  /** The names of the entries in the data directory. */
  readonly files: readonly string[];
  /** The id of the running bramble process. */
  readonly processId: number | undefined;
  /** The network interfaces that Bramble has created. */
  readonly links: readonly string[];
  /** Other orchestrators on this machine, each with the directory that revealed it. */
  readonly others: readonly { readonly name: string; readonly path: string }[];
}
