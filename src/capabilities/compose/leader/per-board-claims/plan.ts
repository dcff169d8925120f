import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import {
  namePerBoardClaim,
  ownBoardLabel,
  ownBoardOf,
  readPerBoardVolumes,
} from "#api/rules/volumes/per-board-claims.ts";
import { selectedNodeAnnotation } from "#api/volume-names.ts";
import { composeClaimSpec, projectLabel } from "../../contract/annotations.ts";
import { externalAnnotation, listExternalClaims } from "../../contract/separate-project.ts";

/** A service's use of one of its volumes. */
export interface VolumeUse {
  readonly volume: string;
  readonly workload: ApiObject | undefined;
  readonly storage?: string | undefined;
}

/** The data that a board has outside of claims. All its new claims in that namespace get the class. */
export interface BoardData {
  readonly uses: readonly VolumeUse[];
  readonly storageClassName?: string;
}

export interface BoardFacts {
  readonly node: Node;
  readonly namespace: string;
  /** The board's active pods in that namespace, each with its Compose service if it has one. */
  readonly pods: readonly { readonly pod: Pod; readonly workload: ApiObject | undefined }[];
  readonly data: BoardData | undefined;
}

/** Returns a list with the controller's key for a board's claims in a namespace, or an empty one. */
export function toBoardKeys(namespace: string | undefined, board: string | undefined): readonly string[] {
  return namespace === undefined || board === undefined ? [] : [`${namespace}/${board}`];
}

export function planPerBoardClaims(facts: BoardFacts): PersistentVolumeClaim[] {
  const { node, pods, data } = facts;
  const named = pods.flatMap(({ pod, workload }) => {
    const mounted = claimsOfPod(pod).map(({ name }) => name);
    return [...readPerBoardVolumes(pod.metadata)]
      .filter(([volume]) => mounted.includes(namePerBoardClaim(volume, node.metadata.name)))
      .map(([volume, storage]) => ({ volume, workload, storage }));
  });
  // The project that owns a volume decides about its claim, and not one that borrows it.
  const all = [...(data?.uses ?? []), ...named]
    .map((use) => buildClaim(facts, use))
    .sort((one, other) => Number(isBorrowed(other)) - Number(isBorrowed(one)));
  return [...new Map(all.map((claim) => [claim.metadata.name, claim])).values()];
}

function buildClaim(
  { node, namespace, data }: BoardFacts,
  { volume, workload, storage }: VolumeUse,
): PersistentVolumeClaim {
  const board = node.metadata.name;
  const project = workload?.metadata.labels?.[projectLabel];
  const isExternal = workload !== undefined && listExternalClaims(workload).includes(volume);
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      name: namePerBoardClaim(volume, board),
      namespace,
      labels: { [ownBoardLabel]: board, ...(project !== undefined && { [projectLabel]: project }) },
      annotations: { [selectedNodeAnnotation]: board, ...(isExternal && { [externalAnnotation]: "true" }) },
    },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: storage === undefined ? composeClaimSpec.resources : { requests: { storage } },
      ...(data?.storageClassName !== undefined && { storageClassName: data.storageClassName }),
      volumeMode: "Filesystem",
    },
    status: {},
  };
}

function isBorrowed({ metadata }: PersistentVolumeClaim): boolean {
  return metadata.annotations?.[externalAnnotation] === "true";
}

/** Whether the `known` claim gets the labels of the `wanted` one. It stays with a project that lends it, or still runs. */
export function needsLabels(
  known: PersistentVolumeClaim,
  wanted: PersistentVolumeClaim,
  isRunning: (project: string) => boolean,
): boolean {
  if (known.metadata.deletionTimestamp !== undefined) return false;
  if (ownBoardOf(known) === undefined) return true;
  const present = known.metadata.labels?.[projectLabel];
  const project = wanted.metadata.labels?.[projectLabel];
  if (project === undefined || project === present || isBorrowed(wanted)) return false;
  return present === undefined || !isRunning(present);
}
