/** Debian's sshd on a board of a lab. It ends with the board's power. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import type { Lab } from "./lab.ts";
import { waitUntil } from "./wait-until.ts";

/** Writes keys into `folder`, and the file `config` with which ssh logs in as root. */
export async function startLabSshd(lab: Lab, board: string, folder: string): Promise<void> {
  for (const key of ["key", "host-key"])
    await runCommand(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", join(folder, key)]);
  const server = `HostKey ${folder}/host-key
AuthorizedKeysFile ${folder}/key.pub
StrictModes no
PasswordAuthentication no
Subsystem sftp internal-sftp
`;
  const client = `IdentityFile ${folder}/key
UserKnownHostsFile ${folder}/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
Host *.bramble
  ProxyCommand bramble ssh --stdio %h
`;
  writeFileSync(join(folder, "sshd_config"), server);
  writeFileSync(join(folder, "config"), client);
  await lab.on(board)(["sh", "-c", `mkdir -p /run/sshd && /usr/sbin/sshd -f ${folder}/sshd_config`]);
  await waitUntil(
    `sshd listens on ${board}`,
    60_000,
    async () => (await lab.on(board)(["ss", "-Htln", "sport = 22"])) !== "",
  );
}
