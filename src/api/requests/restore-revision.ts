import type { SendRequest } from "../send-request.ts";

/**
 * Returns a workload to a revision, whose data is a strategic merge patch. The next `bramble apply` may overwrite the
 * fields of this manager, so the corrected manifest meets no conflict.
 */
export function restoreRevision(send: SendRequest, path: string, patch: unknown): Promise<unknown> {
  const contentType = "application/strategic-merge-patch+json";
  return send({ method: "PATCH", path, contentType, query: { fieldManager: "bramble-undo" }, body: patch });
}
