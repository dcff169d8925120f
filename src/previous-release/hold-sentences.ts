/** A command of 0.9.0 holds a claim with a sentence alone, as when it asks for a backup. Admission adds the purpose. */
import { isClaim } from "#api/kinds/kind-guards.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { holdPurposes } from "#migrations/steps/08-hold-purposes.ts";

const addHoldPurpose: MutatingStep = (_, { object, subresource }) =>
  isClaim(object) && subresource === undefined ? holdPurposes.migrateObject(object) : object;

export const holdSentencesApiPlugin: ApiPlugin = { admission: { beforeDefaults: [addHoldPurpose] } };
