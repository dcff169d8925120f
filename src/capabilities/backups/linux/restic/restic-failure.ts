/**
 * Explains why restic has failed. Versions from 0.17 on have exit statuses for the common causes; earlier ones exit
 * with 1, so their messages are matched.
 */
import { z } from "zod";
import { toOneLine } from "#lib/one-line.ts";
import { jsonAs, parseJsonOrUndefined } from "#lib/parse-json.ts";
import { BackupError, type Repository } from "../../contract/backup-jobs.ts";

export interface ResticExit {
  /** restic's first argument, such as `backup`. */
  readonly command: string;
  /** Undefined if a signal ended restic. */
  readonly status: number | undefined;
  readonly stderr: string;
  /** The messages of the ssh that restic has started. */
  readonly sshLog?: string;
}

/** The exit status of `restic backup` when the snapshot lacks some files. */
export const incompleteStatus = 3;
const lockedStatus = 11;
const wrongPasswordStatus = 12;

const shortRetriesMax = 3;
const fullPattern = /no space left|insufficient storage|quota ?exceeded|XMinioStorageFull|storage cap exceeded/i;
/** Matches the errors for Backblaze's daily limits. */
const capPattern = /cap[ _]exceeded/i;
const deniedPattern =
  /permission denied|access ?denied|access key|signature|forbidden|unauthorized|host key verification|certificate/i;
/** The messages of `check` about data that is damaged, or missing on the server. */
const damagePattern =
  /ciphertext verification|does not match|invalid data|not found in (index|repo)|unexpected file size|does not exist|no such file/i;
const transportPattern =
  /connection (refused|reset|lost|closed)|broken pipe|time(d )?out|unreachable|no route|no such host|dial tcp|unexpected EOF|: EOF|HTTP response|server response|internal ?error|unavailable|slow ?down|reduce your request|ssh command exited/i;
/** Linux's PATH_MAX. */
const pathBytesMax = 4_096;

/** Whether to stop restic's retries. From 0.17 on they last 15 minutes, which is too long for a short command. */
export function isRetryPointless(stderr: string, isShort: boolean): boolean {
  return (
    fullPattern.test(stderr) ||
    capPattern.test(stderr) ||
    (isShort && stderr.split("retrying after").length > shortRetriesMax)
  );
}

/** Turns restic's exit into an error with a remedy. `scratch` is the path prefix of its temporary files. */
export function explainResticFailure(end: ResticExit, repository: Repository, scratch: string): BackupError {
  const { command, status, stderr, sshLog = "" } = end;
  const ofSsh = (sshLog.match(/[^\r\n]+/g) ?? []).map((line) => `subprocess ssh: ${line}`);
  const lines = [...ofSsh, ...stderr.split("\n")]
    .flatMap(extractMessages)
    .filter((line) => !/context canceled|signal interrupt/.test(line));
  const find = (pattern: RegExp) => lines.find((line) => pattern.test(line));
  const quote = (line: string | undefined) => sanitizeMessage(line, repository);
  const at = `the repository ${repository.place}`;
  const full = find(fullPattern);
  const denied = find(deniedPattern);
  if (status === wrongPasswordStatus || find(/wrong password/))
    return new BackupError(
      "WrongPassword",
      `the password does not open ${at}: use the password that the repository was created with`,
    );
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
  if (command === "backup" && status === incompleteStatus)
    return (
      findPathTooLongError(stderr) ??
      new BackupError(
        "FilesUnreadable",
        `files cannot be read (${quote(lines[0])}): see dmesg on the board, and check its disk`,
      )
    );
  const damagedError = (line: string | undefined) =>
    new BackupError(
      "CheckFailed",
      `${at} is damaged (${quote(line)}): \`restic check --read-data\` shows which files are affected`,
    );
  // Exclude access errors: the message for a refused request signature also contains "does not match".
  const damage = lines.find((line) => damagePattern.test(line) && !deniedPattern.test(line));
  if (command === "check" && damage !== undefined) return damagedError(damage);
  const cap = find(capPattern);
  if (cap !== undefined)
    return new BackupError(
      "CapExceeded",
      `${at} has reached a limit of its account (${quote(cap)}): raise the cap at the provider, or wait for the next day`,
    );
  if (command === "forget" && denied?.startsWith("Remove(<snapshot")) return deletionRefusedError(denied, repository);
  if (denied !== undefined)
    return new BackupError(
      "AccessDenied",
      `${at} denies access (${quote(denied)}): check the credentials, and the rights on the server`,
    );
  const transport = find(transportPattern);
  // `check` fails in the same way for damage and for network errors. Without a network error, assume damage.
  if (command === "check" && transport === undefined) return damagedError(find(/^Fatal: /) ?? lines.at(-1));
  // ssh prints the cause before restic reports that ssh has ended.
  const cause =
    find(/^subprocess /) ??
    (command === "check" ? transport : find(/^Fatal: /)) ??
    find(/retrying after/) ??
    lines.at(-1);
  return new BackupError(
    "RepositoryFailed",
    `${at} cannot be used (${quote(cause)}): check its address, and its server or disk`,
  );
}

/** Builds the error for a refused deletion from the `stderr` of `restic forget` or `prune`. */
export function deletionRefusedError(stderr: string, repository: Repository): BackupError {
  const [cause] = stderr.split("\n").flatMap(extractMessages);
  return new BackupError(
    "DeletionRefused",
    `the repository ${repository.place} does not let files be deleted (${sanitizeMessage(cause, repository)}): give its key or user that right`,
  );
}

/** Looks for ENAMETOOLONG in the `stderr` of `restic backup`. restic 0.14 prints only the error number. */
export function findPathTooLongError(stderr: string): BackupError | undefined {
  const line = stderr.split("\n").find((each) => /file name too long|"Err":36\b/.test(each) && each.startsWith("{"));
  if (line === undefined) return undefined;
  const item = jsonLineSchema.safeParse(parseJsonOrUndefined(line)).data?.item ?? "";
  return new BackupError(
    "PathTooLong",
    `restic cannot read a path of more than ${pathBytesMax} bytes (${toOneLine(item, 200)}): shorten the names of its folders, or move them up`,
  );
}

function sanitizeMessage(line: string | undefined, repository: Repository): string {
  return toOneLine(
    withoutCredentials((line ?? "no message").replace(/^Fatal: |^.* retrying after \S+ /, ""), repository),
    300,
  );
}

const jsonLineSchema = z.object({
  message: z.string().optional(),
  item: z.string().optional(),
  error: z.object({ message: z.string().optional() }).optional(),
});

/** Returns the messages in one line of restic's stderr, which may be plain text or JSON. */
function extractMessages(line: string): string[] {
  if (!line.startsWith("{")) return line.trim() === "" ? [] : [line.trim()];
  const { message, item, error } = jsonAs(jsonLineSchema, line) ?? {};
  return (message ?? error?.message ?? item ?? line).split("\n");
}

function withoutCredentials(line: string, { credentials }: Repository): string {
  const secrets = [credentials["access-key-id"], credentials["secret-access-key"]].filter((each) => each !== undefined);
  return secrets.reduce((text, secret) => text.replaceAll(secret, "***"), line).replaceAll(/\/\/[^/@\s]*@/g, "//");
}
