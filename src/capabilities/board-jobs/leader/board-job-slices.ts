/** Sends each BoardJob's order to its boards, with its pod and all that this refers to. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { referencesOf } from "#api/pod-references.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { fullObjectForBoard } from "#boards/slice/reductions.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import type { Change } from "#client/informer.ts";
import { indexByNamespace } from "#controllers/indexes.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type BoardJob, boardJobResource } from "../contract/board-job.ts";
import { listOrderedBoards } from "../contract/board-job-status.ts";
import { modelPodName, modelPodOf, type SliceOrder, sliceOrderKind, withOwnClaims } from "../contract/slice-order.ts";

const byBoard = ({ metadata, status }: BoardJob): readonly string[] =>
  metadata.deletionTimestamp === undefined ? listOrderedBoards(status) : [];

const listOrderFacts = (job: BoardJob) => [
  job.metadata.uid,
  job.status.order,
  job.status.stages,
  byBoard(job).toSorted(),
];

const modelSuffix = modelPodName("");

const byOwnBoard = (claim: ApiObject): readonly string[] => [ownBoardOf(claim) ?? []].flat();

export const boardJobSlices: SliceExtension = ({ informers, touch, addHeldPod }) => {
  const jobs = informers.for(boardJobResource);
  const jobsOn = jobs.cache.indexBy(byBoard);
  const jobsIn = jobs.cache.indexBy(indexByNamespace);
  const claims = informers.for(persistentVolumeClaimResource);
  const claimsOn = claims.cache.indexBy(byOwnBoard);
  const hasJobs = (board: string) => jobsOn.get(board).length > 0;
  const findJobOf = ({ metadata: { namespace, name } }: Pod) =>
    name.endsWith(modelSuffix) ? jobs.cache.get(`${namespace}/${name.slice(0, -modelSuffix.length)}`) : undefined;
  const touchBoardsOf = (concerned: Iterable<BoardJob>) => touch(Array.from(concerned).flatMap(byBoard));
  const touchUsers = (change: Change<ApiObject>) => {
    const names = oldAndNewObjects(change).flatMap((object) => [object.metadata.name, variantBaseName(object)]);
    const isUser = (job: BoardJob) => {
      const pod = modelPodOf(job);
      return pod !== undefined && referencesOf(pod).some(({ name }) => names.includes(name));
    };
    touchBoardsOf(jobsIn.get(change.object.metadata.namespace ?? "").filter(isUser));
  };
  jobs.onChange((change) => {
    // Most writes only note the boards' states.
    if (change.type === "updated" && sameJson(listOrderFacts(change.old), listOrderFacts(change.object))) return;
    const model = modelPodOf(change.object);
    const isNew = change.type === "updated" && byBoard(change.old).length === 0;
    if (!isNew || model === undefined) touchBoardsOf(oldAndNewObjects(change));
    else for (const board of byBoard(change.object)) addHeldPod(board, modelForBoard(model, board));
  });
  claims.onChange((change) => touch(oldAndNewObjects(change).flatMap(byOwnBoard).filter(hasJobs)));
  informers.for(configMapResource).onChange(touchUsers);
  informers.for(secretResource).onChange(touchUsers);
  informers
    .for(networkPolicyResource)
    .onChange(({ object }) => touchBoardsOf(jobsIn.get(object.metadata.namespace ?? "")));
  // Services decide the search list of a run's pod.
  informers.for(serviceResource).onChange(({ object }) => touchBoardsOf(jobsIn.get(object.metadata.namespace ?? "")));
  informers.for(namespaceResource).onChange(({ key }) => touchBoardsOf(jobsIn.get(key)));
  informers.for(loadedImageResource).onChange(() => touchBoardsOf(jobs.cache.values()));
  return {
    // A slice without its job would end a run.
    currentKinds: [boardJobResource, persistentVolumeClaimResource],
    podsHeldReady: (board) =>
      jobsOn
        .get(board)
        .map(modelPodOf)
        .filter((model) => model !== undefined)
        .map((model) => modelForBoard(model, board)),
    objectsFor(board, pods) {
      const orders = pods.flatMap((pod) => {
        const job = findJobOf(pod);
        return (job && orderForBoard(job, board)) ?? [];
      });
      // A run must hear of a hold also if it mounts the claim by a path, or by an earlier template.
      return orders.length === 0 ? [] : [...orders, ...claimsOn.get(board).map(fullObjectForBoard)];
    },
  };
};

const listReleasedBoards = memoize(
  ({ status: { stages } }: BoardJob) => stages && new Set(stages.flatMap(({ boards }) => boards)),
);

/** Each change of a slice lists all its jobs, so both forms of an order are made once. */
const buildOrders = memoize((job: BoardJob) => ({ released: buildOrder(job, false), held: buildOrder(job, true) }));

function orderForBoard(job: BoardJob, board: string): SliceObject | undefined {
  return buildOrders(job)[listReleasedBoards(job)?.has(board) === false ? "held" : "released"];
}

function buildOrder(job: BoardJob, isHeld: boolean): SliceObject | undefined {
  if (job.status.order === undefined) return undefined;
  const { name, namespace = "", uid = "" } = job.metadata;
  const { template: _, ...order } = job.status.order;
  const spec: SliceOrder["spec"] = { ...order, ...(isHeld && { isHeld }) };
  const metadata = { name, namespace, uid, resourceVersion: contentVersion([uid, spec]) };
  return { apiVersion: job.apiVersion, kind: sliceOrderKind, metadata, spec };
}

/** A slice hashes each pod that it has not seen before. */
const findOwnModels = memoize((_: Pod) => new Map<string, Pod>());

function modelForBoard(model: Pod, board: string): Pod {
  if (model.spec.volumes === undefined) return model;
  return findOwnModels(model).getOrInsertComputed(board, () => withOwnClaims(model, board));
}
