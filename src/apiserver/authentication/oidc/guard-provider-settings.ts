/** Refuses invalid OIDC settings, and authors who may not impersonate every user. */
import { ApiError } from "#api/api-error.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { qualifiedPlural } from "#api/resource.ts";
import type { AdmissionContext, AdmissionRequest, SideWrites, ValidatingStep } from "../../admission/admission.ts";
import type { ResourceAttributes } from "../../authorization/request-attributes.ts";
import { settingsName, settingsNamespace } from "./settings-place.ts";

const everybody: readonly ResourceAttributes[] = ["users", "groups"].map((resource) => ({
  type: "resource",
  verb: "impersonate",
  group: "",
  version: "v1",
  resource,
  subresource: "",
  namespace: "",
  name: "",
  fields: new Map(),
}));

/** Requires the right to impersonate everyone, because a provider can issue tokens for any user. */
export const guardProviderSettings: ValidatingStep = (context, request) => {
  const { resource, namespace, name, object } = request;
  if (name !== settingsName || namespace !== settingsNamespace || object === undefined) return undefined;
  if (qualifiedPlural(resource) !== qualifiedPlural(configMapResource)) return undefined;
  return checkSettings(context, request, object);
};

async function checkSettings(
  { access }: AdmissionContext,
  { resource, name, oldObject, identity }: AdmissionRequest,
  object: ApiObject,
): Promise<SideWrites | undefined> {
  const { parseProviderSettings, settingsText } = await import("./provider-settings.ts");
  const text = settingsText(object);
  if (oldObject !== undefined && settingsText(oldObject) === text) return undefined;
  for (const right of everybody) {
    if ((await access.authorizer.authorize(identity, right)).type === "allowed") continue;
    const why = `it decides which users the provider's tokens sign in as, so its author needs the right to impersonate all users and groups`;
    throw ApiError.forbidden(resource, name, why);
  }
  const parsed = await parseProviderSettings(text);
  if (!parsed.ok) throw ApiError.invalid(resource, name, parsed.causes);
  const { admittedSettings } = await import("./admitted-settings.ts");
  return { compares: [], mutations: [admittedSettings(text)] };
}
