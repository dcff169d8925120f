import type { WebhookClientConfig } from "../kinds/admissionregistration/webhook-client-config.ts";

/** The program that converts the objects of a custom kind from one version to another. */
export interface ConversionWebhook {
  readonly clientConfig: WebhookClientConfig;
  /** The ConversionReview versions that the webhook accepts, in order of preference. */
  readonly reviewVersions: readonly string[];
  /** If true, an object that the webhook fails to convert only gets its `apiVersion` changed. */
  readonly isOptional: boolean;
}
