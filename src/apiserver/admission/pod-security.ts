/**
 * Pod Security levels by namespace label. Pods that violate the `enforce` level are refused. Violations of `warn`
 * return a warning, also for workloads that would create such pods; violations of `audit` go to the audit log.
 */

import { ApiError } from "#api/api-error.ts";
import { isNamespace, isPod } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { podResource } from "#api/kinds/pod.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { CheckedPod, Violation } from "#api/rules/pod-security/check.ts";
import {
  type PodSecurityPolicy,
  podSecurityViolations,
  policyText,
  violationsText,
} from "#api/rules/pod-security/evaluate.ts";
import {
  type PodSecurityMode,
  readPodSecurityPolicy,
  validatePodSecurityLabels,
} from "#api/rules/pod-security/namespace-policies.ts";
import type { Cause } from "#api/validation/cause.ts";
import { sameJson } from "#lib/same-json.ts";
import { objectKey } from "../storage/object-key.ts";
import { readCollection } from "../storage/object-store.ts";
import type { AdmissionContext, Submitted, ValidatingStep } from "./admission.ts";

export const checkPodSecurity: ValidatingStep = (context, request) => {
  const { operation, subresource, object } = request;
  if (object === undefined || (operation !== "CREATE" && operation !== "UPDATE")) return undefined;
  if (isPod(object)) return checkPod(context, request, object);
  if (subresource !== undefined) return undefined;
  if (isNamespace(object)) return checkNamespace(context, request, object);
  const template = templateOf(object);
  return template === undefined ? undefined : checkPodTemplate(context, request, template);
};

async function checkPod(
  context: AdmissionContext,
  request: Submitted,
  pod: CheckedPod & ApiObject,
): Promise<undefined> {
  const { operation, subresource, resource, name, oldObject, note } = request;
  if (subresource !== undefined && subresource !== "ephemeralcontainers") return;
  if (operation === "UPDATE" && oldObject !== undefined && isPod(oldObject) && sameJson(oldObject.spec, pod.spec))
    return;
  const policy = await readNamespacePolicies(context, request);
  const level = policy("enforce");
  note("pod-security.kubernetes.io/enforce-policy", policyText(level));
  auditViolations(request, pod, policy("audit"));
  const violations = podSecurityViolations(pod, level);
  if (violations.length > 0) {
    const cause = buildPodSecurityCause(policyText(level), violations);
    throw ApiError.forbidden(resource, name, cause.message, [cause]);
  }
  warnOfViolations(request, pod, policy("warn"));
}

export function buildPodSecurityCause(policy: string, violations: readonly Violation[]): Cause {
  return {
    reason: "PodSecurity",
    message: `violates PodSecurity "${policy}": ${violationsText(violations)}`,
    field: "",
  };
}

function warnOfViolations(request: Submitted, pod: CheckedPod, policy: PodSecurityPolicy): void {
  const found = describeViolations(pod, policy);
  if (found !== undefined) request.warn(`would violate PodSecurity ${found}`);
}

function auditViolations(request: Submitted, pod: CheckedPod, policy: PodSecurityPolicy): void {
  const found = describeViolations(pod, policy);
  if (found === undefined) return;
  request.note("pod-security.kubernetes.io/audit-violations", `would violate PodSecurity ${found}`);
}

/** Only warns of and audits a workload's pod template; the level is enforced on the pods. */
async function checkPodTemplate(context: AdmissionContext, request: Submitted, template: unknown): Promise<undefined> {
  const policy = await readNamespacePolicies(context, request);
  if (policy("warn").level === "privileged" && policy("audit").level === "privileged") return;
  const parsed = podTemplateSpecSchema.safeParse(template);
  if (!parsed.success) return;
  auditViolations(request, parsed.data, policy("audit"));
  warnOfViolations(request, parsed.data, policy("warn"));
}

/** Returns the pod template of a workload, a CronJob or a PodTemplate. */
export function templateOf(object: object): unknown {
  const spec = getProperty(object, "spec");
  return (
    getProperty(spec, "template") ??
    getProperty(getProperty(getProperty(spec, "jobTemplate"), "spec"), "template") ??
    getProperty(object, "template")
  );
}

function getProperty(value: unknown, name: string): unknown {
  return isPlainObject(value) ? value[name] : undefined;
}

/** Formats the pod's violations, such as `"restricted:latest": privileged (…)`; undefined if there are none. */
function describeViolations(pod: CheckedPod, policy: PodSecurityPolicy): string | undefined {
  const found = podSecurityViolations(pod, policy);
  return found.length === 0 ? undefined : `"${policyText(policy)}": ${violationsText(found)}`;
}

async function readNamespacePolicies({ fleet }: AdmissionContext, { namespace = "" }: Submitted) {
  const found = await fleet.get(objectKey(namespaceResource, { name: namespace }));
  const labels = found?.object.metadata.labels;
  return (mode: PodSecurityMode) => readPodSecurityPolicy(labels, mode);
}

/** Validates a namespace's Pod Security labels. If the enforced level changes, warns of pods that violate it. */
async function checkNamespace(context: AdmissionContext, request: Submitted, namespace: ApiObject): Promise<undefined> {
  const { labels, name } = namespace.metadata;
  const before = request.oldObject?.metadata.labels;
  const causes = sameJson(labels, before) ? [] : validatePodSecurityLabels(labels);
  if (causes.length > 0) throw ApiError.invalid(request.resource, name, causes);
  const policy = readPodSecurityPolicy(labels, "enforce");
  if (request.oldObject === undefined || sameJson(policy, readPodSecurityPolicy(before, "enforce"))) return;
  const byReasons = new Map<string, string[]>();
  for (const { object } of await readCollection(context.fleet, podResource, name)) {
    if (!isPod(object)) continue;
    const reasons = podSecurityViolations(object, policy).map(({ reason }) => reason);
    if (reasons.length === 0) continue;
    const key = reasons.join(", ");
    byReasons.set(key, [...(byReasons.get(key) ?? []), object.metadata.name]);
  }
  if (byReasons.size === 0) return;
  request.warn(
    `existing pods in namespace "${name}" violate the new PodSecurity enforce level "${policyText(policy)}"`,
  );
  for (const [reasons, [first, ...others]] of byReasons) {
    const more = others.length === 0 ? "" : ` (and ${others.length} other ${others.length === 1 ? "pod" : "pods"})`;
    request.warn(`${first}${more}: ${reasons}`);
  }
}
