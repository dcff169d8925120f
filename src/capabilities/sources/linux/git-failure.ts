/** Explains why git could not reach a repository, and what to do. Never repeats the server's own text. */

import { toOneLine } from "#lib/one-line.ts";
import { SourceError } from "../leader/ports.ts";

const known: readonly (readonly [said: RegExp, reason: SourceError["reason"], words: string])[] = [
  [
    /could not read (Username|Password)|unable to get password/,
    "AccessDenied",
    "asks for a password: check the address, and name a Secret with `token`, or `username` and `password`",
  ],
  [
    /Authentication failed|returned error: 40[13]/,
    "AccessDenied",
    "refuses the token or password: put one with read access into the source's Secret",
  ],
  [
    /Host key verification failed/,
    "AccessDenied",
    "has a host key that known_hosts of the source's Secret lacks: check the key, then add what `ssh-keyscan` prints",
  ],
  [
    /Load key|Permission denied \(/,
    "AccessDenied",
    "refuses the key: ssh-privatekey must be a private key without a passphrase, and its public key must be allowed to read the repository",
  ],
  [
    /certificate verif|server verification failed|SSL certificate problem|certificate subject name|CA cert|setting certificate|trust anchors/i,
    "AccessDenied",
    "has a certificate that cannot be verified: check the host name and the leader's clock, or put its CA into the source's Secret as ca.crt",
  ],
  [
    /repository .*not found|does not appear to be a git repository|not valid: is this a git repository/i,
    "NotFound",
    "is no repository, or is hidden from this user: check spec.git.url and the source's Secret",
  ],
];

/** The server does not send single files by their ids. */
export class FilesRefusedError extends SourceError {}

export function explainGitFailure(url: string, stderr: string): SourceError {
  if (/unadvertised object|not our ref/.test(stderr))
    return new FilesRefusedError("Unreachable", `${url} refuses a part of its newest commit. The fleet keeps trying`);
  const [, reason, words] = known.find(([said]) => said.test(stderr)) ?? [];
  if (reason !== undefined) return new SourceError(reason, `${url} ${words}`);
  const [, line = "git failed"] = /^(?:ssh|fatal|error): (?!remote error)(.*)/m.exec(stderr) ?? [];
  // Strip the attempt's duration, because each new message causes a write.
  const cause = line.replace(/^unable to access '[^']*': /, "").replace(/ after \d+ (ms|milliseconds)/, "");
  return unreachableError(url, toOneLine(cause.trim(), 200));
}

export function unreachableError(url: string, cause: string): SourceError {
  return new SourceError(
    "Unreachable",
    `${url} cannot be reached (${cause}): check the address and the leader's uplink. The fleet keeps trying`,
  );
}
