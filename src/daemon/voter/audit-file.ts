/** Opens a voter's audit log, if one is configured. */
import { messageOf, UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Board } from "#platform/board/board.ts";
import { RotatingFile } from "#platform/disk/rotating-file.ts";

const mebibyte = 1024 * 1024;
/** The audit log's size limits, so that it cannot fill the disk with the fleet's state. */
const bounds = {
  bytesMax: lifetimes.auditLog.fileBytes,
  filesMax: lifetimes.auditLog.filesMax,
  pendingBytesMax: mebibyte,
};

/** Returns undefined if no audit log is configured. Throws `UsageError` if the file cannot be written. */
export async function openAuditFile({ audit, environment }: Pick<Board, "audit" | "environment">) {
  if (audit === undefined) return undefined;
  try {
    const sink = await RotatingFile.open(audit.file, { ...bounds, log: environment.log.with({ room: "audit" }) });
    return { level: audit.level, sink };
  } catch (cause) {
    throw new UsageError(
      `the audit log ${audit.file} cannot be written (${messageOf(cause)}): name another file with --audit-log`,
      { cause },
    );
  }
}
