/** The order of the admission steps. */

import type { ApiPlugin } from "../api-plugin.ts";
import { guardProviderSettings } from "../authentication/oidc/guard-provider-settings.ts";
import { requireSignerRight, setRequester } from "../authorization/certificates/certificate-steps.ts";
import { restrictNode } from "../authorization/node/restrict-node.ts";
import { preventEscalation } from "../authorization/rbac/prevent-escalation.ts";
import type { AdmissionContext } from "./admission.ts";
import { checkAuthor } from "./author-security.ts";
import { checkPolicyTypes } from "./check-policy-types.ts";
import { checkClaimExpansion } from "./claim-expansion.ts";
import { defaultStorageClass } from "./default-storage-class.ts";
import { defaultTolerations } from "./default-tolerations.ts";
import { protectFleetAnnotations } from "./fleet-annotations.ts";
import { protectFleetReports } from "./fleet-reports.ts";
import { enforceLimitRanges, limitDefaults } from "./limit-ranger.ts";
import { addNamespaceFinalizer, protectNamespaces } from "./namespace-lifecycle.ts";
import { checkPodSecurity } from "./pod-security.ts";
import { checkOneDefault, setPriority } from "./priority-class.ts";
import { applyRuntimeClass } from "./runtime-class.ts";
import { createDefaultAccount, setServiceAccount } from "./service-account.ts";
import { protectServedPorts, requireExternalIpRight } from "./service-addresses.ts";
import { warnOfIgnoredFields } from "./warn-of-effects.ts";
import { warnOfMissingNames } from "./warn-of-missing-names.ts";
import { warnOfEndingObject, warnOfUnheardBoards } from "./warn-of-removals.ts";

/** Each mutating step sees the object as the steps before it left it. */
export function admissionSteps(plugins: readonly ApiPlugin[]): AdmissionContext["steps"] {
  const added = plugins.flatMap(({ admission }) => admission ?? []);
  return {
    mutating: [
      warnOfIgnoredFields(plugins.flatMap(({ containerWarnings }) => containerWarnings ?? [])),
      protectFleetReports(plugins.flatMap(({ fleetReports = [] }) => fleetReports)),
      ...added.flatMap(({ beforeDefaults = [] }) => beforeDefaults),
      warnOfMissingNames,
      warnOfEndingObject,
      setRequester,
      addNamespaceFinalizer,
      defaultStorageClass,
      protectFleetAnnotations,
      setServiceAccount,
      defaultTolerations,
      applyRuntimeClass,
      limitDefaults,
      setPriority,
      checkPolicyTypes,
      ...added.flatMap(({ afterDefaults = [] }) => afterDefaults),
    ],
    validating: [
      preventEscalation,
      guardProviderSettings,
      requireSignerRight,
      restrictNode,
      requireExternalIpRight,
      protectServedPorts,
      ...added.flatMap(({ authorize = [] }) => authorize),
      protectNamespaces,
      warnOfUnheardBoards,
      createDefaultAccount,
      checkOneDefault,
      checkPodSecurity,
      checkAuthor,
      checkClaimExpansion,
      ...added.flatMap(({ validate = [] }) => validate),
      enforceLimitRanges,
    ],
  };
}
