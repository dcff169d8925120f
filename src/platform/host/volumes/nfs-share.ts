/** Names a directory of an NFS server for mount.nfs(8), and explains why it could not be mounted. */
import type { NfsShare } from "#agent/ports/files.ts";
import { OperationalError } from "#lib/errors.ts";
import type { CommandError } from "../run-command.ts";

/** Formats the mount source, such as `nas:/srv/films` or `[fd00::1]:/srv/films`. */
export function nfsSource({ server, path }: Pick<NfsShare, "server" | "path">): string {
  return `${server.includes(":") && !server.startsWith("[") ? `[${server}]` : server}:${path}`;
}

/** Advice for mount.nfs errors, selected by their message, because the exit status is always 32. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [/timed out|no route to host|refused|unreachable/i, "check that the server runs, and that this board reaches it"],
  // A server also denies access to a path that it does not export at all.
  [/access denied|not permitted/i, "check that the server exports this path, and allows this board's address"],
  [/no such file/i, "check that the server exports this path"],
  [/resolve|name or service/i, "use the server's address, or a name that this board can resolve"],
  [
    /not supported|version|transport|flavou?r/i,
    "check that the server offers the version, transport and security of the mount options (nfsvers, proto, sec)",
  ],
  [/incorrect mount option|invalid argument/i, "check the mount options"],
];

/** Whether `/proc/filesystems` lists NFS. */
export function hasNfsClient(fileSystems: string): boolean {
  return /\snfs4?$/m.test(fileSystems);
}

export function nfsFailure(source: string, cause: CommandError, hasClient = true): OperationalError {
  const failed = `cannot mount ${source}`;
  if (cause.isKilled) {
    return new OperationalError(`${failed}: the NFS server does not answer; check that it runs and is reachable`, {
      cause,
    });
  }
  const reason =
    cause.stderr
      .trim()
      .split("\n")
      .at(-1)
      ?.replace(/^(mount\.nfs4?|stat): /, "") ?? "";
  const advice = remedies.find(([pattern]) => pattern.test(reason.replace(source, "")))?.[1];
  const remedy = hasClient ? advice : "this board's kernel has no NFS client: install a kernel with the module nfs";
  return new OperationalError([`${failed}: ${reason}`, ...(remedy === undefined ? [] : [remedy])].join("; "), {
    cause,
  });
}
