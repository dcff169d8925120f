/** The labels that steer the rollouts of global services. They go to the Project, because its revisions roll out as a whole. */

import {
  autoRollbackAnnotation,
  pausedAnnotation,
  steeringAnnotations,
} from "#capabilities/rollouts/contract/annotations.ts";
import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import { DraftPod } from "./draft-pod.ts";
import { asksForRollback } from "./update-settings.ts";

/** Returns the Project's annotations. A service without a label follows the others. Throws `ComposeError`. */
export function readSteeringLabels(pods: readonly DraftPod[], conversion: Conversion): Fields {
  const active = pods.filter(({ isGlobal }) => isGlobal);
  // The services of other profiles may run too, and the choice of profiles must not change the policy.
  const inactive = conversion.project.inactiveServices.map((each) => new DraftPod(each, each.key));
  const services = [...active, ...inactive.filter(({ isGlobal }) => isGlobal)].flatMap((pod) => pod.services);
  const annotations = Object.fromEntries(steeringAnnotations.map((key) => [key, readCommonLabel(services, key)]));
  if (active.filter((pod) => asksForRollback(pod, conversion)).length > 0)
    annotations[autoRollbackAnnotation] ??= "true";
  // Only a command ends the pause that a command has begun.
  if (annotations[pausedAnnotation]?.toLowerCase() === "false") delete annotations[pausedAnnotation];
  return annotations;
}

function readCommonLabel(services: readonly Value[], key: string): string | undefined {
  const labels = services.flatMap((service) =>
    [service.get("annotations", key), service.get("labels", key), service.get("deploy", "labels", key)].flatMap(
      (label) => (label?.text().trim() ? { service: service.key, label } : []),
    ),
  );
  const groups = [...Map.groupBy(labels, ({ label }) => label.text().trim())];
  const differing = groups[1]?.[1][0]?.label;
  if (differing === undefined) return groups[0]?.[0];
  const uses = groups.map(
    ([, own]) => `${own[0]?.label.quotedText()} for ${own.map(({ service }) => service).join(", ")}`,
  );
  throw differing.error(
    `global services roll out together, but ${key} is ${uses.join(" and ")}: write one value, on one service or on all`,
  );
}
