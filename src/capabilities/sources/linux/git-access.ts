/** Turns the Secret of a ManifestSource into the settings with which git reaches its repository. */
import { join } from "node:path";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { isolatedSsh } from "#platform/host/isolated-ssh.ts";
import { isHttps } from "../contract/manifest-source-spec.ts";
import { type RepositoryRequest, SourceError } from "../leader/ports.ts";

export interface GitAccess {
  readonly config: Readonly<Record<string, string>>;
  readonly environment: Readonly<Record<string, string>>;
  /** File contents by path. The files must exist while git runs. */
  readonly files: Readonly<Record<string, string>>;
}

/** A git credential helper that reads environment variables, so that no credential appears in shell code. */
const credentialHelper = String.raw`!f() { test "$1" != get || printf 'username=%s\npassword=%s\n' "$SOURCE_USER" "$SOURCE_PASSWORD"; }; f`;

/** Builds git's settings and credential files for `directory`. Throws `SourceError` if the Secret is unusable. */
export function buildGitAccess({ git, secret }: RepositoryRequest, directory: string): GitAccess {
  const secretError = (why: string) => new SourceError("AccessDenied", `the Secret ${git.secretName} ${why}`);
  const readSecretKey = (key: string) => {
    try {
      const bytes = Buffer.from(secret[key] ?? "", "base64");
      return textOfBytes(bytes).replaceAll(/\r\n?/g, "\n").replace(/\n+$/, "") || undefined;
    } catch {
      throw secretError(`has no text in its key ${key}: save the file as UTF-8`);
    }
  };
  if (!isHttps(git.url)) {
    const key = readSecretKey("ssh-privatekey");
    const hosts = readSecretKey("known_hosts");
    if (key === undefined) throw secretError("lacks the key ssh-privatekey: add the private key, without a passphrase");
    if (hosts === undefined)
      throw secretError("lacks the key known_hosts: add what `ssh-keyscan` prints for the server");
    const { command, files } = isolatedSsh(key, hosts, directory);
    return {
      config: { "ssh.variant": "ssh" },
      environment: { GIT_ALLOW_PROTOCOL: "ssh", GIT_SSH_COMMAND: command },
      files,
    };
  }
  const user = readSecretKey("username") ?? "git";
  const password = readSecretKey("token") ?? readSecretKey("password");
  const ca = readSecretKey("ca.crt");
  if (git.secretName !== undefined && password === undefined && ca === undefined)
    throw secretError("has nothing for HTTPS: give it the key token, password or ca.crt");
  if (/\p{Cc}/u.test(`${user}${password}`))
    throw secretError("has several lines in its user, token or password: keep one");
  const caFile = join(directory, "ca.crt");
  return {
    config: {
      // Limit the helper to this server, so that a redirect to another one does not get the password.
      ...(password !== undefined && { [`credential.${new URL(git.url).origin}.helper`]: credentialHelper }),
      ...(ca !== undefined && { "http.sslCAInfo": caFile }),
    },
    environment: { GIT_ALLOW_PROTOCOL: "https", SOURCE_USER: user, SOURCE_PASSWORD: password ?? "" },
    files: ca === undefined ? {} : { [caFile]: `${ca}\n` },
  };
}
