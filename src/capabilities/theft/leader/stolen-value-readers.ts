/** Notes in a theft's list the pods that have started with a stolen value, so that its item stays open until they end. */
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { noteReaders } from "../contract/stolen-values.ts";
import {
  boardOfRecord,
  indexTheftRecords,
  readTheftRecord,
  theftRecord,
  theftRecordsKey,
} from "../contract/theft-record.ts";
import { cachedFleetPods } from "./cached-fleet-pods.ts";

export function stolenValueReadersController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const secrets = informers.for(secretResource);
  const records = secrets.cache.indexBy(indexTheftRecords);
  const readFleet = cachedFleetPods(informers);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const record = secrets.cache.get(key);
    const board = record && boardOfRecord(record);
    if (record === undefined || board === undefined) return done;
    const fleet = readFleet();
    const before = readTheftRecord(record);
    const after = before.map((exposure) => noteReaders(exposure, fleet));
    if (after.every((exposure, index) => exposure === before[index])) return done;
    const next = { ...theftRecord(board, after), metadata: record.metadata };
    const written = await client.update(secretResource, next, signal);
    await secrets.whenCaughtUp(written.metadata.resourceVersion, signal);
    return done;
  }

  const watches = [watch(informers.for(podResource), () => records.get(theftRecordsKey).map(objectKey))];
  return defineController(context, { name: "stolen-value-readers", for: secretResource, watches, reconcile });
}
