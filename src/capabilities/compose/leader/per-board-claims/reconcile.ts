import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { ownBoardOf, readPerBoardVolumes } from "#api/rules/volumes/per-board-claims.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, type Watch, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { messageOf } from "#lib/errors.ts";
import type { ComposeServices } from "../image-volumes/compose-services.ts";
import { type BoardData, needsLabels, planPerBoardClaims, toBoardKeys } from "./plan.ts";

/** Turns data that boards have outside of claims into their own claims, where it lies. */
export interface DataTakeover {
  /** They wake keys of `toBoardKeys`. */
  readonly watches: readonly Watch[];
  findData(node: Node, namespace: string): BoardData;
  /** Runs once the claims exist. */
  finish(node: Node, namespace: string, signal: AbortSignal): Promise<void>;
  completePod(pod: Pod): Pod;
}

/** A pod that ends creates nothing: after `down -v`, it would bring its claims back. */
function indexPod(pod: Pod): readonly string[] {
  const needsClaims = readPerBoardVolumes(pod.metadata).size > 0 && isPodActive(pod);
  return needsClaims ? toBoardKeys(pod.metadata.namespace, boardOfPod(pod)) : [];
}

export function perBoardClaimsController(
  context: ControllerContext,
  services: ComposeServices,
  takeover: DataTakeover | undefined,
): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const podsByKey = pods.cache.indexBy(indexPod);
  const recorder = new EventRecorder(context, "per-board-claims-controller");

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const [namespace = "", board = ""] = key.split("/");
    const node = nodes.cache.get(board);
    if (node === undefined) return done;
    const users = podsByKey
      .get(key)
      .filter((pod) => !services.hasLostWorkload(pod))
      .map((pod) => ({ pod, workload: services.find(pod)?.workload }));
    for (const claim of planPerBoardClaims({
      node,
      namespace,
      pods: users,
      data: takeover?.findData(node, namespace),
    })) {
      const known = claims.cache.get(objectKey(claim));
      if (known === undefined) await createClaim(claim, users[0]?.pod ?? node, signal);
      else await relabelClaim(known, claim, signal);
    }
    await takeover?.finish(node, namespace, signal);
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

  return defineController(context, {
    name: "per-board-claims",
    concurrency: 8,
    watches: [
      watch(pods, ({ object }) => indexPod(object)),
      watch(claims, ({ object }) => toBoardKeys(object.metadata.namespace, ownBoardOf(object))),
      ...(takeover?.watches ?? []),
    ],
    reconcile,
  });
}
