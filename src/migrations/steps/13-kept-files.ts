/** Removes the digests of templates from the Secret with a project's files. The record of its trust never covered them. */

import { isSecret } from "#api/kinds/kind-guards.ts";
import { keptSecretType } from "#capabilities/compose/contract/annotations.ts";
import type { ObjectStep } from "../step.ts";

/** The previous files stay until the next apply, because the record covers them. */
export const keptFiles: ObjectStep = {
  format: 7,
  kinds: ["Secret"],
  migrateObject(object) {
    if (!isSecret(object) || object.type !== keptSecretType) return object;
    const { "templates.json": digests, ...data } = object.data ?? {};
    return digests === undefined ? object : { ...object, data };
  },
};
