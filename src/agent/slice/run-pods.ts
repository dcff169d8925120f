/** The pods that a board starts by itself, from models in its slice. They are not in the API. */
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import type { SliceView } from "./slice-view.ts";

/** No uid from the API begins with it. */
export const runUidPrefix = "run-";

export function isRunPod({ metadata }: Pod): boolean {
  return metadata.uid?.startsWith(runUidPrefix) === true;
}

/** The models tell which data runs use, also while none is under way. */
export function listRunModels(view: SliceView): readonly Pod[] {
  return view.list(podSchema, "Pod").filter(({ metadata }) => metadata.uid === undefined);
}
