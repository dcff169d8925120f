/**
 * Explains why restic has failed. Versions from 0.17 on have exit statuses for the common causes; earlier ones end with 1,
 * and only their wording tells.
 */
import { z } from "zod";
import { oneLine } from "../../lib/one-line.ts";
import { BackupError, type Repository } from "../../protocol/backup-jobs.ts";

export interface ResticEnd {
  /** Undefined if a signal ended it. */
  readonly status: number | undefined;
  readonly stderr: string;
  /** The messages of the ssh that restic has started. */
  readonly sshLog?: string;
}

/** `backup` has written a snapshot that lacks some files. */
export const incompleteStatus = 3;
const [lockedStatus, wrongPasswordStatus] = [11, 12];

const shortRetriesMax = 3;
const fullPattern = /no space left|insufficient storage|quota ?exceeded|XMinioStorageFull/i;
const deniedPattern =
  /permission denied|access ?denied|access key|signature|forbidden|unauthorized|host key verification|certificate/i;

/** From 0.17 on, restic tries a failed request again for a quarter of an hour. A short command is not worth that. */
export function isHopeless(stderr: string, isShort: boolean): boolean {
  return fullPattern.test(stderr) || (isShort && stderr.split("retrying after").length > shortRetriesMax);
}

/** `scratch` is the directory of restic's temporary files. */
export function resticFailure(end: ResticEnd, repository: Repository, scratch: string): BackupError {
  const { status, stderr, sshLog = "" } = end;
  const ofSsh = (sshLog.match(/[^\r\n]+/g) ?? []).map((line) => `subprocess ssh: ${line}`);
  const lines = [...ofSsh, ...stderr.split("\n")]
    .flatMap(textOf)
    .filter((line) => !/context canceled|signal interrupt/.test(line));
  const find = (pattern: RegExp) => lines.find((line) => pattern.test(line));
  const quote = (line = "no message") =>
    oneLine(withoutCredentials(line.replace(/^Fatal: |^.* retrying after \S+ /, ""), repository), 300);
  const at = `the repository ${repository.place}`;
  const [full, denied] = [find(fullPattern), find(deniedPattern)];
  if (status === wrongPasswordStatus || find(/wrong password/))
    return new BackupError("WrongPassword", `the password does not open ${at}: use the one that it was created with`);
  if (status === lockedStatus || find(/already locked/))
    return new BackupError(
      "Locked",
      `${at} is locked (${quote(find(/by PID/)?.replace(/.*by PID/, "by PID"))}): let the other program finish; a lock that was left behind is removed after 30 minutes`,
    );
  if (find(/out of memory|cannot allocate memory/) || full?.includes(scratch) || status === undefined)
    return new BackupError(
      "OutOfMemory",
      "restic has run out of memory, or was killed: free memory on the board, or spread the claims over several repositories",
    );
  if (full !== undefined)
    return new BackupError("DiskFull", `a disk is full (${quote(full)}): free space for ${at}, or keep fewer backups`);
  if (status === incompleteStatus)
    return new BackupError(
      "FilesUnreadable",
      `files cannot be read (${quote(lines[0])}): see dmesg on the board, and check its disk`,
    );
  if (denied !== undefined)
    return new BackupError(
      "AccessDenied",
      `${at} cannot be entered (${quote(denied)}): check the credentials, and the rights on the server`,
    );
  // ssh tells the cause before restic tells of its end.
  const cause = find(/^subprocess /) ?? find(/^Fatal: /) ?? find(/retrying after/) ?? lines.at(-1);
  return new BackupError(
    "RepositoryFailed",
    `${at} cannot be used (${quote(cause)}): check its address, and its server or disk`,
  );
}

const jsonLineSchema = z.object({
  message: z.string().optional(),
  item: z.string().optional(),
  error: z.object({ message: z.string().optional() }).optional(),
});

/** With `--json`, some of the messages are JSON. */
function textOf(line: string): string[] {
  if (!line.startsWith("{")) return line.trim() === "" ? [] : [line.trim()];
  try {
    const { message, item, error } = jsonLineSchema.parse(JSON.parse(line));
    return (message ?? error?.message ?? item ?? line).split("\n");
  } catch {
    return [line];
  }
}

function withoutCredentials(line: string, { credentials }: Repository): string {
  const secrets = [credentials["access-key-id"], credentials["secret-access-key"]].filter((each) => each !== undefined);
  return secrets.reduce((text, secret) => text.replaceAll(secret, "***"), line).replaceAll(/\/\/[^/@\s]*@/g, "//");
}
