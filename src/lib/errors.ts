/** An operation that will never succeed. Do not retry it; show `message` to a person. */
export class TerminalError extends Error {
  override readonly name = "TerminalError";
}

/**
 * An invalid request, or a missing requirement on the machine. The command line prints only `message`, one line that
 * says what to do.
 */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** A form's input is wrong. `field` is the name of the field to mark. */
export class FieldError extends UsageError {
  readonly field: string;

  constructor(field: string, message: string) {
    super(message);
    this.field = field;
  }
}

/** No voter answers, or there is not a kubeconfig with which to ask one. */
export class FleetUnreachableError extends UsageError {}

/** A board has asked to join, and has no answer yet. It should ask again. */
export class ApprovalPending extends UsageError {}

/** The user has interrupted the command. */
export class Interruption extends UsageError {}

/** The message of any thrown value. */
export function messageOf(thrown: unknown): string {
  const error = mostSpecificError(thrown);
  return error instanceof Error ? error.message : String(error);
}

/**
 * A connection to a name with several addresses fails with one error for each, and no message. Returns the first error
 * that is not just about missing IPv6 or IPv4 support. Returns any other value unchanged.
 */
export function mostSpecificError(thrown: unknown): unknown {
  if (!(thrown instanceof AggregateError) || thrown.message !== "") return thrown;
  const lacksFamily = (error: unknown) =>
    ["ENETUNREACH", "EADDRNOTAVAIL", "EAFNOSUPPORT"].some((code) => hasErrorCode(error, code));
  return thrown.errors.find((error) => !lacksFamily(error)) ?? thrown.errors[0] ?? thrown;
}

/** An external failure. A later retry may succeed. */
export class OperationalError extends Error {
  override readonly name = "OperationalError";
}

/** Whether the error, or one of its causes, has this `code` of the operating system. */
export function hasErrorCode(thrown: unknown, code: string): boolean {
  if (!(thrown instanceof Error)) return false;
  return ("code" in thrown && thrown.code === code) || hasErrorCode(thrown.cause, code);
}

/** The code of the most specific error, such as `ECONNREFUSED`. */
export function errorCodeOf(thrown: unknown): string | undefined {
  const error = mostSpecificError(thrown);
  return error instanceof Error && "code" in error ? String(error.code) : undefined;
}

/** For `catch`: an error with one of these codes becomes undefined. Any other is thrown again. */
export function ignoreCodes(...codes: readonly string[]): (thrown: unknown) => undefined {
  return (thrown) => {
    if (!codes.some((code) => hasErrorCode(thrown, code))) throw thrown;
  };
}

/** For `catch`: a missing file becomes undefined. A disk error is thrown again, so that it never counts as "absent". */
export const ignoreMissing = ignoreCodes("ENOENT");

/** Like `ignoreMissing`, and also for a path that leads through something that is not a directory. */
export const ignoreMissingPath = ignoreCodes("ENOENT", "ENOTDIR");

/** The code of the error with which an `import()` fails if the program's file cannot be read. */
export const unreadablePartCode = "ERR_UNREADABLE_PART";
