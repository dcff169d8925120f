import { hasErrorCode } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";

/** Exits on unexpected errors, because memory may be inconsistent. The supervisor then starts a new process. */
export function exitOnBugs(log: Logger): (error: unknown) => never {
  const fail = (error: unknown): never => {
    log.error("fatal error, the process exits", { err: error });
    process.exit(1);
  };
  process.on("unhandledRejection", fail);
  process.on("uncaughtException", (error) => {
    if (isAboutForgottenFile(error)) log.warn("a file was left open, and is closed now", { reason: error.message });
    else fail(error);
  });
  return fail;
}

/** Node throws this when it has closed a file that nothing refers to any more. No work was interrupted. */
function isAboutForgottenFile(error: Error): boolean {
  return hasErrorCode(error, "ERR_INVALID_STATE") && error.message.includes("closed during garbage collection");
}
