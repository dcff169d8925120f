import type { Medium, StorageFacts, SwapFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { emmcLifeUsedPercent, smartCommand, smartLifeUsedPercent } from "../measurements/disk-life.ts";

interface Mount {
  /** The device number as `major:minor`, such as `179:2`. */
  readonly device: string;
  readonly point: string;
  readonly isReadOnly: boolean;
  readonly fileSystem: string;
}

const networkFileSystems = /^(nfs4?|cifs|smb3|9p|ceph|fuse\.(sshfs|glusterfs))$/;

export async function readStorageFacts(
  root: HostRoot,
  { path, purpose }: Pick<StorageFacts, "path" | "purpose">,
): Promise<StorageFacts> {
  const mount = findMountOfPath(await readMounts(root), path);
  const { medium, device } = await detectMedium(root, mount);
  const space = await root.space(path);
  return {
    path,
    purpose,
    mountPoint: mount?.point ?? "/",
    fileSystem: mount?.fileSystem ?? "an unknown file system",
    isReadOnly: mount?.isReadOnly ?? false,
    medium,
    device,
    sizeBytes: space?.sizeBytes,
    freeBytes: space?.freeBytes,
    lifeUsedPercent: device === undefined ? undefined : await readDiskWearPercent(root, device, medium),
  };
}

/** The disk under a path, and its kind. */
export async function findDiskOfPath(root: HostRoot, path: string): Promise<MediumOfDisk> {
  return detectMedium(root, findMountOfPath(await readMounts(root), path));
}

export async function readSwaps(root: HostRoot): Promise<readonly SwapFacts[]> {
  const mounts = await readMounts(root);
  const rows = ((await root.text("/proc/swaps")) ?? "").split("\n").slice(1);
  const paths = rows.flatMap((row) => row.split(/\s+/)[0] || []);
  return Promise.all(
    paths.map(async (path) => {
      const [, name] = /^\/dev\/([^/]+)$/.exec(path) ?? [];
      const { medium } =
        name === undefined
          ? await detectMedium(root, findMountOfPath(mounts, path))
          : await mediumOfDisk(root, diskOfPartition(name), "");
      return { path, medium };
    }),
  );
}

/** Parses `/proc/self/mountinfo`; see proc_pid_mountinfo(5). */
async function readMounts(root: HostRoot): Promise<readonly Mount[]> {
  const lines = ((await root.text("/proc/self/mountinfo")) ?? "").split("\n");
  return lines.flatMap((line) => {
    const [before = "", after = ""] = line.split(" - ");
    const [, , device, , point, options] = before.split(" ");
    const [fileSystem, , superOptions = ""] = after.split(" ");
    if (device === undefined || point === undefined || options === undefined || fileSystem === undefined) return [];
    const isReadOnly = [...options.split(","), ...superOptions.split(",")].includes("ro");
    return [{ device, point: unescapeMountPoint(point), isReadOnly, fileSystem }];
  });
}

/** Finds the deepest mount that contains `path`. Of several at one mount point, the last hides the others. */
function findMountOfPath(mounts: readonly Mount[], path: string): Mount | undefined {
  const holding = mounts.filter(({ point }) => path === point || path.startsWith(point === "/" ? "/" : `${point}/`));
  return holding.reduce<Mount | undefined>(
    (deepest, mount) => (mount.point.length >= (deepest?.point.length ?? 0) ? mount : deepest),
    undefined,
  );
}

type MediumOfDisk = { readonly medium: Medium; readonly device: string | undefined };

async function detectMedium(root: HostRoot, mount: Mount | undefined): Promise<MediumOfDisk> {
  if (mount === undefined) return { medium: "unknown", device: undefined };
  const { fileSystem, device } = mount;
  if (/^(tmpfs|ramfs|rootfs)$/.test(fileSystem)) return { medium: "memory", device: undefined };
  if (fileSystem === "overlay") return { medium: await mediumOfOverlay(root), device: undefined };
  if (networkFileSystems.test(fileSystem)) return { medium: "network", device: undefined };
  const place = (await root.link(`/sys/dev/block/${device}`)) ?? "";
  const name = /\/block\/([^/]+)/.exec(place)?.[1];
  return name === undefined ? { medium: "unknown", device: undefined } : mediumOfDisk(root, name, place);
}

/** An overlay root set up at boot stores its writes in memory. The medium of other overlays is unknown. */
async function mediumOfOverlay(root: HostRoot): Promise<Medium> {
  const commandLine = (await root.text("/proc/cmdline")) ?? "";
  return /(^|\s)(boot=overlay|overlayroot=(?!disabled))/.test(commandLine) ? "memory" : "unknown";
}

/** Detects a disk's type of storage. `place` is its path under `/sys/devices`, if known. */
async function mediumOfDisk(root: HostRoot, name: string, place: string): Promise<MediumOfDisk> {
  const known = (medium: Medium) => ({ medium, device: name });
  if (/^(zram|ram)/.test(name)) return known("memory");
  if (name.startsWith("nvme")) return known("nvme");
  if (name.startsWith("mmcblk")) {
    const type = (await root.text(`/sys/block/${name}/device/type`))?.trim();
    return known(type === "MMC" ? "emmc" : "sd");
  }
  if (/^(vd|xvd)/.test(name)) return known("virtual");
  if (/^(dm-|md)/.test(name)) {
    const [below] = await root.names(`/sys/block/${name}/slaves`);
    if (below !== undefined) return mediumOfDisk(root, diskOfPartition(below), place);
  }
  const rotational = (await root.text(`/sys/block/${name}/queue/rotational`))?.trim();
  if (rotational === undefined) return known("unknown");
  return known(rotational === "1" ? "disk" : "ssd");
}

/** Returns the disk of a partition: `mmcblk0` for `mmcblk0p2`, `sda` for `sda2`. */
function diskOfPartition(name: string): string {
  return /^(mmcblk\d+|nvme\d+n\d+)p\d+$/.exec(name)?.[1] ?? /^([shv]d[a-z]+)\d+$/.exec(name)?.[1] ?? name;
}

async function readDiskWearPercent(root: HostRoot, device: string, medium: Medium): Promise<number | undefined> {
  if (medium === "emmc") return emmcLifeUsedPercent((await root.text(`/sys/block/${device}/device/life_time`)) ?? "");
  if (medium !== "nvme" && medium !== "ssd") return undefined;
  return smartLifeUsedPercent(await root.run(smartCommand(device)).catch(() => ""));
}

/** Decodes the octal escapes in a mount point, such as `\040` for a space. */
function unescapeMountPoint(point: string): string {
  return point.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
