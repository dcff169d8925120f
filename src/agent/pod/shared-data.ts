/** Tells whether two pods of one namespace and board can write the same lasting data. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";

/** An unknown `other` may use any data. */
export function mayShareData(pod: Pod, other: Pod | undefined): boolean {
  const data = listDataNames(pod);
  return other === undefined ? data.size > 0 : !data.isDisjointFrom(listDataNames(other));
}

function listDataNames(pod: Pod): ReadonlySet<string> {
  const names = listWrittenData(pod).map(({ persistentVolumeClaim: claim, nfs, hostPath }) =>
    JSON.stringify([claim?.claimName, nfs?.server, nfs?.path, hostPath?.path]),
  );
  return new Set(names);
}
