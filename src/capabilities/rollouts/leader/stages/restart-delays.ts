/** Delays restarts for changed values while a rollout is paused or outside its switch hours. */

import { nodeResource } from "#api/kinds/node.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { rolloutPolicyResource } from "../../contract/rollout-policy.ts";
import type { RestartDelays } from "../values/restart/reconcile.ts";
import type { RolloutReader } from "./rollout-reader.ts";
import { isUnderRollout } from "./workload.ts";

export function createRestartDelays({ informers }: ControllerContext, rollouts: RolloutReader): RestartDelays {
  const nodes = informers.for(nodeResource);
  const policies = informers.for(rolloutPolicyResource);
  return {
    of(workload, pods) {
      const delayed = new Map<string, string>();
      if (!isUnderRollout(workload)) return { delayed };
      const terms = rollouts.settingsFor(workload);
      const closedFor = rollouts.hoursCheckFor(terms);
      const always = terms.isPaused
        ? "the rollout is paused"
        : terms.missingPolicy && `the RolloutPolicy ${terms.missingPolicy} does not exist`;
      for (const { metadata, spec } of pods) {
        const why = always ?? closedFor(nodes.cache.get(spec.nodeName ?? ""));
        if (why !== undefined) delayed.set(metadata.uid ?? "", why);
      }
      return { delayed, recheckMs: rollouts.hoursRecheckMs(terms) };
    },
    goneBack(workload) {
      const { version, failures = [] } = rollouts.findState(workload)?.status ?? {};
      return new Set(failures.filter((each) => each.version === version && each.returnsTo).map(({ member }) => member));
    },
    onChange: (listener) => void policies.onChange(listener),
  };
}
