/** The steps that install a release on one board. Each is safe to repeat. */

import { join as joinWords, quote } from "shlex";
import { z } from "zod";
import { defaultDataDir } from "#cli/shared-options.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardLines } from "./board-lines.ts";
import { type BoardLink, outputOrThrow } from "./board-link.ts";
import { type CheckedFile, formatInstallerArguments, type InstallerSettings } from "./install-release.ts";
import type { BoardFacts } from "./plan.ts";

/** Holds the release and the installer's log until the board is Ready. Unlike /tmp, it outlasts a reboot. */
const directory = "/var/cache/bramble-install";
/** The key that a new fleet is to trust. It waits on the founder, so that a second run finishes an interrupted one. */
const ownerKeyPath = `${directory}/owner.pub`;
const locked = `flock --close ${directory}`;
/** systemctl names no cause, so the service's last error replaces its message. `▸` begins the part that is shown. */
const startService = `since=$(date +%s); systemctl start bramble || {
  journalctl --sync
  journalctl --unit=bramble --since=@$since --output=cat | sed -n 's/^bramble: /▸ service\\nbramble does not start: /p'
  exit 1
}`;

/** Sends the files that the board does not have yet, and checks them there. */
export function sendRelease(link: BoardLink, files: readonly CheckedFile[], lines: BoardLines): Promise<void> {
  return link.runWithReconnect(async (shell) => {
    outputOrThrow(await shell.run(`install -d -m 700 ${directory}`));
    for (const file of files) {
      const path = `${directory}/${file.name}`;
      const isThere = async () =>
        (await shell.run(`echo ${quote(`${file.sha256}  ${path}`)} | sha256sum --check --status`)).status === 0;
      if (await isThere()) continue;
      lines.show(link.destination, "sending the release");
      const { status, output } = await shell.send(file, path, (bytes) =>
        lines.update(link.destination, `sending the release, ${byteText(bytes)} of ${byteText(file.size)}`),
      );
      if (status !== 0)
        throw new UsageError(
          `${path} cannot be written (${output.trim()}): free some space on the board, or check its card`,
        );
      if (!(await isThere()))
        throw new UsageError(`${path} arrived damaged: check the board's card, then run this command again`);
    }
  });
}

/**
 * Runs `install.sh` without joining a fleet. If the SSH connection breaks, it still finishes, because `tee -p`
 * continues without a reader. A lock makes the next step wait until then.
 */
export async function runInstaller(link: BoardLink, settings: InstallerSettings, lines: BoardLines): Promise<void> {
  const fallback = `env BRAMBLE_OR_DOCKER=${settings.isEngineDefault === true ? 1 : 0}`;
  const installer = `${locked} ${fallback} bash ${directory}/install.sh ${formatInstallerArguments(settings)}`;
  await link.run(`set -o pipefail; ${installer} 2>&1 | tee -p -a ${directory}/log`, (line) => {
    const [, step] = /^▸ (.+)/.exec(line) ?? [];
    if (step !== undefined) lines.show(link.destination, `installing: ${step}`);
  });
}

export interface FleetEntry {
  /** The arguments of `bramble`: `init` or `join`, and theirs. */
  readonly args: readonly string[];
  readonly token?: string;
  /** The public key that a new fleet is to trust. */
  readonly ownerKey?: string | undefined;
}

/** Runs `bramble init` or `bramble join`, unless the board is in a fleet. Passes the token in the environment. */
export async function enterFleet(
  link: Pick<BoardLink, "run">,
  { args, token = "", ownerKey }: FleetEntry,
): Promise<void> {
  const keepKey =
    ownerKey === undefined
      ? `rm -f ${ownerKeyPath}`
      : `echo ${quote(ownerKey)} >${ownerKeyPath} && sync ${ownerKeyPath}`;
  const isInFleet = `[ -e ${defaultDataDir}/identity.json ]`;
  // Without a fleet the key must go, or a later run would give it to a fleet that the board has joined by hand.
  const fail = `{ status=$?; ${isInFleet} || rm -f ${ownerKeyPath}; exit $status; }`;
  const once = `${isInFleet} || { ${keepKey} && bramble "$@"; } || ${fail}`;
  await link.run(`BRAMBLE_TOKEN=${quote(token)} ${locked} sh -c ${joinWords([once, "sh", ...args])}`);
}

/** Starts the service if it does not run, waits until the board is Ready, and deletes the release's files. */
export async function finishInstallation(link: Pick<BoardLink, "run">): Promise<void> {
  const trustOwner = `{ [ ! -e ${ownerKeyPath} ] || bramble upgrade trust ${ownerKeyPath}; }`;
  await link.run(`${startService}; bramble status --wait 180s && ${trustOwner} && rm -rf ${directory}`);
}

/** The address at which other boards reach this one: that of the ssh connection, or else that of the default route. */
export async function chooseAddress(link: BoardLink, { routeAddress }: BoardFacts): Promise<string | undefined> {
  const address = await link.runWithReconnect(async (shell) => shell.address);
  return parseAddress(address) === undefined || /^(127|169\.254)\./.test(address) ? routeAddress : address;
}

const reportSchema = z.object({
  findings: z.array(z.object({ check: z.string(), severity: z.string(), what: z.string(), fix: z.string() })),
});
export type DoctorFinding = z.infer<typeof reportSchema>["findings"][number];

/** Runs `bramble doctor` and returns its errors and warnings. Ignores its exit code, which is their number. */
export async function readFindings(link: BoardLink): Promise<readonly DoctorFinding[]> {
  const { output } = await link.runWithReconnect((shell) => shell.run("bramble doctor --output json 2>/dev/null"));
  const report = jsonAs(reportSchema, output);
  if (report !== undefined) return report.findings.filter(({ severity }) => severity !== "note");
  return [{ check: "doctor", severity: "warning", what: "the doctor gave no report", fix: "sudo bramble doctor" }];
}

/** Whether `bramble doctor` has enabled the memory cgroup, which takes effect only after a reboot. */
export function needsReboot(findings: readonly DoctorFinding[]): boolean {
  return findings.some(({ check, fix }) => check === "cgroup-memory" && fix === "reboot");
}
