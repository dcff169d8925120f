/** Serves the administrator's requests to read backups. A board reads the repository. Loaded with the first request. */
import type { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import type { OperationSources } from "#apiserver/api-plugin.ts";
import { objectsOfNamespace } from "#apiserver/operations/snapshot-objects.ts";
import { ApiClient } from "#client/api-client.ts";
import {
  backupListRequestSchema,
  backupObjectsRequestSchema,
  parseBackups,
  type SnapshotList,
  toAuthorityId,
} from "../contract/backup-catalogue.ts";
import { BackupError } from "../contract/backup-jobs.ts";
import { type BackupSchedule, backupScheduleResource } from "../contract/backup-schedule.ts";
import { namespaceManifests } from "./namespace-objects.ts";
import { RepositorySession } from "./repository-session.ts";

/** The timeouts stay below the 30 s that the CLI waits for an answer. */
const listMsMax = 20_000;
const answerMsMax = 28_000;

/** Lists the backups in a schedule's repository. Throws `ApiError`, as does `readBackupObjects`. */
export function listBackups(sources: OperationSources, body: unknown) {
  const { schedule } = parseRequest(backupListRequestSchema, body);
  return withRepositorySession(sources, schedule, async (session, { status }) => {
    const { snapshots, unreadable } = await session.list(listMsMax).catch((thrown: unknown): SnapshotList => {
      // The first backup creates the repository. After that, a missing repository is a fault.
      const isMissing = thrown instanceof BackupError && thrown.reason === "RepositoryMissing";
      if (isMissing && status.lastBackup === undefined) return { snapshots: [], unreadable: [] };
      throw thrown;
    });
    return { authority: toAuthorityId(await sources.foundingCaSha256()), backups: parseBackups(snapshots), unreadable };
  });
}

export function readBackupObjects(sources: OperationSources, body: unknown) {
  const request = parseRequest(backupObjectsRequestSchema, body);
  const { schedule, backup, namespace } = request;
  return withRepositorySession(sources, schedule, async (session) => {
    const { result, output } = await session.runOnRepositoryBoard({ type: "readState", snapshot: backup });
    return {
      metadata: {},
      items: namespaceManifests(objectsOfNamespace(Buffer.concat(output), result.keys, namespace), namespace, request),
    };
  });
}

async function withRepositorySession<T>(
  { api, ...ports }: OperationSources,
  name: string,
  work: (session: RepositorySession, schedule: BackupSchedule) => Promise<T>,
): Promise<T> {
  const client = new ApiClient(api);
  const signal = AbortSignal.timeout(answerMsMax);
  const schedule = await client.get(backupScheduleResource, { name });
  try {
    using session = await RepositorySession.open(client, ports, schedule, signal);
    return await work(session, schedule);
  } catch (thrown) {
    if (thrown instanceof BackupError) throw ApiError.serviceUnavailable(thrown.message);
    if (signal.aborted) throw ApiError.serviceUnavailable("the repository does not answer in time: try again");
    throw thrown;
  }
}

function parseRequest<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = parseBody(schema, body);
  if (!result.ok) throw ApiError.badRequest(`the request is malformed: ${causesText(result.causes)}`);
  return result.value;
}
