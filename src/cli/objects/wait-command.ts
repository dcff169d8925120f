/** `bramble wait`: waits until objects have a condition, or are gone. */

import { z } from "zod";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { anyWorkload, findWorkloadTargets, type WorkloadNeed } from "./application-targets.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { parsePlainObject } from "./plain-object.ts";
import { type NamedTarget, type SelectionFlags, selectObjects } from "./select-objects.ts";

export interface WaitFlags extends SelectionFlags {
  readonly for: string;
  /** For all objects together, in milliseconds. */
  readonly timeout: number;
}

const askEveryMs = 500;

const observedGeneration = z.number().optional();
const conditionsSchema = z.object({
  metadata: z.object({ generation: z.number().default(0) }),
  status: z
    .object({
      observedGeneration,
      phase: z.string().optional().catch(undefined),
      conditions: z.array(z.object({ type: z.string(), status: z.string(), observedGeneration })).optional(),
    })
    .default({}),
});

const count = z.number().optional();
const podCountsSchema = z.object({
  metadata: z.object({ generation: z.number().default(0) }),
  spec: z.object({ replicas: count }),
  status: z
    .object({ observedGeneration, readyReplicas: count, numberReady: count, desiredNumberScheduled: count })
    .default({}),
});

const lasting: WorkloadNeed = { what: "workload that keeps running", suits: ({ group }) => group !== "batch" };

export async function waitForObjects(session: ObjectSession, words: readonly string[], flags: WaitFlags) {
  const [, type, value = "true"] = /^condition=([^=]+)(?:=(.+))?$/.exec(flags.for.toLowerCase()) ?? [];
  if (type === undefined && flags.for !== "delete")
    throw new UsageError(`--for ${JSON.stringify(flags.for)} is unknown: write condition=Ready, or delete`);
  const asksIfReady = type === "ready" || type === "available";
  const need = asksIfReady ? lasting : anyWorkload;
  const workloads = await findWorkloadTargets(session, words, flags, need, type === undefined);
  const targets = workloads ?? (await selectObjects(session, words, flags));
  const isMet = (object: unknown, condition: string) =>
    workloads !== undefined && asksIfReady
      ? String(hasReadyPods(object)) === value
      : hasCondition(object, condition, value);
  if (targets.length === 0 && type !== undefined) throw new UsageError("no objects match: see `bramble get`");
  const deadlineMs = session.io.nowMs() + flags.timeout;
  // A StatefulSet replaces a deleted pod by one of the same name, also while this command waits for another pod.
  const firstUids = new Map<NamedTarget, string | undefined>();
  if (type === undefined) for (const target of targets) firstUids.set(target, await readUid(session, target));
  for (const target of targets) {
    const shown = formatObjectName(target.kind, target.name);
    const place = target.namespace === undefined ? "" : ` -n ${target.namespace}`;
    const timeoutError = () =>
      new UsageError(`timed out waiting for ${flags.for} of ${shown}: see \`bramble describe ${shown}${place}\``);
    await poll(
      session.io,
      { everyMs: askEveryMs, timeoutMs: deadlineMs - session.io.nowMs(), timeoutError },
      async () => {
        if (type !== undefined)
          return isMet(successBody(await session.reply({ method: "GET", path: session.pathOf(target) })), type);
        const uid = await readUid(session, target);
        return uid === undefined || uid !== firstUids.get(target);
      },
    );
    session.io.out(`${shown} condition met\n`);
  }
}

/** Returns undefined if the object does not exist. */
async function readUid(session: ObjectSession, target: NamedTarget): Promise<string | undefined> {
  const reply = await session.reply({ method: "GET", path: session.pathOf(target) });
  return reply.status === 404 ? undefined : (parsePlainObject(successBody(reply)).metadata.uid ?? "");
}

/** What `Ready` and `Available` mean for an application, because only a Deployment has such a condition. */
function hasReadyPods(workload: unknown): boolean {
  const { metadata, spec, status } = podCountsSchema.parse(workload);
  const ready = status.readyReplicas ?? status.numberReady ?? 0;
  const desired = spec.replicas ?? status.desiredNumberScheduled ?? 0;
  return (status.observedGeneration ?? 0) >= metadata.generation && ready >= desired;
}

/**
 * `type` and `value` are in lower case. A condition about an earlier generation of the object does not count. The phase of
 * an object without conditions counts as one.
 */
function hasCondition(object: unknown, type: string, value: string): boolean {
  const { metadata, status } = conditionsSchema.parse(object);
  const conditions = status.conditions ?? [{ type: status.phase ?? "", status: "True" }];
  const condition = conditions.find((each) => each.type.toLowerCase() === type);
  const observed = condition?.observedGeneration ?? status.observedGeneration ?? metadata.generation;
  return condition?.status.toLowerCase() === value && observed >= metadata.generation;
}
