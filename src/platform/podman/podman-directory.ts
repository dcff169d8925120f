/**
 * Reads a directory of a container that does not run, with its owners and modes. Podman's own archive gives every file to the
 * container's user, and lacks the directory itself.
 */
import { lstat, readdir, readlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import type Dockerode from "dockerode";
import { z } from "zod";
import { NoSuchPathError } from "#agent/ports/runtime.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { dial } from "../docker/dial.ts";
import { callEngine } from "../docker/docker-errors.ts";
import { tarArchiver } from "../host/volumes/tar-archiver.ts";

const inspected = z.object({
  State: z.object({ StartedAt: z.string() }),
  Mounts: z.array(z.object({ Source: z.string(), Destination: z.string() })).catch([]),
});
/** The number of symbolic links that Linux follows. */
const linksMax = 40;

/** Yields the directory as a tar archive. Throws `NoSuchPathError` if `directory` is not a directory. */
export async function* readPodmanDirectory(
  docker: Dockerode,
  id: string,
  directory: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { State, Mounts } = inspected.parse(await callEngine(() => docker.getContainer(id).inspect()));
  // Podman fills a volume from the image when the container first starts.
  const volume = Date.parse(State.StartedAt) > 0 && Mounts.find((each) => join(each.Destination, ".") === directory);
  if (volume) return yield* tarArchiver.pack(volume.Source, signal, undefined);
  const post = (action: string) =>
    callEngine(() =>
      dial(docker, {
        path: `/v4.3.0/libpod/containers/${id}/${action}`,
        method: "POST",
        statusCodes: { 200: true, 204: true },
      }),
    );
  // The answer is the path as a line of text.
  const root = String(await post("mount")).trim();
  try {
    if ((await readdir(root)).length === 0)
      throw new Error(`Podman has mounted the image at ${root}, but Bramble runs in another mount namespace`);
    yield* tarArchiver.pack(await resolveDirectoryInRoot(root, directory), signal, undefined);
  } finally {
    await post("unmount");
  }
}

/** Resolves a directory inside `root`. Symlinks are followed as in the container, so none leads out of `root`. */
async function resolveDirectoryInRoot(root: string, directory: string): Promise<string> {
  const missing = new NoSuchPathError(`the image has no directory ${directory}`);
  const left = directory.split("/");
  let reached = "/";
  let links = 0;
  for (let name = left.shift(); name !== undefined; name = left.shift()) {
    const next = name === ".." ? dirname(reached) : join(reached, name);
    const found = await lstat(join(root, next)).catch((thrown: unknown) => {
      throw next !== "/" && hasErrorCode(thrown, "ENOENT") ? missing : thrown;
    });
    if (found.isDirectory()) {
      reached = next;
      continue;
    }
    links += 1;
    if (!found.isSymbolicLink() || links > linksMax) throw missing;
    const target = await readlink(join(root, next));
    if (target.startsWith("/")) reached = "/";
    left.unshift(...target.split("/"));
  }
  return join(root, reached);
}
