import { z } from "zod";

/** The two fields that name an object's type. */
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
