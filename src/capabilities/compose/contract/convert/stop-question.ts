/** The labels for "not now". They belong into the pod's template, also if they stand in `deploy.labels`. */
import { mayStopContainerAnnotation, questionAnnotations } from "#capabilities/rollouts/contract/not-now-names.ts";
import type { Value } from "../value.ts";
import { toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

/** The places in which a service may have labels. */
export function listLabelMaps(service: Value): readonly Value[] {
  return [service.get("labels"), service.get("annotations"), service.get("deploy", "labels")].flatMap(
    (map) => map ?? [],
  );
}

export function buildQuestionAnnotations({ services }: DraftPod): Readonly<Record<string, string>> {
  const [asked, other] = services.filter((service) => listQuestionLabels(service).length > 0);
  if (asked === undefined) return {};
  if (other !== undefined)
    throw other.error(
      `${asked.key} and ${other.key} share a pod, and only one of them can be asked whether it may stop: remove the labels bramble.io/may-stop-… from one`,
    );
  return {
    ...(services.length > 1 && { [mayStopContainerAnnotation]: toKubernetesName(asked.key) }),
    ...Object.fromEntries(listQuestionLabels(asked).map(([key, value]) => [key, value.text()])),
  };
}

function listQuestionLabels(service: Value): readonly (readonly [string, Value])[] {
  return listLabelMaps(service)
    .flatMap((labels) => labels.entries())
    .filter(([key]) => questionAnnotations.includes(key));
}
