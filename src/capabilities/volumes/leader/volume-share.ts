/** The API routes that let a namespace's user move, promote, verify and save that namespace's claims. */

import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import { subjectAccessReviewResource } from "#api/kinds/authorization/subject-access-review.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { moveOrderSchema } from "#api/kinds/volume-move.ts";
import { collectionPath } from "#api/resource-path.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { ShareRoute } from "#apiserver/api-plugin.ts";
import { outsideShareError } from "#apiserver/operations/namespace-share.ts";
import { ApiClient } from "#client/api-client.ts";
import { hasUnreadableReport, readCopyReports, serializeCopyReports } from "../contract/copy-report.ts";
import {
  copyReportsAnnotation,
  moveToAnnotation,
  moveWithAnnotation,
  promoteDamagedAnnotation,
  promoteToAnnotation,
  verifyAnnotation,
} from "../contract/volume-names.ts";

/** The only annotations that a namespace's user may set. Other changes could point a volume at another directory. */
const requests = [
  moveToAnnotation,
  moveWithAnnotation,
  promoteDamagedAnnotation,
  promoteToAnnotation,
  verifyAnnotation,
];
const requestPatchSchema = z.strictObject({
  metadata: z.strictObject({ annotations: z.partialRecord(z.enum(requests), z.string().nullable()) }),
});

/** Such a user may also order a move, but none through a voter. */
const orderPatchSchema = z.strictObject({
  spec: z.strictObject({
    move: moveOrderSchema
      .pick({ id: true, to: true, force: true })
      .extend({ archive: z.enum(["Never", "IfNeeded"]).optional(), only: z.boolean().nullish() })
      .nullable(),
  }),
});

const volumesPath = collectionPath(persistentVolumeResource, undefined);
const nodesPath = collectionPath(nodeResource, undefined);

export const volumeShareRoutes: readonly ShareRoute[] = [
  {
    method: "GET",
    path: volumesPath,
    answer: async ({ api }, { namespace }) => ({
      metadata: {},
      items: await listNamespaceVolumes(new ApiClient(api), namespace),
    }),
  },
  {
    method: "GET",
    path: volumesPath,
    isNamed: true,
    answer: ({ api }, { namespace, name }) => readVolume(new ApiClient(api), namespace, name),
  },
  {
    method: "PATCH",
    path: volumesPath,
    isNamed: true,
    async answer({ api }, { identity, namespace, name, body }) {
      const annotations = requestPatchSchema.safeParse(body).data?.metadata.annotations;
      const order = orderPatchSchema.safeParse(body).data?.spec.move;
      if (annotations === undefined && order === undefined) throw outsideShareError();
      const client = new ApiClient(api);
      const { uid } = (await readVolume(client, namespace, name)).metadata;
      if (order === undefined)
        return client.mergePatch(persistentVolumeResource, { name }, { metadata: { uid, annotations } });
      const paused = order !== null && !(await mayStopPods(client, identity, namespace));
      const move = order && { ...order, archive: "Never", paused, drain: null, by: identity.user };
      return client.mergePatch(persistentVolumeResource, { name }, { metadata: { uid }, spec: { move } });
    },
  },
  {
    method: "GET",
    path: nodesPath,
    async answer({ api }, { namespace, query: { fieldSelector = "" } }) {
      const client = new ApiClient(api);
      const volumes = await listNamespaceVolumes(client, namespace);
      const { items } = await client.list(nodeResource, { fieldSelector });
      return { metadata: {}, items: items.map((node) => redactNode(node, volumes)) };
    },
  },
  {
    method: "GET",
    path: nodesPath,
    isNamed: true,
    async answer({ api }, { namespace, name }) {
      const client = new ApiClient(api);
      return redactNode(await client.get(nodeResource, { name }), await listNamespaceVolumes(client, namespace));
    },
  },
];

/** The route itself needs only the rights to mount claims, but the leader deletes pods for a move. */
async function mayStopPods(client: ApiClient, identity: Identity, namespace: string): Promise<boolean> {
  const review = subjectAccessReviewResource.schema.parse({
    apiVersion: "authorization.k8s.io/v1",
    kind: "SubjectAccessReview",
    metadata: {},
    spec: { ...identity, resourceAttributes: { verb: "delete", resource: "pods", namespace } },
  });
  return (await client.create(subjectAccessReviewResource, review)).status?.allowed === true;
}

/** The volumes that serve the namespace's claims. */
async function listNamespaceVolumes(client: ApiClient, namespace: string): Promise<PersistentVolume[]> {
  const { items: claims } = await client.list(persistentVolumeClaimResource, { namespace });
  const { items: volumes } = await client.list(persistentVolumeResource);
  return volumes.filter((volume) => servesAnyClaim(volume, claims));
}

async function readVolume(client: ApiClient, namespace: string, name: string): Promise<PersistentVolume> {
  const volume = (await listNamespaceVolumes(client, namespace)).find(({ metadata }) => metadata.name === name);
  if (volume === undefined) throw foreignVolumeError(name, namespace);
  return volume;
}

export function servesAnyClaim(volume: PersistentVolume, claims: readonly PersistentVolumeClaim[]): boolean {
  const findVolume = (name: string) => (name === volume.metadata.name ? volume : undefined);
  return claims.some((claim) => volumeOfClaim(claim, findVolume) !== undefined);
}

export function foreignVolumeError(name: string, namespace: string): ApiError {
  return ApiError.forbidden(persistentVolumeResource, name, `it serves no claim of the namespace ${namespace}`);
}

/** Reduces a Node to its name, labels, version, features and readiness, and its reports on these volumes. */
function redactNode(node: Node, volumes: readonly PersistentVolume[]) {
  const { apiVersion, kind, metadata, status } = node;
  const names = volumes.map((volume) => volume.metadata.name);
  const reports = new Map(
    readCopyReports(node)
      .entries()
      .filter(([name]) => names.includes(name)),
  );
  // An unreadable report must not appear as a missing one.
  const text = names.some((name) => hasUnreadableReport(node, name)) ? "unreadable" : serializeCopyReports(reports);
  return {
    apiVersion,
    kind,
    metadata: { name: metadata.name, labels: metadata.labels, annotations: { [copyReportsAnnotation]: text } },
    spec: {},
    status: {
      conditions: status.conditions
        ?.filter(({ type }) => type === "Ready")
        .map(({ type, status }) => ({ type, status })),
      nodeInfo: { kubeletVersion: status.nodeInfo.kubeletVersion },
      declaredFeatures: status.declaredFeatures,
    },
  };
}
