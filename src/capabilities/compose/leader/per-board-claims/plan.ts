/** Decides which claims of its own a board needs, and when a running pod gets them in place of its folders. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import {
  namePerBoardClaim,
  ownBoardLabel,
  ownBoardOf,
  perBoardClaimsAnnotation,
  readPerBoardVolumes,
} from "#api/rules/volumes/per-board-claims.ts";
import { localClassName } from "#api/rules/volumes/storage-class-name.ts";
import { selectedNodeAnnotation } from "#api/volume-names.ts";
import { hasFormerFolders, readFormerFolder, withClaimsForFolders } from "#migrations/contract/former-folders.ts";
import { composeClaimSpec, projectLabel } from "../../contract/annotations.ts";
import { externalAnnotation, listExternalClaims } from "../../contract/separate-project.ts";

export interface BoardFacts {
  readonly node: Node;
  readonly namespace: string;
  /** The board's active pods in that namespace, each with its Compose service if it has one. */
  readonly pods: readonly { readonly pod: Pod; readonly workload: ApiObject | undefined }[];
  /** The namespace's services whose templates are those of 0.9.0. A stopped one has data, but no pod. */
  readonly formerSets: readonly DaemonSet[];
}

/** Lists the folders of release 0.9.0 among the volumes, by the names of their Compose volumes. */
export function listFormerFolders(object: Pod | DaemonSet): readonly string[] {
  const { volumes = [] } = object.kind === "Pod" ? object.spec : object.spec.template.spec;
  return volumes.flatMap((volume) => readFormerFolder(volume, object.metadata.namespace ?? "") ?? []);
}

export function planPerBoardClaims(facts: BoardFacts): PersistentVolumeClaim[] {
  const { node, namespace, pods, formerSets } = facts;
  const named = pods.flatMap(({ pod, workload }) => {
    const mounted = claimsOfPod(pod).map(({ name }) => name);
    return [...readPerBoardVolumes(pod.metadata)]
      .filter(([volume]) => mounted.includes(namePerBoardClaim(volume, node.metadata.name)))
      .map(([volume, storage]) => buildClaim(facts, volume, workload, storage));
  });
  const users = [...pods, ...formerSets.map((set) => ({ pod: set, workload: set }))];
  const folders = (hasFormerFolders(node, namespace) ? users : []).flatMap(({ pod, workload }) =>
    workload === undefined ? [] : listFormerFolders(pod).map((volume) => buildClaim(facts, volume, workload)),
  );
  // The project that owns a volume decides about its claim, and not one that borrows it.
  const all = [...folders, ...named].toSorted((one, other) => Number(isBorrowed(other)) - Number(isBorrowed(one)));
  return [...new Map(all.map((claim) => [claim.metadata.name, claim])).values()];
}

function buildClaim(
  { node, namespace }: BoardFacts,
  volume: string,
  workload: ApiObject | undefined,
  storage?: string,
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
      // The default class may be one that cannot take a folder over.
      ...(hasFormerFolders(node, namespace) === true && { storageClassName: localClassName }),
      volumeMode: "Filesystem",
    },
    status: {},
  };
}

function isBorrowed({ metadata }: PersistentVolumeClaim): boolean {
  return metadata.annotations?.[externalAnnotation] !== undefined;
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

/** The changes that give a pod of 0.9.0's template its board's claims in place of the folders. */
export function planClaimsForFolders(pod: Pod): { annotations: Record<string, string>; volumes: Volume[] } {
  const { namespace = "" } = pod.metadata;
  return {
    annotations: { [perBoardClaimsAnnotation]: listFormerFolders(pod).join(",") },
    volumes: withClaimsForFolders(pod.spec.volumes ?? [], namespace, boardOfPod(pod) ?? ""),
  };
}

/** Gives a new pod of such a template the claims at once, so that it waits while they are held. */
export function withClaimsInsteadOfFolders(pod: Pod, node: Node | undefined): Pod {
  const isKnown = node !== undefined && hasFormerFolders(node, pod.metadata.namespace ?? "") !== undefined;
  if (listFormerFolders(pod).length === 0 || !isKnown) return pod;
  const { annotations, volumes } = planClaimsForFolders(pod);
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, ...annotations } },
    spec: { ...pod.spec, volumes },
  };
}
