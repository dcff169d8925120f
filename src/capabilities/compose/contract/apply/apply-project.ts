/** Converts and applies a project whose files are in memory: pasted into a page, or kept in its Secret. */

import { pathOfObject } from "#api/api-path.ts";
import { type ApplyOptions, applyObject } from "#api/requests/apply-object.ts";
import { deleteObject } from "#api/requests/plain-objects.ts";
import { type RequestSession, withoutServerWarnings } from "#api/typed-requests.ts";
import { convertProject } from "../convert/convert-project.ts";
import { InputRecorder, type ProjectInputs } from "../kept-project.ts";
import { loadProject } from "../load/load-project.ts";
import { findBorrowedRights, noBorrowedRights } from "./borrowed-rights.ts";
import { type ProjectSource, planProject } from "./plan-project.ts";

/** Throws `ComposeError`. */
export function openProject({ request, options }: ProjectInputs): ProjectSource {
  const recorder = new InputRecorder(request);
  const convert = (more = {}) => convertProject(loadProject(recorder.request), { ...options, ...more });
  const plain = convert();
  return {
    convert: (more) => (more === undefined ? plain : convert(more)),
    buildSecret: (converted, more) => recorder.buildSecret(converted, { ...options, ...more }),
  };
}

export interface KeptApplyOptions extends Pick<ApplyOptions, "isForced"> {
  /** Whether an administrator has written the kept files. */
  readonly isTrusted: boolean;
  /** Describes the revision. */
  readonly description?: string | undefined;
  /** Called before the first write, with the warnings of `findBorrowedRights`. Throws unless the person agrees. */
  consent(warnings: readonly string[]): Promise<void>;
}

/** Stops at the first refusal, and then prunes nothing. Throws `ComposeError` and `ApiError`. */
export async function applyProject(
  session: RequestSession,
  inputs: ProjectInputs,
  { isForced = false, isTrusted, description, consent }: KeptApplyOptions,
): Promise<void> {
  const quiet = withoutServerWarnings(session);
  const plan = await planProject(quiet, openProject(inputs), { isTrusted, description });
  const { namespace } = plan.converted;
  const objects = plan.converted.objects.map(({ object }) => object);
  const { warnings, isWithinNamespace } = isTrusted
    ? noBorrowedRights
    : await findBorrowedRights(quiet, { namespace, objects, decrypted: inputs.decrypted });
  await consent(warnings);
  await plan.prepare(false);
  for (const object of objects) {
    const options = { isForced, isWithinNamespace: isWithinNamespace(object) };
    await applyObject(session.request, pathOfObject(object), object, options);
  }
  for (const leftover of await plan.findLeftovers()) await deleteObject(session.request, leftover);
  await plan.finish();
}
