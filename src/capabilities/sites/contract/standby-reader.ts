/** Tells the planner of copies which board holds a pod, and which one is its standby. */
import type { StandbyReader } from "#capabilities/volumes/contract/volume-additions.ts";
import { type Standby, standbyResource } from "./standby.ts";

export const standbyReader: StandbyReader<Standby> = {
  resource: standbyResource,
  readRoles(pod, { spec: { podUid, holder, standby } }) {
    if (podUid !== pod.metadata.uid) return undefined;
    // An adoption changes the pod and then its Standby, but either change may be seen first.
    const isAdopted = standby !== undefined && pod.spec.nodeName === standby;
    return isAdopted ? { pod: podUid, holder: standby, standby: undefined } : { pod: podUid, holder, standby };
  },
};
