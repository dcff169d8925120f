/** An image that stands for `redis:7`, made from this machine's programs: a lab reaches no registry. */
import { readFileSync, realpathSync } from "node:fs";
import { runCommand } from "#platform/host/run-command.ts";
import { busyboxFiles, type ImageFile, ownArchitecture, writeImage } from "#scripts/write-image.ts";

/** In Debian's package redis-tools. The first is the server, too: its name decides. */
const programs = { "redis-server": "/usr/bin/redis-check-rdb", "redis-cli": "/usr/bin/redis-cli" };
const applets = ["sh", "cp", "hostname"];

export async function writeRedisImage(path: string): Promise<void> {
  await writeImage(path, {
    name: "redis:7",
    architecture: ownArchitecture,
    createdBy: "test/lab/redis-image.ts",
    files: await programFiles(programs),
    config: { Env: ["PATH=/bin"], Cmd: ["redis-server"], WorkingDir: "/data" },
  });
}

/** Programs of this machine by their names in `/bin`, with their libraries and a shell. */
export async function programFiles(paths: Readonly<Record<string, string>>): Promise<ImageFile[]> {
  const libraries = await librariesOf(Object.values(paths));
  return [
    ...busyboxFiles(applets),
    ...Object.entries(paths).map(([name, program]) => fileFrom(`/bin/${name}`, program)),
    ...libraries.map((library) => fileFrom(library, library)),
  ];
}

function fileFrom(place: string, source: string): ImageFile {
  return { name: place.slice(1), mode: 0o755, content: readFileSync(realpathSync(source)) };
}

/** Each under the path by which the programs ask for it, their loader among them. */
async function librariesOf(paths: readonly string[]): Promise<readonly string[]> {
  const listed = await runCommand(["ldd", ...paths]);
  return [...new Set(Array.from(listed.matchAll(/(?:=> |^\s+)(\/\S+) \(/gm), ([, path = ""]) => path))];
}
