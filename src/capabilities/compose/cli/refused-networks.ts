/** Finds out before an apply whether the user may join the project's shared networks, so that none of it is applied in vain. */
import { ApiError } from "../../../api/api-error.ts";
import { applyObject } from "../../../cli/objects/apply-command.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import type { Converted } from "../contract/convert/convert-project.ts";
import { isSharing, networkRequest } from "../contract/networks.ts";
import { ComposeError } from "../contract/notes.ts";

/** Throws `ComposeError` if the API server forbids a Service that joins other projects. */
export async function refuseForbiddenNetworks(
  session: ObjectSession,
  { objects }: Converted,
  fieldManager: string,
): Promise<void> {
  for (const { object, at } of objects) {
    const request = networkRequest.read(object).value;
    if (request === undefined || !isSharing(request)) continue;
    try {
      await applyObject(session, object, [], { fieldManager, dryRun: true, forceConflicts: true });
    } catch (error) {
      // The apply reports other errors itself, or does not meet them: it creates a missing namespace first.
      if (!(error instanceof ApiError)) throw error;
      if (error.reason === "Forbidden") throw new ComposeError(at, error.message);
    }
  }
}
