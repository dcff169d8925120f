import { RuntimeUnavailableError } from "../../agent/ports/runtime.ts";
import { engines } from "../../lib/engines.ts";
import { messageOf, UsageError } from "../../lib/errors.ts";
import { engineAt } from "./engine-socket.ts";

const absent = new Set(["ENOENT", "ECONNREFUSED", "ECONNRESET", "EPIPE", "EACCES", "ENOTSOCK"]);

/** The client's own words before the engine's: `(HTTP code 404) unexpected - `. */
const statusPrefix = /^\(HTTP code \d+\) [a-z ]+ - (?=\S)/;

/**
 * The path of a container's files on the board, and numbers of open files, which differ at each attempt. Equal failures must
 * have equal texts: each new one is written to the voters' disks as another event.
 */
const passingParts =
  /\/[^\s:"]*\/[0-9a-f]{64}\/merged(?=[/\s:"]|$)| \(via \/proc\/self\/fd\/\d+\)|:\d+(?=->)|, via \/proc\/self\/fd\/\d+/g;

/** A container's id, in the names of its control group and of its files; not the digest of an image. */
const containerId = /(?<!sha256[:/]|[0-9a-f])[0-9a-f]{64}(?![0-9a-f])/g;

/** The HTTP status of an engine's refusal; undefined for anything else that was thrown. */
export function statusOf(thrown: unknown): number | undefined {
  const status = property(thrown, "statusCode");
  return typeof status === "number" ? status : undefined;
}

/** What the agent should see: `RuntimeUnavailableError` where no engine answered, the engine's own sentence otherwise. */
export function translateError(thrown: unknown): Error {
  if (thrown instanceof RuntimeUnavailableError) return thrown;
  const code = property(thrown, "code");
  if (typeof code === "string" && absent.has(code)) {
    return new RuntimeUnavailableError(`the container engine does not answer: ${messageOf(thrown)}`, { cause: thrown });
  }
  const said = property(property(thrown, "json"), "message");
  const answer = typeof said === "string" ? said : messageOf(thrown).replace(statusPrefix, "");
  return new Error(answer.replace(passingParts, "").replace(containerId, "…").trim(), { cause: thrown });
}

/** Runs the request, and converts its error with `translateError`. */
export async function asking<T>(question: () => Promise<T>): Promise<T> {
  try {
    return await question();
  } catch (thrown) {
    throw translateError(thrown);
  }
}

/** Undefined where the engine refused with one of `statuses`: what was asked for is already so. */
export async function unlessStatus<T>(statuses: readonly number[], question: () => Promise<T>): Promise<T | undefined> {
  return asking(async () => {
    try {
      return await question();
    } catch (thrown) {
      if (statuses.includes(statusOf(thrown) ?? 0)) return undefined;
      throw thrown;
    }
  });
}

/** The error message for a board whose engine does not answer at `socketPath`. */
export function engineMissing(socketPath: string, thrown: unknown): UsageError {
  const { title, debianPackage, service } = engines[engineAt(socketPath)];
  const cause = { cause: thrown };
  const code = property(thrown, "code");
  if (code === "EACCES") {
    return new UsageError(`no permission to use the ${title} engine at ${socketPath}: run as root`, cause);
  }
  if (code === "ENOENT") {
    return new UsageError(
      `no ${title} engine at ${socketPath}: install one with "apt install ${debianPackage}", start it with ` +
        `"systemctl start ${service}", or name its socket in DOCKER_HOST`,
      cause,
    );
  }
  return new UsageError(
    `the ${title} engine at ${socketPath} does not answer (${messageOf(thrown)}): start it with "systemctl start ${service}"`,
    cause,
  );
}

function property(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}
