/** Finds the directories that belong to no volume. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { LooseDirectory, VolumeReport } from "./volume-report.ts";

/** Lists reported directories without a volume. Skips manual volumes, which a board sees only while in use. */
export function findStrayDirectories(
  report: VolumeReport | undefined,
  volumes: readonly PersistentVolume[],
): LooseDirectory[] {
  const isNamed = ({ name }: LooseDirectory) =>
    volumes.some(
      ({ metadata, spec }) =>
        metadata.labels?.[boardLabel] === undefined && (spec.local ?? spec.hostPath)?.path.split("/").includes(name),
    );
  return (report?.strays ?? []).filter((stray) => stray.isCopy === true || !isNamed(stray));
}
