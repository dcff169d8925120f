import { hash } from "node:crypto";
import { memoize } from "#lib/memoize.ts";
import type { Entry } from "../../contract/values/resolve.ts";

export const digestEntry = memoize(({ value }: Entry): string => hash("sha256", value));
