/** Deletes Jobs together with their pods once `ttlSecondsAfterFinished` have passed since their end. */
import { jobResource } from "#api/kinds/batch/job.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { epochMs } from "#lib/dates.ts";
import { SteadyAges } from "#lib/steady-ages.ts";
import { remainingTtlMs } from "./plan.ts";

/** Longest time between checks, because the board's wall clock may be set meanwhile. */
const waitMsMax = 3_600_000;

export function ttlAfterFinishedController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const jobs = informers.for(jobResource);
  const ages = new SteadyAges(clock);
  const measureAgeMs = (dateMs: number) => ages.measureMs(dateMs, epochMs(clock.now()));

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const cached = jobs.cache.get(key);
    const waitMs = cached && remainingTtlMs(cached, measureAgeMs);
    if (cached === undefined || waitMs === undefined) return done;
    if (waitMs > 0) return { kind: "after", delayMs: Math.min(waitMs, waitMsMax) };
    // Read the Job from the API, because a user may just have extended its TTL and the cache may not show that yet.
    const job = await client.find(jobResource, cached.metadata, signal);
    if (job === undefined || remainingTtlMs(job, measureAgeMs) !== 0) return done;
    const { uid, resourceVersion } = job.metadata;
    const options = { propagationPolicy: "Foreground", preconditions: { uid, resourceVersion } } as const;
    await client.delete(jobResource, job.metadata, options, signal);
    return done;
  }

  return defineController(context, { name: "ttl-after-finished", for: jobResource, reconcile });
}
