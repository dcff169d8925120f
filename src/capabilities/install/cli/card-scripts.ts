/** The shell scripts with which a stock system, such as Raspberry Pi OS, installs Bramble from its boot partition. */
import { errorFileName, logFileName, saveLogScript, secretsFilter } from "#cli/boot-file.ts";
import { formatInstallerArguments, type InstallerSettings } from "./install-release.ts";
import { podmanBelowBytes } from "./plan.ts";

/** The folder of the boot partition with the release and these scripts. The board deletes it when it is Ready. */
export const installFolder = "bramble-install";
export const hookName = "hook.sh";
/** The file name of the install script. Its systemd service runs only while this file exists. */
export const firstBootName = "first-boot.sh";
/** Marks the files and lines that `bramble card prepare` may replace. */
export const ownMark = "# Written by `bramble card prepare`.";

/** Where Raspberry Pi OS, from Bookworm on, and Ubuntu mount the partition. */
const bootDir = "/boot/firmware";
const folder = `${bootDir}/${installFolder}`;
const service = "bramble-card.service";

/**
 * A script that creates the systemd service that installs Bramble. A service runs again after a power cut, while
 * cloud-init and `firstrun.sh` run commands only once. The boot partition may not be mounted yet at this point.
 */
export const hookScript = `#!/bin/sh
${ownMark}
unit=/etc/systemd/system/${service}
if [ ! -s $unit ]; then
  cat >$unit.new <<'END'
[Unit]
Description=Install Bramble from the boot partition
RequiresMountsFor=${bootDir}
ConditionPathExists=${folder}/${firstBootName}

[Service]
Type=exec
ExecStart=/bin/bash ${folder}/${firstBootName}
StandardOutput=journal+console

[Install]
WantedBy=multi-user.target
END
  sync $unit.new
  mv $unit.new $unit
fi
systemctl enable --quiet --no-reload ${service}
`;

/** cloud-init runs a boot hook at every start, and reads `vendor-data` in addition to the user's `user-data`. */
export const vendorData = `#cloud-boothook\n${hookScript}systemctl start --no-block ${service}\n`;

const tooOld = "This system is too old for a prepared card: write Raspberry Pi OS Bookworm or newer.";
/**
 * The line for Imager's `firstrun.sh`. The board restarts after that script, and the service starts then. Older systems
 * mount the partition at `/boot`.
 */
export const firstRunLine = `if [ -d ${folder} ]; then sh ${folder}/${hookName}; else echo '${tooOld}' >/boot/${errorFileName}; fi ${ownMark}`;

const defaultEngineLines = `kibibytes=$(awk '/^MemTotal:/ {print $2}' /proc/meminfo)
if [ $((kibibytes * 1024)) -lt ${podmanBelowBytes} ]; then export BRAMBLE_ENGINE=podman BRAMBLE_OR_DOCKER=1; fi`;

/** Builds the install script, whose steps are all safe to repeat. Without an engine, boards of up to 1 GB get Podman. */
export function firstBootScript(settings: InstallerSettings): string {
  return `#!/bin/bash
${ownMark}
set -uo pipefail
error_file=${bootDir}/${errorFileName}
log_file=${bootDir}/${logFileName}
output=/run/bramble-card.log

save_log() {
${saveLogScript.replaceAll(/^/gm, "  ")}
}

# Writes the end of the last command's output to the card, and the whole log beside it. Unchanged text is not written again, to limit wear.
report() {
  local text
  text=$(echo "$1" && tail -n 12 $output | ${secretsFilter} && echo "The whole log is in ${logFileName}.")
  [ "$text" != "$(cat $error_file 2>/dev/null)" ] || return 0
  save_log $log_file
  echo "$text" >$error_file
  sync $error_file
}
logged() { "$@" 2>&1 | tee $output; }

# The user's own settings come first: the host name, the network and packages.
if command -v cloud-init >/dev/null; then timeout 30m cloud-init status --wait >/dev/null; fi

${settings.engine === undefined ? defaultEngineLines : ""}

pause=15
until logged bash ${folder}/install.sh ${formatInstallerArguments(settings)}; do
  report "Bramble is not installed yet, and the board keeps trying. The last attempt ended with:"
  sleep $pause
  [ $pause -ge 480 ] || pause=$((pause * 2))
done
rm -f $error_file $log_file

# The memory cgroup may need a reboot. Reboot only once, in case the kernel ignores cmdline.txt.
if grep -qx ' *fix: reboot' $output && mkdir ${folder}/rebooted 2>/dev/null; then
  sync
  systemctl reboot && exit
fi

if ! logged bramble first-boot --keep-system --boot-dir ${bootDir}; then
  [ -e $error_file ] || report "The board has not joined its fleet, and tries again at its next start:"
  exit 1
fi
if ! logged systemctl start bramble || ! logged bramble status --wait 15m; then
  report "The board has joined its fleet, but is not Ready. Log in and run 'sudo bramble doctor'."
  exit 1
fi

rm ${folder}/${firstBootName}
rm -r ${folder}
sync
`;
}
