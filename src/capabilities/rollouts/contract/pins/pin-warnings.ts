/** What a person should know before a board moves to another revision. Pure. */
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { toOneLine } from "#lib/one-line.ts";
import { pausedAnnotation, readBooleanAnnotation, stampsValues } from "../annotations.ts";
import { listValueReferences } from "../values/value-uses.ts";
import { type PinFacts, versionOfRevision } from "./choose-revisions.ts";

export function listPinWarnings(
  set: AnnotatedObject,
  { revisions, pods }: PinFacts,
  chosen: ReadonlyMap<string, WorkloadRevision>,
): readonly string[] {
  const running = new Set(pods.map((pod) => `${pod.spec.nodeName} ${versionOfPod(pod)}`));
  const moving = Array.from(chosen).filter(([board, to]) => !running.has(`${board} ${versionOfRevision(to)}`));
  const warnings = Array.from(new Set(moving.map(([, to]) => to))).flatMap((to) => {
    const template = podTemplateSpecSchema.safeParse(to.template).data;
    const lacksValues =
      template !== undefined &&
      to !== revisions.at(-1) &&
      listValueReferences(template).length > 0 &&
      stampsValues({ ...set, spec: { template } }) !== true;
    return [
      ...(to.failure === undefined ? [] : [`revision ${to.revision} has failed before: ${toOneLine(to.failure)}`]),
      ...(lacksValues
        ? [
            `revision ${to.revision} gets its ConfigMaps and Secrets as they are now, because this workload keeps no earlier values`,
          ]
        : []),
    ];
  });
  const isHeld = moving.length > 0 && readBooleanAnnotation(set, pausedAnnotation) === true;
  return isHeld ? [...warnings, "the rollout is paused, so no pod changes until `bramble rollout resume`"] : warnings;
}
