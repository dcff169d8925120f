/** What the board says about the pods that a stand-in replaces or holds up. Pure. */
import type { PodStatus } from "../../api/kinds/pod-status.ts";
import { formatTime } from "../../api/meta/time.ts";
import type { Problem } from "../pod/container-status.ts";
import type { FetchState } from "./images-ahead.ts";
import type { Verdict } from "./plan.ts";

/** Of the pod that the board has ended. */
export function verdictStatus({ reason, cause, log = "" }: Verdict, nowMs: number): PodStatus {
  const notReady = { status: "False", reason: "PodFailed", lastTransitionTime: formatTime(nowMs) } as const;
  const conditions = ["ContainersReady", "Ready"].map((type) => ({ type, ...notReady }));
  return { phase: "Failed", reason, message: `${cause}\n${log}`.trimEnd(), conditions };
}

/** Why the containers of the next pod wait. */
export function imagesProblem(state: FetchState): Problem {
  if (typeof state !== "string" && state.reason !== "Fetching") return { ...state, reason: "ErrImagePull" };
  return { reason: "ContainerCreating", message: "the last good pod runs until this one's images are on the board" };
}
