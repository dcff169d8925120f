/** Refuses a BoardJob beyond the limits, because each one takes memory on every board that it selects. */
import { ApiError } from "#api/api-error.ts";
import { isOfKind } from "#api/resource.ts";
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import { collectionPrefix } from "#apiserver/storage/object-key.ts";
import { boardJobResource } from "../contract/board-job.ts";

export const fleetJobsMax = 1_000;
/** So that the users of one namespace cannot shut out all others. */
const namespaceJobsMax = 250;

/** Requests that come together may all pass. */
export const limitJobs: ValidatingStep = ({ fleet }, { operation, resource, namespace, name, object }) => {
  if (operation !== "CREATE" || object === undefined || !isOfKind(boardJobResource, object)) return undefined;
  async function requireCapacity(within: string | undefined, jobsMax: number): Promise<undefined> {
    const prefix = collectionPrefix(resource, within);
    const { items, remaining = 0 } = await fleet.reader.range({ prefix, limit: 1, counts: true, keysOnly: true });
    if (items.length + remaining < jobsMax) return;
    const why = `a ${within === undefined ? "fleet" : "namespace"} can have at most ${jobsMax} BoardJobs`;
    throw ApiError.forbidden(resource, name, `${why}: delete some that have ended, or let one job serve many boards`);
  }
  return requireCapacity(namespace, namespaceJobsMax).then(() => requireCapacity(undefined, fleetJobsMax));
};
