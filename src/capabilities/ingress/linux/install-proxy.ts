/** Installs HAProxy when the first Ingress needs it. */

import { existsSync } from "node:fs";
import { chmod, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { installProgram } from "#platform/host/install-program.ts";
import { isInstalled } from "#platform/host/run-command.ts";

const unitDirectory = "/etc/systemd/system";

export async function installProxy(): Promise<void> {
  if (isInstalled("apt-get")) await disableHaproxyService();
  await installProgram("haproxy", "haproxy openssl");
}

/** Disables the haproxy service that the package would start, because Bramble runs haproxy itself. */
async function disableHaproxyService(): Promise<void> {
  if (!existsSync(unitDirectory)) return;
  const directory = join(unitDirectory, "haproxy.service.d");
  await mkdir(directory, { recursive: true });
  const text = `# Bramble runs haproxy for Ingresses, and not this service. Remove this file to use the service yourself.
[Unit]
ConditionPathExists=!/
`;
  await writeFile(join(directory, "bramble.conf"), text);
  // systemd warns about unit files that are not world-readable, which the service's umask would cause.
  await chmod(directory, 0o755);
  await chmod(join(directory, "bramble.conf"), 0o644);
}
