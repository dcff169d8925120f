/** An image with this machine's PostgreSQL, which unpacks a database of 9 MB into an empty volume at `/data`. */
import { chmodSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { runLongCommand } from "#platform/host/run-command.ts";
import { type ImageFile, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { asPostgres, postgresDirectory } from "#test/support/postgres-programs.ts";
import { programFiles } from "./redis-image.ts";

export const postgresImageName = "postgres:lab";

/** All that concerns durability has its default. */
const settings = `
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 10
shared_buffers = 2MB
min_wal_size = 2MB
max_wal_size = 8MB
jit = off
`;

/** A counter as the key would repeat after a return to older data, and hide the loss. The templates are two thirds of the files. */
const schema = `
CREATE TABLE entries (id uuid PRIMARY KEY DEFAULT gen_random_uuid())
UPDATE pg_database SET datistemplate = false
DROP DATABASE template0
DROP DATABASE template1
`;

const start = `
[ -d postgres ] || { busybox tar -xf /first.tar && busybox mv first postgres; } || exit
exec postgres -D postgres`;

/** The server, `psql`, further programs of this machine, and the first database as `/first.tar`. */
export async function postgresFiles(further: Readonly<Record<string, string>> = {}): Promise<readonly ImageFile[]> {
  const timeZones = `/usr/share/postgresql/${basename(postgresDirectory)}/timezonesets/Default`;
  return [
    ...(await programFiles({ postgres: programPath("postgres"), psql: programPath("psql"), ...further })),
    // The server does not start without the directory of its extensions.
    { name: `${postgresDirectory.slice(1)}/lib/`, mode: 0o755 },
    { name: timeZones.slice(1), mode: 0o644, content: readFileSync(timeZones) },
    { name: "etc/passwd", mode: 0o644, content: "root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n" },
    { name: "first.tar", mode: 0o644, content: await packFirstDatabase() },
  ];
}

/** `script` runs instead of the database. */
export async function writePostgresImage(path: string, name = postgresImageName, script = start): Promise<void> {
  await writeImage(path, {
    name,
    architecture: ownArchitecture,
    createdBy: "test/lab/postgres-image.ts",
    files: await postgresFiles(),
    config: { Env: ["PATH=/bin", "PGHOST=127.0.0.1"], Cmd: ["sh", "-c", script], User: "999:999", WorkingDir: "/data" },
  });
}

function programPath(name: string): string {
  return join(postgresDirectory, "bin", name);
}

async function packFirstDatabase(): Promise<Buffer> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "bramble-postgres-"));
  chmodSync(scratch.path, 0o1777);
  const data = join(scratch.path, "first");
  const options = ["--no-locale", "--data-checksums", "--wal-segsize=1", "--no-sync", "--auth=trust"];
  await runLongCommand([...asPostgres, programPath("initdb"), ...options, data]);
  writeFileSync(join(data, "postgresql.conf"), settings);
  const alone = ["--single", "-F", "-D", data, "-c", "exit_on_error=on", "postgres"];
  await runLongCommand([...asPostgres, programPath("postgres"), ...alone], schema);
  // Leaves one file of the write-ahead log.
  await runLongCommand([...asPostgres, programPath("pg_resetwal"), data]);
  await runLongCommand(["tar", "--create", "--file", `${data}.tar`, "--directory", scratch.path, "first"]);
  return readFileSync(`${data}.tar`);
}
