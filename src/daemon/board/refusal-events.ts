/** Turns the kernel's refusals of rules into events on the objects that are affected. */
import { z } from "zod";
import type { Agent } from "../../agent/start-agent.ts";
import type { ReportRefusal } from "../../network/kernel-support/ports.ts";
import type { SliceObject } from "../../protocol/board-link.ts";

const podSchema = z.object({
  kind: z.literal("Pod"),
  metadata: z.object({ namespace: z.string(), name: z.string(), uid: z.string() }),
});

/** `slice` returns the board's current objects. A pod that is not among them, such as a static one, has its event on the Node. */
export function refusalEvents(
  node: string,
  slice: () => readonly SliceObject[],
  recordEvent: Agent["recordEvent"],
): ReportRefusal {
  const ownNode = { kind: "Node", name: node, uid: node };
  const podWith = (uid: string) => {
    const pod = podSchema.safeParse(slice().find(({ metadata }) => metadata["uid"] === uid)).data;
    return pod && { kind: "Pod", ...pod.metadata };
  };
  return (subject, message) => {
    const object = subject.kind === "Service" ? subject : subject.kind === "Pod" ? podWith(subject.uid) : undefined;
    recordEvent(object ?? ownNode, "Warning", "RulesRefused", `board ${node}: ${message}`);
  };
}
