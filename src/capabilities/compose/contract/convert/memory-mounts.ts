/** Mounts in memory: `tmpfs`, and `shm_size`. */
import { tmpfsOptionsKey } from "../annotations.ts";
import { tmpfsOptionPattern } from "../mount-settings.ts";
import { resolvePath } from "../project-files.ts";
import { parseByteSize } from "../units.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, formatByteQuantity, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

function addMemoryVolume(mountPath: string, bytes: number, pod: DraftPod) {
  let name = toKubernetesName(mountPath);
  while (pod.volumes.has(name)) name = toKubernetesName(`${name}-memory`);
  pod.volumes.set(name, {
    emptyDir: { medium: "Memory", sizeLimit: bytes > 0 ? formatByteQuantity(bytes) : undefined },
  });
  return { name, mountPath };
}

export function convertSharedMemory(size: Value, pod: DraftPod): Fields {
  const mount = addMemoryVolume("/dev/shm", parseByteSize(size), pod);
  pod.addToJsonAnnotation(tmpfsOptionsKey, mount.name, ["noexec"]);
  return mount;
}

/** Converts an item of a service's `tmpfs`, such as `/run:size=8m,uid=1000`. */
export function convertTmpfsItem(item: Value, pod: DraftPod, conversion: Conversion): Fields {
  const [path = "", options = ""] = item.text().split(":");
  return addTmpfs(item, resolvePath("/", path), options.split(","), pod, conversion);
}

/** Converts an item of a service's `volumes` that has the type `tmpfs`. */
export function convertTmpfsVolume(volume: Value, pod: DraftPod, conversion: Conversion): Fields {
  const size = volume.get("tmpfs", "size");
  const mode = volume.get("tmpfs", "mode");
  const options = [
    size === undefined ? "" : `size=${Math.max(0, parseByteSize(size))}`,
    mode === undefined ? "" : `mode=${(mode.asCount() & 0o7777).toString(8)}`,
    volume.get("read_only")?.asBoolean() ? "ro" : "",
  ];
  return addTmpfs(volume, volume.getRequired("target").text(), options, pod, conversion);
}

/** `written` are mount options. The last one of a kind counts. */
export function addTmpfs(
  at: Value,
  path: string,
  written: readonly string[],
  pod: DraftPod,
  conversion: Conversion,
): Fields {
  const size = written.findLast((option) => /^size=\d+[kmg]?b?$/i.test(option));
  const options = written.filter((option) => !["", "ro", "defaults", size].includes(option));
  const known = options.filter((option) => tmpfsOptionPattern.test(option));
  const unknown = options.filter((option) => !known.includes(option));
  if (unknown.length > 0) conversion.note(at, `the tmpfs options ${unknown.join(",")} have no effect: remove them`);
  const mount = addMemoryVolume(path, size === undefined ? 0 : parseByteSize(at, size.slice("size=".length)), pod);
  // Docker's default comes first, because the last option counts.
  pod.addToJsonAnnotation(tmpfsOptionsKey, mount.name, ["noexec", ...known]);
  return { ...mount, readOnly: written.includes("ro") || undefined };
}
