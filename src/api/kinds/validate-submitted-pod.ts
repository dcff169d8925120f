/**
 * Rules for pods and templates that stored ones may break. They apply only to what a client submits: a stored
 * template must still get its pods, and a static pod must go on running.
 */

import type { ApiObject } from "../meta/object-meta.ts";
import { isPlainObject } from "../meta/schema.ts";
import type { AnyResource } from "../resource.ts";
import { type Cause, invalid, markAsWarnings } from "../validation/cause.ts";
import { validateChoice, validateEach, validateText } from "../validation/checks.ts";
import { labelKey } from "../validation/names.ts";
import { validateAnnotationBytes } from "../validation/object-meta.ts";
import type { Container } from "./container.ts";
import type { PodSpec } from "./pod-spec.ts";
import type { LifecycleHandler, Probe } from "./probe.ts";
import { validateContainerAmounts, validatePodAmounts } from "./submitted-pod/validate-amounts.ts";
import { validateImage } from "./submitted-pod/validate-image.ts";
import { validateNameResolution } from "./submitted-pod/validate-names.ts";
import { validatePlacement } from "./submitted-pod/validate-placement.ts";
import { validateContainerSecurity, validatePodSecurity } from "./submitted-pod/validate-security.ts";
import { validateVariableSources } from "./submitted-pod/validate-sources.ts";
import { validateMountOptions, validateVolumeContent } from "./submitted-pod/validate-volume-content.ts";

/** The paths of the pod spec in a pod, a workload, a CronJob and a PodTemplate. */
const specPaths = ["spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec", "template.spec"].map((path) =>
  path.split("."),
);

/** Validates the pod spec inside an object, if there is one. `object` must be parsed by the schema of `resource`. */
export function validateSubmittedPod(resource: AnyResource, object: ApiObject): Cause[] {
  if (resource.isCustom === true) return [];
  return specPaths.flatMap((steps) => {
    const spec = valueAt(object, steps);
    if (!isPodSpec(spec)) return [];
    const metaSteps = steps.with(-1, "metadata");
    const templateMeta = steps.length > 1 ? valueAt(object, metaSteps) : undefined;
    return [
      ...(isPlainObject(templateMeta) ? validateAnnotationBytes(templateMeta, metaSteps.join(".")) : []),
      ...validateSpec(spec, steps.join(".")),
    ];
  });
}

function valueAt(object: ApiObject, steps: readonly string[]): unknown {
  return steps.reduce<unknown>((value, step) => (isPlainObject(value) ? value[step] : undefined), object);
}

/** Recognizes a pod spec by `containers`, which no other spec of a built-in kind has. */
function isPodSpec(value: unknown): value is PodSpec {
  return isPlainObject(value) && Array.isArray(value["containers"]);
}

function validateSpec(spec: PodSpec, path: string): Cause[] {
  const lists = ["initContainers", "containers", "ephemeralContainers"] as const;
  const validateContainer = (container: Container, at: string) => [
    ...validateImage(container, at),
    ...validateVariableSources(container, at),
    ...validateContainerAmounts(container, spec, at),
    ...validateContainerSecurity(container, spec, at),
    ...validateMountOptions(container, at),
    ...validateProbesAndHooks(container, spec, at),
  ];
  return [
    ...lists.flatMap((list) => validateEach<Container>(spec[list], `${path}.${list}`, validateContainer)),
    ...validateNameResolution(spec, path),
    ...validatePodSecurity(spec, path),
    ...validatePodAmounts(spec, path),
    ...validatePlacement(spec, path),
    ...validateEach(spec.volumes, `${path}.volumes`, validateVolumeContent),
    ...validateChoice(spec.os?.name || undefined, ["linux", "windows"], `${path}.os`),
    ...validateEach(spec.readinessGates, `${path}.readinessGates`, ({ conditionType }, at) =>
      validateText(conditionType, labelKey, `${at}.conditionType`),
    ),
  ];
}

function validateProbesAndHooks(
  container: Container,
  { terminationGracePeriodSeconds: grace }: PodSpec,
  path: string,
): Cause[] {
  const causes: Cause[] = [];
  const checkHeaders = (action: Probe | LifecycleHandler | undefined, at: string) => {
    for (const { name } of action?.httpGet?.httpHeaders ?? [])
      if (!/^[-A-Za-z0-9]*$/.test(name)) {
        const cause = invalid(`${at}.httpGet.httpHeaders`, name, "must consist of alphanumeric characters or '-'");
        causes.push(...(/^[\w.-]+$/.test(name) ? markAsWarnings([cause]) : [cause]));
      }
  };
  for (const name of ["livenessProbe", "readinessProbe", "startupProbe"] as const) {
    checkHeaders(container[name], `${path}.${name}`);
    const seconds = container[name]?.terminationGracePeriodSeconds ?? 1;
    if (seconds < 1)
      causes.push(invalid(`${path}.${name}.terminationGracePeriodSeconds`, seconds, "must be greater than 0"));
  }
  for (const turn of ["postStart", "preStop"] as const) {
    const hook = container.lifecycle?.[turn];
    const at = `${path}.lifecycle.${turn}`;
    checkHeaders(hook, at);
    const seconds = hook?.sleep?.seconds ?? 0;
    const detail = `must be non-negative and less than terminationGracePeriodSeconds (${grace})`;
    if (seconds < 0) causes.push(invalid(`${at}.sleep`, seconds, detail));
    else if (seconds > Math.max(grace, 0)) causes.push(...markAsWarnings([invalid(`${at}.sleep`, seconds, detail)]));
  }
  return causes;
}
