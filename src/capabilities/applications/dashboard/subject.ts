/** Reads the application that a button acts on, at the time of the click. */
import { resourceOfKind } from "#api/api-path.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { showNotice } from "#dashboard/parts/actions.tsx";
import type { ApplicationState } from "#dashboard/state/applications.ts";
import { UsageError } from "#lib/errors.ts";
import { type ReadApplication, readApplication } from "../contract/read-application.ts";

export interface Subject {
  readonly api: KubeApi;
  readonly session: RequestSession;
  readonly application: ReadApplication;
  /** Whether it comes from git or Helm. */
  readonly isOwned: boolean;
}

/** If `shown` is one service of `whole`, the result has only that workload. Throws `ApiError` and `UsageError`. */
export async function readSubject(
  api: KubeApi,
  shown: ApplicationState,
  whole: ApplicationState | undefined,
  isOwned: boolean,
): Promise<Subject> {
  const { name, type } = shown;
  const found = await readApplication(api.send, whole ?? shown);
  const workloads = (found?.workloads ?? []).filter(
    ({ kind, metadata }) => whole === undefined || (metadata.name === name && resourceOfKind(kind) === type),
  );
  if (found === undefined || workloads.length === 0) throw new UsageError(`${name} does not exist any more.`);
  return { api, session: openWarningSession(api), application: { ...found, name, workloads }, isOwned };
}

/** Shows the warnings of its steps as notices, and nothing else. */
export function openWarningSession(api: KubeApi): RequestSession {
  const session = openRequestSession(api);
  return { ...session, io: { ...session.io, warn: (text) => showNotice("warning", `Warning: ${text}`) } };
}
