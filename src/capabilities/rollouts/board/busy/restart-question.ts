/** Asks all of a board's containers before a reboot or an upgrade. */
import { dirname, join } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { hasStopQuestion } from "../../contract/busy/annotations.ts";
import type { RestartPurpose, RestartQuestion } from "../../contract/busy/restart-question.ts";
import { isRefusal } from "../../contract/busy/stop-request.ts";
import { askContainer, limitOf } from "./ask-container.ts";
import { WaitRecord } from "./wait-record.ts";

/** The time is counted for the board, so that neither new pods nor pods that take turns can prolong the wait. */
export async function openRestartQuestion(
  context: AgentContext,
  purpose: RestartPurpose,
  round: string,
): Promise<RestartQuestion> {
  const path = join(dirname(context.podsDirectory), `not-now-${purpose}.json`);
  const record = await WaitRecord.open(path, context, round);
  const ask = async (pod: Pod) => ({ pod, answer: await askContainer(pod, record.waitedMs, context) });
  return {
    async ask() {
      const pods = Array.from(context.slice().pods.values()).filter((pod) => hasStopQuestion(pod) && isPodActive(pod));
      const refusals = (await Promise.all(pods.map(ask))).filter(({ answer }) => isRefusal(answer));
      const [first] = refusals;
      if (pods.length > 0) await record.count(first !== undefined, Math.max(...pods.map(limitOf)));
      if (first === undefined) return undefined;
      const { namespace, name } = first.pod.metadata;
      const others = refusals.length === 1 ? "" : `; ${refusals.length} pods are busy in all`;
      return `in the pod ${namespace}/${name}, ${first.answer.message}${others}`;
    },
    pause: () => record.pause(),
  };
}
