/** Turns a repository's address and credentials into restic's settings. No credential is on a command line. */
import { join } from "node:path";
import { isolatedSsh } from "#platform/host/isolated-ssh.ts";
import type { Repository } from "../../contract/backup-jobs.ts";
import { parseRepository } from "../../contract/repository-address.ts";

export interface ResticAccess {
  readonly options: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** File contents by path. The files must exist while restic runs. */
  readonly files: Readonly<Record<string, string>>;
  /** The log file of ssh. It is needed because restic loses the messages of an ssh that exits quickly. */
  readonly sshLog?: string;
}

/** Returns restic's settings. The credential files belong in `directory`. */
export function buildResticAccess({ address, credentials }: Repository, directory: string): ResticAccess {
  const environment = { RESTIC_REPOSITORY: address, RESTIC_PASSWORD: credentials.password };
  const parsed = parseRepository(address);
  if (typeof parsed === "string" || parsed.type === "disk") return { options: [], environment, files: {} };
  if (parsed.type === "sftp") {
    const { command, files } = isolatedSsh(
      credentials["ssh-privatekey"] ?? "",
      credentials.known_hosts ?? "",
      directory,
    );
    const sshLog = join(directory, "ssh.log");
    const target = `-p ${parsed.port} -l ${parsed.user} -s ${parsed.host} sftp`;
    return {
      options: ["-o", `sftp.command=${command} -E '${sshLog}' ${target}`],
      environment: { ...environment, RESTIC_REPOSITORY: `sftp:server:${parsed.path}` },
      files,
      sshLog,
    };
  }
  const ca = credentials["ca.crt"];
  const caFile = join(directory, "ca.crt");
  return {
    options: ca === undefined ? [] : ["--cacert", caFile],
    environment: {
      ...environment,
      AWS_ACCESS_KEY_ID: credentials["access-key-id"],
      AWS_SECRET_ACCESS_KEY: credentials["secret-access-key"],
      AWS_DEFAULT_REGION: credentials.region,
    },
    files: ca === undefined ? {} : { [caFile]: `${ca}\n` },
  };
}
