/** Compares the lasting data to which pods of one namespace write. Pure. */
import type { Volume } from "#api/kinds/volume.ts";

/** Lists the volumes of `one` whose data `other` has too. */
export function listCommonData(one: readonly Volume[], other: readonly Volume[]): readonly Volume[] {
  const others = other.map(describeVolume);
  return one.filter((volume) => others.includes(describeVolume(volume)));
}

export function describeVolume({ persistentVolumeClaim, nfs, hostPath }: Volume): string {
  if (persistentVolumeClaim !== undefined) return `the claim ${persistentVolumeClaim.claimName}`;
  return nfs === undefined ? `the host path ${hostPath?.path}` : `${nfs.server}:${nfs.path}`;
}
