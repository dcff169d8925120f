/** Measures the engine's image disk, and the disk use of containers. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type Dockerode from "dockerode";
import { z } from "zod";
import type { DiskUse } from "#agent/ports/machine.ts";
import { directoryUse } from "../host/volumes/directory-use.ts";
import { callIgnoringStatuses } from "./docker-errors.ts";
import { type EngineInfo, usesContainerdStore } from "./engine-traits.ts";

const sizedContainers = z.array(z.object({ Id: z.string(), SizeRw: z.number().catch(0) }));
const layerFacts = z.object({
  State: z.object({ Pid: z.int() }).catch({ Pid: 0 }),
  GraphDriver: z
    .object({ Data: z.object({ UpperDir: z.string() }) })
    .optional()
    .catch(undefined),
});

const systemSocket = "/run/containerd/containerd.sock";

/**
 * The directory with the images and the containers' layers. The containerd store ignores the engine's `data-root`, unless
 * the engine has started a containerd of its own. `root` is `/` on a board.
 */
export async function imageDirectory(info: EngineInfo, root = "/"): Promise<string> {
  const { DockerRootDir: dataRoot, Containerd: containerd } = info;
  if (!usesContainerdStore(info)) return dataRoot;
  const exists = (path: string) => existsSync(join(root, path));
  // Docker before version 27 does not report the socket. It uses the system's socket if that exists.
  const isOfSystem = containerd === undefined ? exists(systemSocket) : containerd.Address.endsWith(systemSocket);
  const configuration = await readFile(join(root, "etc/containerd/config.toml"), "utf8").catch(() => "");
  // Reads only the top level, because plug-in tables have keys with the same name.
  const [topLevel = ""] = configuration.split(/^\s*\[/m);
  const ofSystem = /^\s*root\s*=\s*["']([^"']+)["']/m.exec(topLevel)?.[1] ?? "/var/lib/containerd";
  return [...(isOfSystem ? [] : [join(dataRoot, "containerd/daemon")]), ofSystem].find(exists) ?? dataRoot;
}

/** The disk use of containers' writable layers and logs, by id. Covers all containers unless `ids` is given. */
export async function containersDiskUse(
  docker: Dockerode,
  { DockerRootDir: dataRoot }: EngineInfo,
  ids: readonly string[] | undefined,
): Promise<ReadonlyMap<string, DiskUse>> {
  const named = ids === undefined ? {} : { filters: { id: [...ids] } };
  const all = sizedContainers.parse(await docker.listContainers({ all: true, size: true, ...named }));
  const uses = all.map(async ({ Id: id, SizeRw: bytes }) => {
    const log = await directoryUse(join(dataRoot, "containers", id));
    const layer = await findWritableLayer(docker, id);
    const own = layer === undefined ? { bytes, inodes: 0 } : await directoryUse(layer);
    return [id, { bytes: log.bytes + Math.max(bytes, own.bytes), inodes: log.inodes + own.inodes }] as const;
  });
  return new Map(await Promise.all(uses));
}

/** Finds a container's writable layer. With the containerd store, reads the path from the container's mount table. */
async function findWritableLayer(docker: Dockerode, id: string): Promise<string | undefined> {
  const answer = await callIgnoringStatuses([404, 409], () => docker.getContainer(id).inspect());
  const { State: state, GraphDriver: driver } = layerFacts.parse(answer ?? {});
  if (driver !== undefined || state.Pid === 0) return driver?.Data.UpperDir;
  const mounts = await readFile(`/proc/${state.Pid}/mounts`, "utf8").catch(() => "");
  return /^\S+ \/ overlay \S*\bupperdir=(\/[^,\s]+)/m.exec(mounts)?.[1];
}
