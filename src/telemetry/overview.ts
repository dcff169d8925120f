/** The answer to `bramble status`: the same verdicts and problems as in the topics, computed on request. */
import type { Overview } from "../protocol/telemetry/overview.ts";
import { byVerdict } from "../protocol/telemetry/verdict.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import { planAttention } from "./attention/plan.ts";
import type { FleetTopics } from "./fleet-topics.ts";
import { isOwnApplication } from "./verdicts/application.ts";

/** `known` has the dates of lasting problems. A `board` that is no voter learns only of its own pods and problems. */
export function overviewOf(topics: FleetTopics, known: Attentions, board: string | undefined): Overview {
  const [view, troubles] = [topics.view(), topics.troubleView()];
  const seesAll = board === undefined || troubles.isVoter(board);
  const applications = troubles.applications
    .filter((each) => isOwnApplication(each) && (seesAll || each.pods.some(({ spec }) => spec.nodeName === board)))
    .sort(
      (one, other) =>
        byVerdict(one.verdict, other.verdict) ||
        `${one.namespace} ${one.name}`.localeCompare(`${other.namespace} ${other.name}`),
    )
    .map((application) => {
      const { namespace, resource, name } = application;
      const { verdict, ready, desired, addresses = [] } = topics.applications.telemetry(application, view);
      return { namespace, resource, name, verdict, ready, desired, addresses };
    });
  const attention = Array.from(planAttention(troubles, known).attentions, ([id, entry]) => ({ id, ...entry }));
  return {
    applications,
    attention: attention.filter(({ node }) => seesAll || node === board),
    upgrade: topics.upgrade(),
  };
}
