/** Where a restic repository is, in restic's own notation. */

export type RepositoryAddress =
  | { readonly type: "disk"; readonly path: string }
  /** A `path` without a leading slash begins in the user's home. */
  | {
      readonly type: "sftp";
      readonly user: string;
      readonly host: string;
      readonly port: number;
      readonly path: string;
    }
  | { readonly type: "s3" };

const lengthMax = 1_024;
const login = String.raw`(\w[\w.-]*)@(\w[\w.-]*|\[[\da-f:.]+\])`;
const sftpUrl = new RegExp(String.raw`^sftp://${login}(?::(\d{1,5}))?/(.+)$`, "i");
const sftpShort = new RegExp(`^sftp:${login}():(.+)$`, "i");

/** Parses a repository address, or returns an error message. The message omits `text`, which may hold a password. */
export function parseRepository(text: string): RepositoryAddress | string {
  if (text.length > lengthMax || /\p{Cc}/u.test(text)) return `must be one line of at most ${lengthMax} characters`;
  if (text.startsWith("/"))
    return text.split("/").includes("..") ? 'must be a path without ".."' : { type: "disk", path: text };
  if (/^\w+:(\w+:)?(\/\/)?[^/@:]*:[^/@]*@/.test(text) && !/^s3:https?:\/\/[^/@]*\//.test(text))
    return "must not contain a password: put it into the Secret";
  if (text.startsWith("sftp:")) {
    const [, user, host, port = "", path] = sftpUrl.exec(text) ?? sftpShort.exec(text) ?? [];
    const number = port === "" ? 22 : Number(port);
    if (user === undefined || host === undefined || path === undefined || number < 1 || number > 65_535)
      return "must be sftp:USER@HOST:/PATH, or sftp://USER@HOST:PORT//PATH";
    return { type: "sftp", user, host: host.replace(/^\[|\]$/g, ""), port: number, path };
  }
  if (text.startsWith("s3:"))
    return /^s3:(https?:\/\/)?[\w.[\]:-]+\/[\w.-]+(\/\S*)?$/.test(text)
      ? { type: "s3" }
      : "must be s3:https://SERVER/BUCKET, perhaps with a /PATH";
  return "must be an absolute path on a board's disk, or begin with sftp: or s3:";
}
