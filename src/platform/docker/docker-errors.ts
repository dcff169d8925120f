import { RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { engines } from "#lib/engines.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { detectEngine } from "./engine-socket.ts";

const absent = new Set(["ENOENT", "ECONNREFUSED", "ECONNRESET", "EPIPE", "EACCES", "ENOTSOCK"]);

/** The prefix that dockerode adds to the engine's error message, such as `(HTTP code 404) unexpected - `. */
const statusPrefix = /^\(HTTP code \d+\) [a-z ]+ - (?=\S)/;

/**
 * Matches the parts of an error message that differ at each attempt: container paths and file descriptors. They are
 * removed, because each distinct message is written to the voters' disks as another event.
 */
const passingParts =
  /\/[^\s:"]*\/[0-9a-f]{64}\/merged(?=[/\s:"]|$)| \(via \/proc\/self\/fd\/\d+\)|:\d+(?=->)|, via \/proc\/self\/fd\/\d+/g;

/** A container's id, in the names of its control group and of its files; not the digest of an image. */
const containerId = /(?<!sha256[:/]|[0-9a-f])[0-9a-f]{64}(?![0-9a-f])/g;

/** Matches Docker's words while its containerd is away, as during an upgrade of that package. Docker itself still answers. */
export const lostContainerd = /connection error: desc = "transport: |: unavailable\s*$/;

/** Returns the HTTP status of an error from the engine; undefined for other errors. */
export function httpStatusOf(thrown: unknown): number | undefined {
  const status = readProperty(thrown, "statusCode");
  return typeof status === "number" ? status : undefined;
}

/** Converts an error to `RuntimeUnavailableError` if the engine is unreachable, else to one with the engine's message. */
export function translateError(thrown: unknown): Error {
  if (thrown instanceof RuntimeUnavailableError) return thrown;
  const code = readProperty(thrown, "code");
  if (typeof code === "string" && absent.has(code)) {
    return new RuntimeUnavailableError(`the container engine does not answer: ${messageOf(thrown)}`, { cause: thrown });
  }
  const said = readProperty(readProperty(thrown, "json"), "message");
  const answer = typeof said === "string" ? said : messageOf(thrown).replace(statusPrefix, "");
  return new Error(answer.replace(passingParts, "").replace(containerId, "…").trim(), { cause: thrown });
}

/** Runs the request, and converts its error with `translateError`. */
export async function callEngine<T>(question: () => Promise<T>): Promise<T> {
  try {
    return await question();
  } catch (thrown) {
    throw translateError(thrown);
  }
}

/** Runs the request. Returns undefined instead of throwing if it fails with one of the HTTP `statuses`. */
export async function callIgnoringStatuses<T>(
  statuses: readonly number[],
  question: () => Promise<T>,
): Promise<T | undefined> {
  return callEngine(async () => {
    try {
      return await question();
    } catch (thrown) {
      if (statuses.includes(httpStatusOf(thrown) ?? 0)) return undefined;
      throw thrown;
    }
  });
}

/** The error message for a board whose engine does not answer at `socketPath`. */
export function engineUnreachableError(socketPath: string, thrown: unknown): UsageError {
  const { title, debianPackage, service } = engines[detectEngine(socketPath)];
  const cause = { cause: thrown };
  const code = readProperty(thrown, "code");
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

function readProperty(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}
