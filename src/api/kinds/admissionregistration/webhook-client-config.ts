/** The address of a webhook, and the CA bundle that verifies its certificate. */
import type { z } from "zod";
import { bytes, define, definitionPrefix, int32Value, pointerText, requiredText } from "../../meta/schema.ts";
import { type Cause, invalid, required } from "../../validation/cause.ts";
import { dnsSubdomain } from "../../validation/names.ts";
import { validatePortNumber } from "../../validation/network.ts";

/** Builds the schema under an OpenAPI name prefix, because conversion webhooks have separate definitions. */
export const webhookClientConfigIn = (prefix: string) =>
  define(
    `${prefix}.WebhookClientConfig`,
    "Where a webhook is reached: a URL or a Service.",
    {
      url: pointerText,
      service: define(
        `${prefix}.ServiceReference`,
        "A Service with a webhook.",
        { namespace: requiredText, name: requiredText, path: pointerText, port: int32Value.default(443) },
        { path: "The path of the webhook.", port: "The port of the Service." },
      ).optional(),
      caBundle: bytes.optional(),
    },
    {
      url: "`https://host[:port]/path`; the host must not be one of the cluster's Services.",
      service: "A Service of the cluster.",
      caBundle: "Certificates (PEM) that must have signed the webhook's; those that the system trusts where absent.",
    },
  );

export const webhookClientConfigSchema = webhookClientConfigIn(definitionPrefix.admissionregistration);
export type WebhookClientConfig = z.infer<typeof webhookClientConfigSchema>;

/** Validates a webhook's URL or Service at the field path `path`, with Kubernetes' messages. */
export function validateWebhookClientConfig(config: WebhookClientConfig, path: string): Cause[] {
  const { url, service } = config;
  if ((url === undefined) === (service === undefined))
    return [required(path, "exactly one of url or service is required")];
  if (url !== undefined) return validateWebhookUrl(url, `${path}.url`);
  return [
    ...validatePortNumber(service?.port ?? 0, `${path}.service.port`),
    ...validateServicePath(service?.path ?? "", `${path}.service.path`),
  ];
}

const form = "; desired format: https://host[/path]";
const urlParts = /^(?:([A-Za-z][-+.A-Za-z0-9]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/su;

function validateWebhookUrl(url: string, path: string): Cause[] {
  const [, scheme = "", authority = "", , query = "", fragment = ""] = urlParts.exec(url) ?? [];
  const userEnd = authority.lastIndexOf("@");
  const host = authority.slice(userEnd + 1);
  const causes: Cause[] = [];
  if (scheme.toLowerCase() !== "https")
    causes.push(invalid(path, scheme, `'https' is the only allowed URL scheme${form}`));
  if (host === "") causes.push(invalid(path, host, `host must be specified${form}`));
  // Hide the value, because it may contain a password.
  if (userEnd >= 0) causes.push(invalid(path, "…", "user information is not permitted in the URL"));
  if (fragment !== "") causes.push(invalid(path, fragment, "fragments are not permitted in the URL"));
  if (query !== "") causes.push(invalid(path, query, "query parameters are not permitted in the URL"));
  return causes;
}

function validateServicePath(text: string, path: string): Cause[] {
  if (text === "" || text === "/") return [];
  if (!text.startsWith("/")) return [invalid(path, text, "must start with a '/'")];
  const steps = text.slice(1).replace(/\/$/u, "").split("/");
  return steps.flatMap((step, index) => {
    if (step === "") return [invalid(path, text, `segment[${index}] may not be empty`)];
    const wrong = dnsSubdomain(step);
    return wrong === undefined ? [] : [invalid(path, text, `segment[${index}]: ${wrong}`)];
  });
}
