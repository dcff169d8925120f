/** Debian's Avahi in the namespaces of a lab, with which it ends. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import type { Lab } from "./lab.ts";
import { labDirectory } from "./lab-names.ts";
import { addVisitor } from "./lan.ts";

/** Writes Avahi's settings, and returns the command that starts it. */
function prepareAvahi({ record }: Lab, hostName: string): string {
  const path = join(labDirectory(record.name), `avahi-${hostName}.conf`);
  writeFileSync(path, `[server]\nhost-name=${hostName}\nenable-dbus=no\nuse-ipv6=no\n`);
  return `avahi-daemon --daemonize --no-chroot --no-drop-root --no-rlimits --file=${path}`;
}

export async function startAvahiOnBoard(lab: Lab, board: string): Promise<void> {
  await lab.on(board)(["sh", "-c", prepareAvahi(lab, board)]);
}

/** Adds a machine to the LAN that resolves names with Avahi and nss-mdns. Returns the command line that enters it. */
export async function addLaptopWithAvahi(lab: Lab, hostName: string): Promise<readonly [string, ...string[]]> {
  const network = await addVisitor(lab.record);
  const pidFile = join(labDirectory(lab.record.name), `avahi-${hostName}.pid`);
  const script = [
    "mount -t tmpfs laptop /run",
    "mount --bind /dev/null /etc/resolv.conf",
    prepareAvahi(lab, hostName),
    `cp /run/avahi-daemon/pid ${pidFile}`,
  ];
  await runCommand(["nsenter", `--net=${network}`, "unshare", "--mount", "sh", "-ec", script.join("\n")]);
  return ["nsenter", `--target=${readFileSync(pidFile, "utf8").trim()}`, "--net", "--mount"];
}
