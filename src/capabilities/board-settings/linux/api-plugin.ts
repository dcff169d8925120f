/** The additions of this capability to the API server. It adds no role, so only administrators have the kind. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import { invalid } from "#api/validation/cause.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { ownValue } from "#lib/own-value.ts";
import { type BoardSettings, boardSettingsResource } from "../contract/board-settings.ts";

const isBoardSettings = (object: ApiObject): object is BoardSettings => isOfKind(boardSettingsResource, object);

/** Checks `spec.config` with the schema of a board's own file. */
const checkConfig = forKind(isBoardSettings, async (_, { subresource }, { metadata, spec: { config } }) => {
  if (config === undefined || subresource !== undefined) return undefined;
  const { configurationSchema } = await import("#cli/configuration.ts");
  const causes = (configurationSchema.safeParse(config).error?.issues ?? []).map(({ path: [key], message }) =>
    invalid(`spec.config.${String(key)}`, ownValue<unknown>(config, String(key)), message),
  );
  if (causes.length > 0) throw ApiError.invalid(boardSettingsResource, metadata.name, causes);
  return undefined;
});

export const boardSettingsApiPlugin: ApiPlugin = {
  admission: { validate: [checkConfig] },
};
