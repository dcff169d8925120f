import type { ObjectSession } from "#cli/objects/object-session.ts";
import { type RunTable, runTablePath, runTableSchema } from "../contract/run-table.ts";

/** Reads a job's runs, by default with their logs and in the session's namespace. Throws `ApiError`. */
export async function readRunTable(
  session: ObjectSession,
  name: string,
  { namespace, withLogs = true }: { readonly namespace?: string | undefined; readonly withLogs?: boolean } = {},
): Promise<RunTable> {
  const path = runTablePath({ namespace: namespace ?? session.namespace ?? "", name });
  return runTableSchema.parse(await session.request({ method: "GET", path, query: withLogs ? { logs: "true" } : {} }));
}
