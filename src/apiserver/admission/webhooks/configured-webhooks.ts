/** Indexes all configured admission webhooks by the kinds that they match. */
import {
  type MutatingWebhook,
  mutatingWebhookConfigurationResource,
  validatingWebhookConfigurationResource,
} from "#api/kinds/admissionregistration/webhook-configuration.ts";
import { isMutatingConfiguration, isValidatingConfiguration } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type Matched, RuleIndex } from "./rule-index.ts";

export interface ConfiguredWebhook {
  readonly configuration: string;
  readonly webhook: Omit<MutatingWebhook, "reinvocationPolicy"> & Partial<Pick<MutatingWebhook, "reinvocationPolicy">>;
}

export type Candidate = Matched<ConfiguredWebhook>;

type Options = ConstructorParameters<typeof RuleIndex>[0];

export function configuredWebhooks(
  options: Options,
): Readonly<Record<"mutating" | "validating", RuleIndex<ConfiguredWebhook>>> {
  const ruled = ({ webhook }: ConfiguredWebhook) => webhook;
  return {
    mutating: new RuleIndex(options, mutatingWebhookConfigurationResource, webhooksOf, ruled),
    validating: new RuleIndex(options, validatingWebhookConfigurationResource, webhooksOf, ruled),
  };
}

function webhooksOf(object: ApiObject): readonly ConfiguredWebhook[] {
  if (!isMutatingConfiguration(object) && !isValidatingConfiguration(object)) return [];
  const configuration = object.metadata.name;
  return (object.webhooks ?? []).map((webhook) => ({ configuration, webhook }));
}
