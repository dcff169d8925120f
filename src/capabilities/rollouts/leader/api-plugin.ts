/** The additions of this capability to the API server. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { changedValuesAnnotation, restartingAnnotation } from "#api/rules/changed-values.ts";
import { workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import { failureAnnotation, fateAnnotation } from "#api/rules/deployment/names.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import {
  invalidBooleanWarnings,
  rollbackWarnings,
  undoneAnnotation,
  valuesDifferAnnotation,
  valuesWarnings,
} from "../contract/annotations.ts";
import { stopRequestAnnotation } from "../contract/not-now-names.ts";
import { unreadablePinsWarnings } from "../contract/pins/describe-pins.ts";
import { copyMark, turnOrder, valuesSince } from "../contract/projects/membership.ts";
import { projectResource } from "../contract/projects/project.ts";
import { buildsAnnotation } from "../contract/revision-builds.ts";
import { trialAnnotation } from "../contract/trial.ts";
import { pinStampAnnotation, valuesRecord } from "../contract/values/stamped-copies.ts";
import { checkPinnedTemplates, completePins } from "./pins/admission.ts";
import { forgetUndoOnApply, recordTemplateAuthor, recordValuesAuthor } from "./record-author.ts";
import { keepCurrentRevision, refuseOnDelete, refuseSteeredService } from "./steered-services.ts";
import { stopQuestionRules } from "./stop-question-rules.ts";
import { hasValuesOfOtherBoards } from "./values/board-access.ts";
import { authorizeVariantWrite, validateVariantMetadata } from "./values/check-variants.ts";
import { digestAnnotation } from "./values/restart/plan.ts";
import { addPodStamp, keepStampOnReplace, protectCopies } from "./values/stamped/admission.ts";

export const rolloutsApiPlugin: ApiPlugin = {
  kindRules: [
    ...[daemonSetResource, deploymentResource, statefulSetResource, projectResource].map((resource) => ({
      resource,
      warnings: invalidBooleanWarnings,
      readWarnings: (workload: ApiObject) => [
        ...rollbackWarnings(workload),
        ...valuesWarnings(workload),
        ...unreadablePinsWarnings(workload),
      ],
    })),
    ...stopQuestionRules,
  ],
  admission: {
    afterDefaults: [
      keepCurrentRevision,
      keepStampOnReplace,
      completePins,
      recordTemplateAuthor,
      recordValuesAuthor,
      forgetUndoOnApply,
      validateVariantMetadata,
      addPodStamp,
    ],
    authorize: [authorizeVariantWrite, protectCopies],
    validate: [refuseSteeredService, refuseOnDelete, checkPinnedTemplates],
  },
  fleetReports: [
    copyMark.key,
    buildsAnnotation,
    changedValuesAnnotation,
    valuesSince.key,
    digestAnnotation,
    failureAnnotation,
    fateAnnotation,
    nextVersionAnnotation,
    pinStampAnnotation,
    restartingAnnotation,
    stopRequestAnnotation,
    trialAnnotation,
    turnOrder.key,
    undoneAnnotation,
    valuesDifferAnnotation,
    valuesRecord.key,
    workedWithAnnotation,
  ],
  clusterRoles: [
    clusterRole(
      "bramble:rollout-reader",
      [rule(readVerbs, "bramble.io", "projects rolloutpolicies rolloutstates")],
      ["view"],
    ),
    clusterRole("bramble:project-editor", [rule(writeVerbs, "bramble.io", "projects")], ["edit"]),
    // Policies belong to no namespace, so the users of a namespace need a ClusterRoleBinding to this role.
    clusterRole("bramble:rollout-policy-reader", [rule(readVerbs, "bramble.io", "rolloutpolicies")]),
  ],
  isHiddenFromBoard: hasValuesOfOtherBoards,
};
