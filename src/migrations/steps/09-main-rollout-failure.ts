/** Puts the failure that has stopped a rollout first. Release 0.9.0 found it by the end of the rollout's message. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ObjectStep } from "../step.ts";

interface Status {
  readonly good?: string;
  readonly message?: string;
  readonly undoing?: string;
  readonly failures?: readonly { readonly version: string; readonly cause: string }[];
}

export const mainRolloutFailure: ObjectStep = {
  format: 7,
  kinds: ["RolloutState"],
  migrateObject(object) {
    const { status = {} } = object as ApiObject & { readonly status?: Status };
    const { good, message, undoing = message, failures = [] } = status;
    const index = failures.findIndex(({ version, cause }) => version !== good && undoing?.endsWith(cause));
    if (index <= 0) return object;
    const migrated = { ...object, status: { ...status, failures: [failures[index], ...failures.toSpliced(index, 1)] } };
    return migrated;
  },
};
