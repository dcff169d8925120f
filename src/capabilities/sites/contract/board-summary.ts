/** A board's answer to `bramble status` on another board of its site. No voter takes part. */
import { z } from "zod";
import { boardJobSummarySchema } from "#protocol/board-job-summary.ts";

const podSummarySchema = z.object({
  namespace: z.string(),
  /** The pod's workload, such as `deployment/web`, or the pod itself if it has none. */
  application: z.string(),
  isReady: z.boolean(),
  /** As in `kubectl get pods`: `Running`, `CrashLoopBackOff`. */
  status: z.string(),
  /** Where the LAN reaches the pod through a Service, as host and port. */
  address: z.string().optional(),
  /** Set if this board runs the pod as its standby. `time` is in RFC 3339. */
  takeover: z.object({ from: z.string(), time: z.string().optional() }).optional(),
  /** Set if this board has left the pod to its standby. */
  leftTo: z.string().optional(),
});
export type PodSummary = z.infer<typeof podSummarySchema>;

export const boardSummarySchema = z.object({
  /** The other boards of the site, with their mesh addresses. */
  neighbours: z.array(z.object({ name: z.string(), address: z.ipv4() })),
  /** The reasons of the board's faults. */
  faults: z.array(z.string()),
  pods: z.array(podSummarySchema),
  jobs: z.array(boardJobSummarySchema),
});
export type BoardSummary = z.infer<typeof boardSummarySchema>;

/** A board's summary, or the reason why there is none. */
export type BoardAnswer = { readonly board: string } & (
  | { readonly summary: BoardSummary }
  | { readonly summary?: undefined; readonly problem: string }
);
