/** Checks the annotation that asks for standbys, and lets only the fleet write orders. */
import { ApiError } from "#api/api-error.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { podResource } from "#api/kinds/pod.ts";
import { replicationControllerResource } from "#api/kinds/replication-controller.ts";
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Cause, forbidden, invalid } from "#api/validation/cause.ts";
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule } from "#apiserver/authorization/bootstrap/rules.ts";
import { standbyResource } from "../../contract/standby.ts";
import { readStandbyCount, standbyAnnotation, wantsStandby } from "../../contract/standby-annotation.ts";

const field = `metadata.annotations[${standbyAnnotation}]`;
const workloadKinds = [deploymentResource, statefulSetResource];
const otherKinds = [
  cronJobResource,
  daemonSetResource,
  jobResource,
  podResource,
  replicaSetResource,
  replicationControllerResource,
];

function validateWorkload(workload: ApiObject & { readonly spec?: { readonly template?: AnnotatedObject } }): Cause[] {
  const count = readStandbyCount(workload);
  if (count !== undefined && count !== "0" && count !== "1")
    return [invalid(field, count.slice(0, 100), 'must be "1" for a standby for each pod, or "0" for none')];
  const template = workload.spec?.template;
  if (count !== undefined || template?.metadata === undefined || !wantsStandby(template)) return [];
  return [forbidden(`spec.template.${field}`, `has no effect here: move it to the ${workload.kind}'s own metadata`)];
}

/** Objects with a controller are exempt, because they inherit annotations from it. */
function validateOtherKind(object: ApiObject): Cause[] {
  if ((readStandbyCount(object) ?? "0") === "0" || controllerOf(object) !== undefined) return [];
  return [forbidden(field, "only Deployments and StatefulSets can have standbys: use one of these, or remove it")];
}

/** An order sends a pod's Secrets to a board and reserves capacity there, so no role in a namespace may write one. */
const protectOrders: ValidatingStep = (_, { resource, name, identity }) => {
  const isOrder = resource.group === standbyResource.group && resource.plural === standbyResource.plural;
  if (!isOrder || identity.groups.includes("system:masters")) return undefined;
  const why = `only the fleet writes Standbys: change the annotation ${standbyAnnotation} of the workload instead`;
  throw ApiError.forbidden(resource, name, why);
};

export const standbysApiPlugin: ApiPlugin = {
  kindRules: [
    ...workloadKinds.map((resource) => ({ resource, validateSubmitted: validateWorkload })),
    ...otherKinds.map((resource) => ({ resource, validateSubmitted: validateOtherKind })),
  ],
  admission: { authorize: [protectOrders] },
  clusterRoles: [clusterRole("bramble:standby-reader", [rule(readVerbs, "bramble.io", "standbys")], ["view"])],
};
