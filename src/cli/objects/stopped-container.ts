import { ApiError } from "#api/api-error.ts";
import { UsageError } from "#lib/errors.ts";

/** For `catch`: adds cause and remedy to the kubelet's words for a container that does not run. Always throws. */
export function explainStoppedContainer(error: unknown): never {
  // The API's own refusals name the object that is missing. This one comes from the pod's board.
  if (!(error instanceof ApiError) || error.reason !== "NotFound" || error.details !== undefined) throw error;
  throw new UsageError(
    `${error.message}: it does not run now. \`bramble logs\` may tell why, and \`bramble volume files\` reaches the files of its claims`,
    { cause: error },
  );
}
