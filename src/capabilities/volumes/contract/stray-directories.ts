/** Finds the directories that belong to no volume. */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import { boardLabel } from "../../../api/volume-names.ts";
import type { LooseDirectory, VolumeReport } from "./volume-report.ts";

/** Returns the reported strays, except manually created volumes: a board sees those only while a pod uses them. */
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
