/** Tells each board which of its images resting workloads need. The board keeps the note, also without a link. */
import { nodeResource } from "#api/kinds/node.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { sameJson } from "#lib/same-json.ts";
import { restingImages } from "../../contract/resting-images.ts";
import { restingSpecOf, type Workload, workloadResources } from "../../contract/resting-workloads.ts";
import { planRestingImages } from "./plan.ts";

const gatherMs = 1_000;

const restingIndexKeys = (workload: Workload) => (restingSpecOf(workload) === undefined ? [] : ["resting"]);

export function restingImagesController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const nodes = informers.for(nodeResource);
  const workloads = workloadResources.map((resource) => informers.for(resource));
  const indexes = workloads.map(({ cache }) => cache.indexBy(restingIndexKeys));

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const node = nodes.cache.get(name);
    if (node === undefined) return done;
    const specs = indexes.flatMap((index) => index.get("resting")).flatMap((each) => restingSpecOf(each) ?? []);
    const images = planRestingImages(node, specs);
    const text = images.length === 0 ? undefined : restingImages.text([...images]);
    if (text === node.metadata.annotations?.[restingImages.key]) return done;
    const patch = { metadata: { annotations: { [restingImages.key]: text ?? null } } };
    const written = await client.mergePatch(nodeResource, { name }, patch, signal);
    await nodes.whenCaughtUp(written.metadata.resourceVersion, signal);
    return done;
  }

  const concernedBoards = (change: Change<Workload>) => {
    const before = change.type === "updated" ? restingSpecOf(change.old) : undefined;
    return sameJson(before, restingSpecOf(change.object)) ? [] : nodes.cache.list().map(objectKey);
  };
  return defineController(context, {
    name: "resting-images",
    concurrency: 4,
    watches: [watch(nodes, undefined, gatherMs), ...workloads.map((each) => watch(each, concernedBoards, gatherMs))],
    reconcile,
  });
}
