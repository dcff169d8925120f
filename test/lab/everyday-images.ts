/** Node-RED and PostgreSQL in images that behave like the official ones: with a VOLUME, an EXPOSE, and a user other than root. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { runLongCommand } from "#platform/host/run-command.ts";
import { type ImageFile, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { postgresDirectory } from "#test/support/postgres-programs.ts";
import { programFiles } from "./redis-image.ts";

export const nodeRedImage = "nodered/node-red:4";
export const postgresImage = `postgres:${basename(postgresDirectory)}`;

const createdBy = "test/lab/everyday-images.ts";
const nodeRedCache = "/var/cache/bramble-node-red-4";
const postgresData = "/var/lib/postgresql/data";

const startPostgres = `
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  [ -n "$POSTGRES_PASSWORD" ] || { echo "A new database needs POSTGRES_PASSWORD." >&2; exit 1; }
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --no-locale --no-sync --wal-segsize=1 --auth=scram-sha-256 --pwfile=/tmp/password || exit
  echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
fi
exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp -c jit=off`;

export async function writeNodeRedImage(path: string): Promise<void> {
  await writeImage(path, {
    name: nodeRedImage,
    architecture: ownArchitecture,
    createdBy,
    files: [
      ...(await programFiles({ node: process.execPath })),
      ...readTree(await fetchNodeRed(), "usr/src/node-red"),
      { name: "etc/passwd", mode: 0o644, content: "node-red:x:1000:1000::/usr/src/node-red:/bin/sh\n" },
      { name: "data/", mode: 0o755, owner: 1000 },
    ],
    config: {
      Env: ["PATH=/bin"],
      Entrypoint: ["node", "node_modules/node-red/red.js", "--userDir", "/data"],
      User: "node-red",
      WorkingDir: "/usr/src/node-red",
      Volumes: { "/data": {} },
      ExposedPorts: { "1880/tcp": {} },
    },
  });
}

export async function writeEmptyPostgresImage(path: string): Promise<void> {
  const programs = ["postgres", "initdb"].map((name) => [name, join(postgresDirectory, "bin", name)]);
  const modules = ["plpgsql.so", "dict_snowball.so"].map((name) => ({
    name: `lib/${name}`,
    mode: 0o644,
    content: readFileSync(join(postgresDirectory, "lib", name)),
  }));
  const share = `/usr/share/postgresql/${basename(postgresDirectory)}`;
  await writeImage(path, {
    name: postgresImage,
    architecture: ownArchitecture,
    createdBy,
    files: [
      ...(await programFiles(Object.fromEntries(programs))),
      ...modules,
      ...readTree(share, share.slice(1)),
      { name: "usr/share/zoneinfo/", mode: 0o755 },
      { name: "etc/passwd", mode: 0o644, content: "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n" },
      { name: "tmp/", mode: 0o1777 },
      { name: `${postgresData.slice(1)}/`, mode: 0o700, owner: 999 },
    ],
    config: {
      Env: ["PATH=/bin", `PGDATA=${postgresData}`],
      Cmd: ["sh", "-c", startPostgres],
      User: "postgres",
      StopSignal: "SIGINT",
      Volumes: { [postgresData]: {} },
      ExposedPorts: { "5432/tcp": {} },
    },
  });
}

/** Returns the folder with npm's packages, which stays for the next run. */
async function fetchNodeRed(): Promise<string> {
  if (existsSync(nodeRedCache)) return nodeRedCache;
  const unfinished = `${nodeRedCache}.part`;
  mkdirSync(unfinished, { recursive: true });
  await runLongCommand([
    "npm",
    "install",
    "--prefix",
    unfinished,
    "--omit=dev",
    "--no-fund",
    "--no-audit",
    "node-red@4",
  ]);
  renameSync(unfinished, nodeRedCache);
  return nodeRedCache;
}

/** The regular files below `folder`, as an image has them below `place`. */
function readTree(folder: string, place: string): ImageFile[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => ({ name: place + path.slice(folder.length), mode: 0o644, content: readFileSync(path) }));
}
