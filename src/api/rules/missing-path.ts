import type { Pod } from "../kinds/pod.ts";

/** The path for which a pod waits, because its board lacks it and may not create it. */
export function findMissingPath({ status }: Pod): string | undefined {
  return status.containerStatuses?.map(({ state }) => state.waiting?.missingPath).find((path) => path !== undefined);
}
