/** Tells a claim that it has directories on several boards. */
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByClaimKey } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { splitCondition, volumeReportAnnotation } from "../../contract/volume-names.ts";
import { describeSplit } from "./plan.ts";

const reason = "SeveralDirectories";

export function splitClaimsController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const podsByClaim = pods.cache.indexBy(indexByClaimKey);
  const recorder = new EventRecorder(context, "persistentvolume-controller");
  const claimStatus = new StatusWriter(context, persistentVolumeClaimResource);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const claim = claims.cache.get(key);
    const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
    if (claim?.status.phase !== "Bound" || volume === undefined) return done;
    const message = describeSplit({
      volume,
      claim,
      pods: podsByClaim.get(key),
      nodes: Array.from(nodes.cache.values()),
    });
    const known = claim.status.conditions;
    if (message === findCondition(known, splitCondition)?.message) return done;
    const conditions =
      message === undefined
        ? known?.filter(({ type }) => type !== splitCondition)
        : withCondition(known, { type: splitCondition, status: "True", reason, message }, formatTime(clock.now()));
    await claimStatus.write(claim, { ...claim.status, conditions }, undefined, signal);
    if (message !== undefined) recorder.record(claim, { type: "Warning", reason, message });
    return done;
  }

  return defineController(context, {
    name: "split-claims",
    concurrency: 2,
    for: persistentVolumeClaimResource,
    watches: [
      watch(volumes, ({ object: { spec } }) =>
        spec.claimRef === undefined ? [] : [`${spec.claimRef.namespace}/${spec.claimRef.name}`],
      ),
      watch(pods, ({ object }) => indexByClaimKey(object)),
      watch(nodes, (change) => {
        const reportOf = ({ metadata }: typeof change.object) => metadata.annotations?.[volumeReportAnnotation];
        const isSame = change.type === "updated" && reportOf(change.old) === reportOf(change.object);
        return isSame ? [] : Array.from(claims.cache.values(), objectKey);
      }),
    ],
    reconcile,
  });
}
