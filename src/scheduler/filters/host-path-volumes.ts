/** A `hostPath` volume without `nodeAffinity` is usable only on the boards where its pods have written to it. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { isTiedByUse, listUsedBoards, usesEachBoard } from "#api/rules/volumes/host-path-boards.ts";
import { usedOnAnnotation } from "#api/volume-names.ts";
import type { Filter } from "../candidate.ts";
import type { ClaimLookup } from "../claims.ts";

type Lookup = Pick<ClaimLookup, "users" | "hasBoard">;

/** Returns one filter for each such volume of the pod that has a board. */
export function hostPathVolumeFilters(
  pod: Pod,
  volumes: readonly PersistentVolume[],
  lookup: Lookup,
): readonly Filter[] {
  if (usesEachBoard(pod)) return [];
  return volumes.filter(isTiedByUse).flatMap((volume): readonly Filter[] => {
    const boards = listBoards(volume, lookup);
    if (boards.length === 0) return [];
    const { name } = volume.metadata;
    const remedy = boards.some((board) => lookup.hasBoard(board))
      ? "if they share that path, name them in its nodeAffinity"
      : `join that board again, or name another: \`bramble annotate pv ${name} ${usedOnAnnotation}=BOARD --overwrite\``;
    const reason = `node(s) lack the data of persistentvolume "${name}", which is on ${boards.join(" and ")} (${remedy})`;
    return [
      {
        name: "host-path-volumes",
        check: (_, { node }) => boards.includes(node.metadata.name),
        explain: (_, { node }) => (boards.includes(node.metadata.name) ? [] : [reason]),
      },
    ];
  });
}

/** Until a pod has started, the volume follows the pods that are about to. */
function listBoards(volume: PersistentVolume, lookup: Lookup): readonly string[] {
  const { namespace = "", name = "" } = volume.spec.claimRef ?? {};
  const users = lookup.users(namespace, name);
  const used = listUsedBoards(volume, users);
  if (used.length > 0) return used;
  return [...new Set(users.filter((user) => !isPodFinished(user)).flatMap(({ spec }) => spec.nodeName ?? []))];
}
