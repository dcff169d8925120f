import type { Pod } from "#api/kinds/pod.ts";
import { withBoardTolerations } from "#api/rules/scheduling/board-taints.ts";
import type { ObjectStep } from "../step.ts";

/** The first releases gave pods no tolerations. Such a pod would be evicted at the moment when its board is lost. */
export const defaultTolerations: ObjectStep = {
  format: 7,
  kinds: ["Pod"],
  migrateObject(object) {
    // The cast is safe: the step gets only pods.
    const { spec } = object as Pod;
    const tolerations = withBoardTolerations(spec.tolerations);
    return tolerations === spec.tolerations ? object : { ...object, spec: { ...spec, tolerations } };
  },
};
