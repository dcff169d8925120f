/** The leader's half of the takeover of 0.9.0's folders: asks for their claims, and gives those to pods in their place. */
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { namePerBoardClaim, perBoardClaimsAnnotation } from "#api/rules/volumes/per-board-claims.ts";
import { localClassName } from "#api/rules/volumes/storage-class-name.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { projectLabel } from "#capabilities/compose/contract/annotations.ts";
import type { ComposeServices } from "#capabilities/compose/leader/image-volumes/compose-services.ts";
import { toBoardKeys } from "#capabilities/compose/leader/per-board-claims/plan.ts";
import type { DataTakeover } from "#capabilities/compose/leader/per-board-claims/reconcile.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { watch } from "#client/define-controller.ts";
import {
  hasFormerFolders,
  hasSameFolders,
  listFormerNamespaces,
  readFormerFolder,
  withClaimsForFolders,
} from "../contract/former-folders.ts";

/** Lists the folders among the volumes, by the names of their Compose volumes. */
function listFolders(object: Pod | DaemonSet): readonly string[] {
  const { volumes = [] } = object.kind === "Pod" ? object.spec : object.spec.template.spec;
  return volumes.flatMap((volume) => readFormerFolder(volume, object.metadata.namespace ?? "") ?? []);
}

function indexPod(pod: Pod): readonly string[] {
  return listFolders(pod).length > 0 && isPodActive(pod) ? toBoardKeys(pod.metadata.namespace, boardOfPod(pod)) : [];
}

/** A stopped service has data, but no pod. */
function indexSet(set: DaemonSet): readonly string[] {
  const { namespace = "", labels, deletionTimestamp } = set.metadata;
  const isService = labels?.[projectLabel] !== undefined && deletionTimestamp === undefined;
  return isService && listFolders(set).length > 0 ? [namespace] : [];
}

function listKeysOfBoard(node: Node): readonly string[] {
  return (listFormerNamespaces(node) ?? []).flatMap((namespace) => toBoardKeys(namespace, node.metadata.name));
}

/** The changes that give a pod its board's claims in place of the folders. */
function planClaimsForFolders(pod: Pod): { annotations: Record<string, string>; volumes: Volume[] } {
  const { namespace = "" } = pod.metadata;
  return {
    annotations: { [perBoardClaimsAnnotation]: listFolders(pod).join(",") },
    volumes: withClaimsForFolders(pod.spec.volumes ?? [], namespace, boardOfPod(pod) ?? ""),
  };
}

export function createFolderTakeover(
  { client, informers }: ControllerContext,
  services: ComposeServices,
): DataTakeover {
  const pods = informers.for(podResource);
  const sets = informers.for(daemonSetResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const podsByKey = pods.cache.indexBy(indexPod);
  const setsByNamespace = sets.cache.indexBy(indexSet);
  const listPods = (node: Node, namespace: string) =>
    toBoardKeys(namespace, node.metadata.name)
      .flatMap((key) => podsByKey.get(key))
      .filter((pod) => !services.hasLostWorkload(pod));

  /** Waits until the board has renamed the folders. Before that, a container that starts again needs them as they are. */
  async function replaceFolders(pod: Pod, board: string, signal: AbortSignal): Promise<void> {
    const isTakenOver = (folder: string) => {
      const claim = claims.cache.get(`${pod.metadata.namespace}/${namePerBoardClaim(folder, board)}`);
      const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
      return volume !== undefined && hadDirectory(volume);
    };
    if (pod.spec.nodeName === undefined || !listFolders(pod).every(isTakenOver)) return;
    const changes = planClaimsForFolders(pod);
    const metadata = { uid: pod.metadata.uid, annotations: changes.annotations };
    const patch = { metadata, spec: { volumes: changes.volumes } };
    const written = await client.mergePatch(podResource, pod.metadata, patch, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  return {
    watches: [
      watch(pods, ({ object }) => indexPod(object)),
      watch(volumes, ({ object }) =>
        toBoardKeys(object.spec.claimRef?.namespace, object.metadata.labels?.[boardLabel]),
      ),
      watch(sets, (change) => {
        const isNew = indexSet(change.object).length > 0 && change.type === "added";
        return isNew ? nodes.cache.list().flatMap(listKeysOfBoard) : [];
      }),
      watch(nodes, (change) =>
        change.type === "updated" && hasSameFolders(change.old, change.object) ? [] : listKeysOfBoard(change.object),
      ),
    ],
    findData(node, namespace) {
      if (!hasFormerFolders(node, namespace)) return { uses: [] };
      const users = [
        ...listPods(node, namespace).map((pod) => ({ user: pod, workload: services.find(pod)?.workload })),
        ...setsByNamespace.get(namespace).map((set) => ({ user: set, workload: set })),
      ];
      const uses = users.flatMap(({ user, workload }) =>
        workload === undefined ? [] : listFolders(user).map((volume) => ({ volume, workload })),
      );
      // The default class may be one that cannot take a folder over.
      return { uses, storageClassName: localClassName };
    },
    async finish(node, namespace, signal) {
      for (const pod of listPods(node, namespace)) await replaceFolders(pod, node.metadata.name, signal);
    },
    // A new pod of such a template gets the claims at once, so that it waits while they are held.
    completePod(pod) {
      const node = nodes.cache.get(boardOfPod(pod) ?? "");
      const isKnown = node !== undefined && listFormerNamespaces(node) !== undefined;
      if (listFolders(pod).length === 0 || !isKnown) return pod;
      const changes = planClaimsForFolders(pod);
      return {
        ...pod,
        metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, ...changes.annotations } },
        spec: { ...pod.spec, volumes: changes.volumes },
      };
    },
  };
}
