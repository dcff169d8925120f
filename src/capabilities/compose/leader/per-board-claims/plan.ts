/** Decides which claims of its own a pod's board needs, and when a running pod gets them in place of its folders. */

import type { Node } from "../../../../api/kinds/node.ts";
import type { PersistentVolumeClaim } from "../../../../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../../../../api/kinds/pod.ts";
import type { Volume } from "../../../../api/kinds/volume.ts";
import type { ApiObject } from "../../../../api/meta/object-meta.ts";
import { claimsOfPod } from "../../../../api/pod-claims.ts";
import { boardOfPod } from "../../../../api/rules/daemon-set/board-of-pod.ts";
import {
  hasFormerFolders,
  readFormerFolder,
  withClaimsForFolders,
} from "../../../../api/rules/volumes/former-folders.ts";
import {
  namePerBoardClaim,
  ownBoardLabel,
  ownBoardOf,
  perBoardClaimsAnnotation,
  readPerBoardVolumes,
} from "../../../../api/rules/volumes/per-board-claims.ts";
import { selectedNodeAnnotation } from "../../../../api/volume-names.ts";
import { composeClaimSpec, projectLabel } from "../../contract/annotations.ts";
import { externalAnnotation, listExternalClaims } from "../../contract/separate-project.ts";

/** Lists the folders of release 0.9.0 among the pod's volumes, by the names of their Compose volumes. */
export function listFormerFolders({ metadata, spec }: Pod): readonly string[] {
  return (spec.volumes ?? []).flatMap((volume) => readFormerFolder(volume, metadata.namespace ?? "") ?? []);
}

/** Builds the claims that the pod's board must have. `workload` is the pod's Compose service, if it has one. */
export function planPerBoardClaims(pod: Pod, node: Node, workload: ApiObject | undefined): PersistentVolumeClaim[] {
  const { namespace = "" } = pod.metadata;
  const board = node.metadata.name;
  const mounted = claimsOfPod(pod).map(({ name }) => name);
  const named = [...readPerBoardVolumes(pod.metadata)].filter(([name]) =>
    mounted.includes(namePerBoardClaim(name, board)),
  );
  // A board lists the namespace once it can take its folders over.
  const folders = workload !== undefined && hasFormerFolders(node, namespace) ? listFormerFolders(pod) : [];
  const project = workload?.metadata.labels?.[projectLabel];
  const external = workload === undefined ? [] : listExternalClaims(workload);
  return [...named, ...folders.map((name) => [name, undefined] as const)].map(([volume, storage]) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      name: namePerBoardClaim(volume, board),
      namespace,
      labels: { [ownBoardLabel]: board, ...(project !== undefined && { [projectLabel]: project }) },
      annotations: {
        [selectedNodeAnnotation]: board,
        ...(external.includes(volume) && { [externalAnnotation]: "true" }),
      },
    },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: storage === undefined ? composeClaimSpec.resources : { requests: { storage } },
      volumeMode: "Filesystem",
    },
    status: {},
  }));
}

/** Whether the `known` claim gets the labels of the `wanted` one. It stays with a project that lends it, or still runs. */
export function needsLabels(
  known: PersistentVolumeClaim,
  wanted: PersistentVolumeClaim,
  isRunning: (project: string) => boolean,
): boolean {
  if (known.metadata.deletionTimestamp !== undefined) return false;
  const present = known.metadata.labels?.[projectLabel];
  const project = wanted.metadata.labels?.[projectLabel];
  const isBorrowed = wanted.metadata.annotations?.[externalAnnotation] !== undefined;
  const changesProject =
    project !== undefined && present !== project && !isBorrowed && !(present && isRunning(present));
  return changesProject || ownBoardOf(known) === undefined;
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
