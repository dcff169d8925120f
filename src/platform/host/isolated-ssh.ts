/** An ssh command that uses no key, known host or setting of the board. */
import { join } from "node:path";

/** Returns the ssh command, and the files that the caller must create in `directory` before running it. */
export function isolatedSsh(key: string, knownHosts: string, directory: string) {
  const keyFile = join(directory, "key");
  const hostsFile = join(directory, "known_hosts");
  const options = [
    ...[`IdentityFile=${keyFile}`, "IdentitiesOnly=yes", "IdentityAgent=none", "PreferredAuthentications=publickey"],
    ...[`UserKnownHostsFile=${hostsFile}`, "GlobalKnownHostsFile=/dev/null", "StrictHostKeyChecking=yes"],
    ...["UpdateHostKeys=no", "BatchMode=yes", "ConnectTimeout=20", "ServerAliveInterval=20"],
  ];
  return {
    command: `ssh -F /dev/null ${options.map((option) => `-o '${option}'`).join(" ")}`,
    files: { [keyFile]: `${key}\n`, [hostsFile]: `${knownHosts}\n` },
  };
}
