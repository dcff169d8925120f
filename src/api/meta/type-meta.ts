import { z } from "zod";

/** Builds the schemas of the fields `apiVersion` and `kind`. */
export function typeMeta<const ApiVersion extends string, const Kind extends string>(
  apiVersion: ApiVersion,
  kind: Kind,
) {
  return { apiVersion: z.literal(apiVersion), kind: z.literal(kind) };
}

/** Formats an API version: `apps/v1`, or just `v1` for the core group. */
export function apiVersionOf(group: string, version: string): string {
  return group === "" ? version : `${group}/${version}`;
}
