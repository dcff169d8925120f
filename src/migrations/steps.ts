import type { MigrationStep } from "./step.ts";
import { defaultTolerations } from "./steps/01-default-tolerations.ts";
import { unusedWebhook } from "./steps/02-unused-webhook.ts";
import { admissionRuleVersions } from "./steps/03-admission-rule-versions.ts";
import { appliedVersions } from "./steps/04-applied-versions.ts";
import { timeZoneNames } from "./steps/05-time-zone-names.ts";
import { formApplications } from "./steps/06-form-applications.ts";
import { composeExternal } from "./steps/07-compose-external.ts";
import { holdPurposes } from "./steps/08-hold-purposes.ts";
import { mainRolloutFailure } from "./steps/09-main-rollout-failure.ts";
import { boardJobStates } from "./steps/10-board-job-states.ts";
import { upgradeBoardReasons } from "./steps/11-upgrade-board-reasons.ts";
import { composeProjects } from "./steps/12-compose-projects.ts";
import { keptFiles } from "./steps/13-kept-files.ts";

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
  composeProjects,
  holdPurposes,
  keptFiles,
];
