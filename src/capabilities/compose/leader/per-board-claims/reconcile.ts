/**
 * Creates each board's own claims with its first pod. They have no owner, so they outlive the service like any volume.
 * A key is `<namespace>/<board>`.
 */
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { namePerBoardClaim, ownBoardOf, readPerBoardVolumes } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { messageOf } from "#lib/errors.ts";
import { hasSameFolders, listFormerNamespaces } from "#migrations/contract/former-folders.ts";
import { projectLabel } from "../../contract/annotations.ts";
import type { ComposeServices } from "../image-volumes/compose-services.ts";
import { listFormerFolders, needsLabels, planClaimsForFolders, planPerBoardClaims } from "./plan.ts";

const toKeys = (namespace: string | undefined, board: string | undefined) =>
  namespace === undefined || board === undefined ? [] : [`${namespace}/${board}`];

/** A pod that ends creates nothing: after `down -v`, it would bring its claims back. */
function indexPod(pod: Pod): readonly string[] {
  const needsClaims = readPerBoardVolumes(pod.metadata).size > 0 || listFormerFolders(pod).length > 0;
  return needsClaims && isPodActive(pod) ? toKeys(pod.metadata.namespace, boardOfPod(pod)) : [];
}

function indexFormerSet(set: DaemonSet): readonly string[] {
  const { namespace = "", labels, deletionTimestamp } = set.metadata;
  const isService = labels?.[projectLabel] !== undefined && deletionTimestamp === undefined;
  return isService && listFormerFolders(set).length > 0 ? [namespace] : [];
}

function listKeysOfBoard(node: Node): readonly string[] {
  return (listFormerNamespaces(node) ?? []).flatMap((namespace) => toKeys(namespace, node.metadata.name));
}

export function perBoardClaimsController(context: ControllerContext, services: ComposeServices): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const sets = informers.for(daemonSetResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const podsByKey = pods.cache.indexBy(indexPod);
  const formerSets = sets.cache.indexBy(indexFormerSet);
  const recorder = new EventRecorder(context, "per-board-claims-controller");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const [namespace = "", board = ""] = key.split("/");
    const node = nodes.cache.get(board);
    if (node === undefined) return done;
    const users = podsByKey
      .get(key)
      .filter((pod) => !services.hasLostWorkload(pod))
      .map((pod) => ({ pod, workload: services.find(pod)?.workload }));
    for (const claim of planPerBoardClaims({ node, namespace, pods: users, formerSets: formerSets.get(namespace) })) {
      const known = claims.cache.get(objectKey(claim));
      if (known === undefined) await createClaim(claim, users[0]?.pod ?? node, signal);
      else await relabelClaim(known, claim, signal);
    }
    for (const { pod } of users) await replaceFolders(pod, board, signal);
    return done;
  }

  async function createClaim(claim: PersistentVolumeClaim, subject: ApiObject, signal: AbortSignal): Promise<void> {
    try {
      const written = await client.create(persistentVolumeClaimResource, claim, signal);
      await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
    } catch (thrown) {
      const message = `Cannot create the claim ${objectKey(claim)}: ${messageOf(thrown)}`;
      if (!signal.aborted) recorder.record(subject, { type: "Warning", reason: "FailedCreate", message });
      throw thrown;
    }
  }

  /** Labels a claim that a person has created or restored, and keeps the claims with a project that is renamed. */
  async function relabelClaim(known: PersistentVolumeClaim, wanted: PersistentVolumeClaim, signal: AbortSignal) {
    if (!needsLabels(known, wanted, (project) => services.hasProject(known.metadata.namespace ?? "", project))) return;
    const metadata = { uid: known.metadata.uid, labels: wanted.metadata.labels };
    const written = await client.mergePatch(persistentVolumeClaimResource, known.metadata, { metadata }, signal);
    await claims.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  /** Waits until the board has renamed the folders. Before that, a container that starts again needs them as they are. */
  async function replaceFolders(pod: Pod, board: string, signal: AbortSignal): Promise<void> {
    const isTakenOver = (folder: string) => {
      const claim = claims.cache.get(`${pod.metadata.namespace}/${namePerBoardClaim(folder, board)}`);
      const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
      return volume !== undefined && hadDirectory(volume);
    };
    const folders = listFormerFolders(pod);
    if (folders.length === 0 || pod.spec.nodeName === undefined || !folders.every(isTakenOver)) return;
    const changes = planClaimsForFolders(pod);
    const metadata = { uid: pod.metadata.uid, annotations: changes.annotations };
    const patch = { metadata, spec: { volumes: changes.volumes } };
    const written = await client.mergePatch(podResource, pod.metadata, patch, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  return defineController(context, {
    name: "per-board-claims",
    concurrency: 8,
    watches: [
      watch(pods, ({ object }) => indexPod(object)),
      watch(claims, ({ object }) => toKeys(object.metadata.namespace, ownBoardOf(object))),
      watch(volumes, ({ object }) => toKeys(object.spec.claimRef?.namespace, object.metadata.labels?.[boardLabel])),
      watch(sets, (change) => {
        const isNew = indexFormerSet(change.object).length > 0 && change.type === "added";
        return isNew ? nodes.cache.list().flatMap(listKeysOfBoard) : [];
      }),
      watch(nodes, (change) =>
        change.type === "updated" && hasSameFolders(change.old, change.object) ? [] : listKeysOfBoard(change.object),
      ),
    ],
    reconcile,
  });
}
