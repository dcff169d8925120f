import type { BoardServiceChange } from "#api/services/board-service.ts";
import { clusterDnsName, clusterDnsNamespace } from "#api/services/cluster-dns.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";

/**
 * The Service `<namespace>/<name>` that has the name server's address although it is not `kube-dns`.
 * `known` is the result before the change.
 */
export function findConflictingService(
  { upserts, removes }: BoardServiceChange,
  known: string | undefined,
  address = defaultServiceRange.dnsAddress,
): string | undefined {
  let holder = known !== undefined && removes.includes(known) ? undefined : known;
  for (const { namespace, name, clusterIP } of upserts) {
    const key = `${namespace}/${name}`;
    if (key === `${clusterDnsNamespace}/${clusterDnsName}`) continue;
    if (clusterIP === address) holder = key;
    else if (key === holder) holder = undefined;
  }
  return holder;
}
