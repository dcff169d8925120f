/** `bramble snapshot`: saves the fleet's state to a file, inspects such a file, and restores a fleet from it. */

import { formatMegabytes } from "#lib/byte-text.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { listFacts } from "./answer.ts";
import type { AdministratorFiles, CliActions, CliContext, RestoreOptions, SnapshotSummary } from "./cli-actions.ts";
import { textTable } from "./output.ts";

/** Printed after a restore, because a snapshot or backup cannot show what happened after it was saved. */
export const restoredKeysNotice =
  "All earlier kubeconfigs, sign-ins and join tokens have ended: `bramble access list` shows whom to grant access again. If a board was stolen after this state was saved, remove it again, then run `bramble rekey`.\n";

/** The fate of surviving boards whose certificates are of a later CA than a restored state. Ends a sentence. */
export const rekeyedBoardsNotice = `its boards do not accept the restored fleet, and stay offline with their pods running. To bring one back with its data, run \`systemctl stop bramble && ${resetKeepingData}\` on it, and \`bramble boards remove NAME --leave-claims\` here; then join it under the same name, with \`bramble token create\`.\n`;

type SnapshotActions = Pick<CliActions, "saveSnapshot" | "inspectSnapshot" | "restoreSnapshot">;

export async function saveSnapshot(
  actions: SnapshotActions,
  files: AdministratorFiles,
  path: string,
  io: CliContext,
): Promise<void> {
  const summary = await actions.saveSnapshot(files, path, (bytes, of) => {
    io.err(`${path}: ${formatMegabytes(bytes, 1)} of ${formatMegabytes(of, 1)} MB\n`);
  });
  await io.show({
    json: summary,
    text:
      `${path} holds the fleet ${summary.fleet} at revision ${summary.revision}, including its Secrets and its CA's key, encrypted.\n` +
      `The encryption keys are in ${path}.keys. Restoring needs both files: keep them safe, in different places.\n`,
  });
}

export async function inspectSnapshot(actions: SnapshotActions, path: string, io: CliContext): Promise<void> {
  const summary = await actions.inspectSnapshot(path);
  await io.show({
    text: summaryText(summary),
    items: listFacts([summary], "fleet", "voter", "time", "version", "revision", "appliedIndex", "bytes", "sha256"),
    tables: {
      objects: listFacts(Object.entries(summary.objects), {
        resource: ([resource]) => resource,
        count: ([, count]) => count,
      }),
    },
    json: summary,
  });
}

/** Restores a fleet from a snapshot file. `startLine` is the shell command to print for starting it. */
export async function restoreSnapshot(
  actions: SnapshotActions,
  options: RestoreOptions,
  startLine: string,
  io: CliContext,
): Promise<void> {
  const restored = await actions.restoreSnapshot(options, (line) => io.err(`${line}\n`));
  await io.show({
    json: restored,
    text:
      `The fleet ${restored.fleet} is restored from revision ${restored.snapshotRevision}; ${restored.node} at ${restored.address} is its only voter.\n` +
      "If it has several boards, no pod with a claim starts for about a minute, while they report where the newest data is.\n" +
      restoredKeysNotice +
      `If the fleet was rekeyed after this snapshot, ${rekeyedBoardsNotice}` +
      `Its administrator's kubeconfig is ${restored.kubeconfig}.\nStart it with:\n\n    ${startLine}\n`,
  });
}

function summaryText({ objects, ...summary }: SnapshotSummary): string {
  const facts = Object.entries(summary).map(([name, value]) => [name, String(value)]);
  const kinds = Object.entries(objects).map(([kind, count]) => [`  ${kind}`, String(count)]);
  return textTable([...facts, ["objects", ""], ...kinds]);
}
