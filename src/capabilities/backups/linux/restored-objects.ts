/** Reads and changes the objects of a state that is being restored, before any voter runs. */

import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { kubernetesKindsWith } from "#api/resources.ts";
import { decodeObject, encodeObject } from "#apiserver/storage/object-codec.ts";
import { collectionPrefix, objectKey } from "#apiserver/storage/object-key.ts";
import { assert } from "#lib/assert.ts";
import type { Mutation, StoreReader } from "#store/types.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { adjustKeptNodes, adjustKeptVolumesAndClaims, withoutPathRestore } from "../leader/kept-volumes.ts";
import { type FleetChanges, type NewFleet, planLostBoardRemoval, type RestoredObjects } from "../leader/lost-boards.ts";

const amendedKinds = kubernetesKindsWith([backupScheduleResource]);

export async function readObjects(reader: StoreReader): Promise<RestoredObjects> {
  return {
    nodes: await readAll(reader, nodeResource),
    pods: await readAll(reader, podResource),
    schedules: await readAll(reader, backupScheduleResource),
    claims: await readAll(reader, persistentVolumeClaimResource),
    volumes: await readAll(reader, persistentVolumeResource),
  };
}

/** Returns the changes for restoring a snapshot, where all boards keep their data. */
export async function planRestoreChanges(reader: StoreReader): Promise<Mutation[]> {
  const { nodes, volumes, claims, schedules } = await readObjects(reader);
  // With one board, the data can be nowhere else.
  const search = nodes.length > 1 ? "WaitingForBoards" : undefined;
  return [
    ...adjustKeptNodes(nodes),
    ...adjustKeptVolumesAndClaims(volumes, claims, search),
    ...schedules.map(withoutPathRestore),
  ].map(putMutation);
}

/** Returns the changes for restoring a backup, where only the kept boards count as present. */
export async function planBackupRestoreChanges(
  reader: StoreReader,
  fleet: NewFleet,
): Promise<{ readonly changes: FleetChanges; readonly mutations: readonly Mutation[] }> {
  const changes = planLostBoardRemoval(await readObjects(reader), fleet);
  return { changes, mutations: [...changes.remove.map(deleteMutation), ...changes.put.map(putMutation)] };
}

export function putMutation(object: ApiObject): Mutation {
  return { type: "put", key: storeKey(object), value: encodeObject(object) };
}

function deleteMutation(object: ApiObject): Mutation {
  return { type: "delete", key: storeKey(object) };
}

async function readAll<T extends ApiObject>(reader: StoreReader, resource: Resource<T>): Promise<T[]> {
  const { items } = await reader.range({ prefix: collectionPrefix(resource, undefined) });
  return items.map(({ value, modRevision }) => decodeObject(value, modRevision) as T);
}

function storeKey({ apiVersion, kind, metadata }: ApiObject): string {
  const resource = amendedKinds.findKind(apiVersion, kind);
  assert(resource !== undefined, "only built-in kinds are amended");
  return objectKey(resource, metadata);
}
