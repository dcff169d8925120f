/**
 * Builds a pod from a Job's template. In an indexed Job, the pod gets its index in a label, an annotation, its hostname
 * and an environment variable.
 */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { podFromTemplate } from "../pod-from-template.ts";
import { applyPodFailurePolicy } from "./failure-policy.ts";
import {
  completionIndexKey,
  earlierFailures,
  indexFailuresKey,
  indexIgnoredFailuresKey,
  trackingFinalizer,
} from "./job-pod.ts";

export interface NewPod {
  readonly index?: number;
  /** The failed pod with the same completion index. */
  readonly replaces?: Pod;
}

const indexVariable = "JOB_COMPLETION_INDEX";

export function podForJob(job: Job, { index, replaces }: NewPod, name: string): Pod {
  const pod = podFromTemplate(job, job.spec.template, name);
  const finalizers = [...(pod.metadata.finalizers ?? []).filter((one) => one !== trackingFinalizer), trackingFinalizer];
  const tracked = { ...pod, metadata: { ...pod.metadata, finalizers } };
  if (index === undefined) return tracked;
  const { metadata, spec } = tracked;
  const number = { [completionIndexKey]: `${index}` };
  const failures = job.spec.backoffLimitPerIndex === undefined ? {} : failureAnnotations(job, replaces);
  return {
    ...tracked,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, ...number },
      annotations: { ...metadata.annotations, ...number, ...failures },
    },
    spec: {
      ...spec,
      hostname: `${job.metadata.name}-${index}`,
      containers: spec.containers.map(withIndexVariable),
      ...(spec.initContainers !== undefined && { initContainers: spec.initContainers.map(withIndexVariable) }),
    },
  };
}

const prefixLengthMax = 58;

/** Returns the prefix of the pod's name. The Job's name is shortened if needed, so that the index always fits. */
export function podNamePrefix({ metadata: { name } }: Job, { index }: NewPod): string {
  const end = index === undefined ? "-" : `-${index}-`;
  return `${name.slice(0, prefixLengthMax - end.length)}${end}`;
}

function failureAnnotations(job: Job, replaces: Pod | undefined): Record<string, string> {
  const before = replaces === undefined ? { counted: 0, ignored: 0 } : earlierFailures(replaces);
  const isCounted = replaces !== undefined && applyPodFailurePolicy(job, replaces).isCounted;
  const counted = before.counted + (isCounted ? 1 : 0);
  const ignored = before.ignored + (replaces !== undefined && !isCounted ? 1 : 0);
  return { [indexFailuresKey]: `${counted}`, ...(ignored > 0 && { [indexIgnoredFailuresKey]: `${ignored}` }) };
}

function withIndexVariable(container: Container): Container {
  const { env = [] } = container;
  if (env.some(({ name }) => name === indexVariable)) return container;
  const valueFrom = { fieldRef: { apiVersion: "v1", fieldPath: `metadata.labels['${completionIndexKey}']` } };
  return { ...container, env: [...env, { name: indexVariable, valueFrom }] };
}
