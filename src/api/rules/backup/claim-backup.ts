/** Which claims are in backups. */
import type { BackupSchedule, BackupScheduleSpec } from "../../kinds/bramble/backup-schedule.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import { controllerOf } from "../../meta/owner.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import { asideOfAnnotation } from "../../volume-names.ts";

/** The claim of an ephemeral volume, or of data that was put aside. It is neither saved nor restored. */
export function isPassingClaim(claim: PersistentVolumeClaim): boolean {
  return controllerOf(claim)?.kind === "Pod" || claim.metadata.annotations?.[asideOfAnnotation] !== undefined;
}

export function isChosen({ claims }: BackupScheduleSpec, claim: PersistentVolumeClaim): boolean {
  const { namespace = "", labels } = claim.metadata;
  return (
    !isPassingClaim(claim) &&
    (claims?.namespaces?.includes(namespace) ?? true) &&
    (claims?.selector === undefined || matchesLabelSelector(claims.selector, labels))
  );
}

/** The time of the claim's newest backup that would outlive `board`, which has its volume. */
export function backupTimeOf(
  { metadata: { namespace, name } }: PersistentVolumeClaim,
  board: string | undefined,
  schedules: Iterable<BackupSchedule>,
): string | undefined {
  const times = Array.from(schedules).flatMap(({ spec, status }) => {
    const sharesDisk = spec.allowSystemDisk === true && spec.board === board;
    return sharesDisk
      ? []
      : (status.claims?.find((entry) => entry.namespace === namespace && entry.name === name)?.time ?? []);
  });
  return times.sort().at(-1);
}
