/** Explains why ssh ended, from its standard error. */
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { localNetworkHint } from "#platform/host/local-network-hint.ts";
import { LinkError, LoginPromptError } from "../cli/board-shell.ts";

/** Builds the error for an ssh process that ended before the login was complete. */
export function loginFailure(destination: string, stderr: string): UsageError {
  const reason = lastLine(stderr);
  if (/HOST IDENTIFICATION HAS CHANGED|REVOKED HOST KEY|Host key for .* has changed/.test(stderr)) {
    const [, host = "HOST"] = /Host key for (\S+) has changed/.exec(stderr) ?? [];
    const [, file] = /Offending \S+ key in (.+):\d+/.exec(stderr) ?? [];
    const forget = toOneLine(`ssh-keygen ${file === undefined ? "" : `-f "${file}" `}-R "${host}"`);
    return new UsageError(
      `its host key has changed, so another machine may be answering: if you have written its card again, forget the old key with \`${forget}\``,
    );
  }
  if (stderr.includes("Host key verification failed"))
    return new LoginPromptError(
      `its host key is not known yet: run \`ssh ${destination}\` once, and check the fingerprint`,
    );
  if (/Permission denied \(|Too many authentication failures/.test(stderr) && !stderr.includes("System is booting up"))
    return new LoginPromptError(
      `it refuses the login (${reason}): check the user's name, and install your key with \`ssh-copy-id ${destination}\``,
    );
  if (/Bad configuration option|bad configuration options|Bad owner or permissions/.test(stderr))
    return new UsageError(`ssh cannot use its settings (${reason}): correct them`);
  return new LinkError(
    `it cannot be reached (${reason}): check its power, its network and its name, and that SSH is turned on${localNetworkHint(reason)}`,
  );
}

/** Builds the error for an ssh process that ended after the login. */
export function linkFailure(stderr: string): LinkError {
  return new LinkError(lastLine(stderr));
}

function lastLine(stderr: string): string {
  return toOneLine(stderr.trim().split("\n").at(-1)?.trim() || "the connection was closed", 300);
}
