import type { MigrationStep } from "./step.ts";
import { admissionRuleVersions } from "./steps/admission-rule-versions.ts";
import { appliedVersions } from "./steps/applied-versions.ts";
import { boardJobStates } from "./steps/board-job-states.ts";
import { composeExternal } from "./steps/compose-external.ts";
import { defaultTolerations } from "./steps/default-tolerations.ts";
import { formApplications } from "./steps/form-applications.ts";
import { holdPurposes } from "./steps/hold-purposes.ts";
import { mainRolloutFailure } from "./steps/main-rollout-failure.ts";
import { timeZoneNames } from "./steps/time-zone-names.ts";
import { unusedWebhook } from "./steps/unused-webhook.ts";
import { upgradeBoardReasons } from "./steps/upgrade-board-reasons.ts";

/** All steps, in the order in which they run. */
export const steps: readonly MigrationStep[] = [
  upgradeBoardReasons,
  admissionRuleVersions,
  appliedVersions,
  defaultTolerations,
  unusedWebhook,
  timeZoneNames,
  composeExternal,
  boardJobStates,
  mainRolloutFailure,
  formApplications,
  holdPurposes,
];
