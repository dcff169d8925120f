/** Removes the objects and files of deleted applications that nobody can restore any more. */
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { applicationKey } from "#api/rules/applications/application-ref.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { createSender } from "#client/reply.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import { epochMs } from "#lib/dates.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import {
  readRecord,
  recordPrefix,
  recordsNamespace,
  recordType,
  type StoredRecord,
} from "../contract/deleted/deleted-application.ts";
import { isRecordNeeded, listExcessRecords } from "./plan.ts";

const { graceMs } = lifetimes.deletedApplications;

export function applicationsLeader(context: ControllerContext): ControllerExtension {
  const { client, informers, clock } = context;
  const secrets = informers.for(secretResource);
  const nodes = informers.for(nodeResource);
  const volumes = informers.for(persistentVolumeResource);
  /** Since when each record has seemed unneeded. A deletion takes a while, and a board reports its trash afterwards. */
  const unneededSinceMs = new Map<string, number>();
  const listExcess = ({ deleted }: StoredRecord) => {
    const all = Array.from(secrets.cache.values()).flatMap(
      (each) => (each.type === recordType && readRecord(each)) || [],
    );
    return listExcessRecords(deleted.namespace, all);
  };

  async function isNeeded({ deleted }: StoredRecord): Promise<boolean> {
    const present = await listApplications(createSender(client.transport), deleted.namespace);
    return isRecordNeeded(deleted, {
      nodes: Array.from(nodes.cache.values()),
      findVolume: (name) => volumes.cache.get(name),
      isRunning: present.some((each) => applicationKey(each) === applicationKey(deleted) && each.workloads.length > 0),
      nowMs: epochMs(clock.now()),
    });
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const secret = secrets.cache.get(key);
    const record = secret && readRecord(secret);
    const sinceMs = unneededSinceMs.get(key) ?? clock.monotonicMs();
    unneededSinceMs.delete(key);
    if (secret === undefined || record === undefined) return done;
    if (!listExcess(record).some(({ id }) => id === record.id)) {
      if (await isNeeded(record)) return { kind: "after", delayMs: graceMs };
      const delayMs = sinceMs + graceMs - clock.monotonicMs();
      if (delayMs > 0) unneededSinceMs.set(key, sinceMs);
      if (delayMs > 0) return { kind: "after", delayMs };
    }
    const { uid, resourceVersion } = secret.metadata;
    await client.delete(secretResource, secret.metadata, { preconditions: { uid, resourceVersion } }, signal);
    return done;
  }

  const wakeRecords = watch(secrets, ({ type, key, object }) => {
    if (object.type !== recordType) return [];
    unneededSinceMs.delete(key);
    const record = type === "deleted" ? undefined : readRecord(object);
    if (record === undefined) return [];
    return [key, ...listExcess(record).map(({ id }) => `${recordsNamespace}/${recordPrefix}${id}`)];
  });
  return {
    controllers: [defineController(context, { name: "deleted-applications", watches: [wakeRecords], reconcile })],
  };
}
