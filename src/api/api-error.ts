/** Refusals of the API: a closed set of reasons, each with its status code, rendered as a `Status` in one place. */
import { type ApiStatus, type RefusalStatus, refusalStatusSchema } from "./meta/status.ts";
import { type Cause, causesText, statusCause } from "./validation/cause.ts";

/** Every reason of a refusal and its HTTP status code. */
const statusCodes = {
  BadRequest: 400,
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  MethodNotAllowed: 405,
  NotAcceptable: 406,
  AlreadyExists: 409,
  Conflict: 409,
  Expired: 410,
  Gone: 410,
  RequestEntityTooLarge: 413,
  UnsupportedMediaType: 415,
  Invalid: 422,
  TooManyRequests: 429,
  InternalError: 500,
  ServerTimeout: 500,
  ServiceUnavailable: 503,
  Timeout: 504,
} as const;
export type StatusReason = keyof typeof statusCodes;

interface KindName {
  readonly group: string;
  readonly kind: string;
}

interface PluralName {
  readonly group: string;
  readonly plural: string;
}

type Details = NonNullable<RefusalStatus["details"]>;

interface RefusalOptions {
  readonly code?: number;
  readonly continueToken?: string;
  readonly ownReason?: string | undefined;
}

/** Refuses a request. Only the API server turns it into a reply. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly reason: StatusReason | "Unknown";
  /** A reason that a webhook defined itself. It replaces the standard reason in the `Status`. */
  readonly #ownReason: string | undefined;
  /** HTTP status code. */
  readonly code: number;
  readonly details: Details | undefined;
  /** Token that resumes the refused list. */
  readonly continueToken: string | undefined;

  private constructor(
    reason: StatusReason | "Unknown",
    message: string,
    details?: Details,
    { code, continueToken, ownReason }: RefusalOptions = {},
  ) {
    super(message);
    this.continueToken = continueToken;
    this.reason = reason;
    this.#ownReason = ownReason;
    this.code = code ?? (reason === "Unknown" ? 500 : statusCodes[reason]);
    this.details = details;
  }

  /** Returns the `Status` object for the response body. */
  toStatus(): RefusalStatus {
    const { message, reason, code, details, continueToken } = this;
    return {
      kind: "Status",
      apiVersion: "v1",
      metadata: continueToken === undefined ? {} : { continue: continueToken },
      status: "Failure",
      message,
      reason: this.#ownReason || reason,
      ...(details === undefined ? {} : { details }),
      code,
    };
  }

  /** Returns the same refusal with further details. */
  withDetails(added: Details): ApiError {
    const options = { code: this.code, ownReason: this.#ownReason };
    return new ApiError(this.reason, this.message, { ...this.details, ...added }, options);
  }

  /** Builds the error from a response. The reason is `Unknown` if the body is not a `Status`. */
  static fromReply(code: number, body: unknown): ApiError {
    const parsed = refusalStatusSchema.safeParse(body);
    if (!parsed.success)
      return new ApiError("Unknown", `the server answered ${code} without a reason`, undefined, { code });
    const { reason, message, details } = parsed.data;
    return new ApiError(isReason(reason) ? reason : "Unknown", message ?? `the server answered ${code}`, details, {
      code,
      ownReason: reason,
    });
  }

  static badRequest(message: string, causes?: readonly Cause[]): ApiError {
    return new ApiError("BadRequest", message, causes && withCauses({}, causes));
  }

  static unauthorized(message?: string): ApiError {
    if (message !== undefined) return new ApiError("Unauthorized", message);
    return new ApiError("Unauthorized", "Unauthorized", { isCredentialRefused: true });
  }

  /** Builds a 403 error. For a non-resource URL, pass an empty `plural`. */
  static forbidden(resource: PluralName, name: string, why: string, causes: readonly Cause[] = []): ApiError {
    if (resource.plural === "") return new ApiError("Forbidden", `forbidden: ${why}`, withCauses({}, causes));
    const object = name === "" ? qualifiedResourceName(resource) : `${qualifiedResourceName(resource)} "${name}"`;
    return new ApiError(
      "Forbidden",
      `${object} is forbidden: ${why}`,
      withCauses({ ...pluralDetails(resource, name), why }, causes),
    );
  }

  /** Nothing new may be created in a namespace that is being deleted. */
  static namespaceTerminating(resource: PluralName, name: string, namespace: string): ApiError {
    const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
    const { message, details = {} } = ApiError.forbidden(resource, name, why);
    const cause: Cause = {
      reason: "NamespaceTerminating",
      message: `namespace ${namespace} is being terminated`,
      field: "metadata.namespace",
    };
    return new ApiError("Forbidden", message, withCauses(details, [cause]));
  }

  static notFound(resource: PluralName, name: string): ApiError {
    return new ApiError(
      "NotFound",
      `${qualifiedResourceName(resource)} "${name}" not found`,
      pluralDetails(resource, name),
    );
  }

  /** The error for a request that an admission webhook denied. `why` names the webhook, `given` is its response. */
  static denied(
    why: string,
    given: Partial<Pick<ApiStatus, "code" | "message" | "reason">> & { readonly details?: Details | null | undefined },
  ) {
    const { code = 0, message = "", reason = "", details } = given;
    const refusal = Math.max(code, statusCodes.BadRequest);
    const known = isReason(reason) ? reason : Object.keys(statusCodes).find((name) => findStatusCode(name) === refusal);
    const explanation = message || reason;
    const text = explanation === "" ? `${why} without explanation` : `${why}: ${explanation}`;
    return new ApiError(isReason(known) ? known : "Unknown", text, details ?? undefined, {
      code: refusal,
      ownReason: reason,
    });
  }

  /** The error for a path that is not served. */
  static noSuchPath(): ApiError {
    return new ApiError("NotFound", "the server could not find the requested resource", {});
  }

  static methodNotAllowed(resource: PluralName, verb: string): ApiError {
    return new ApiError(
      "MethodNotAllowed",
      `${verb} is not supported on resources of kind "${qualifiedResourceName(resource)}"`,
      {
        ...pluralDetails(resource, ""),
      },
    );
  }

  /** Refuses to create an object while its CustomResourceDefinition is being deleted. */
  static kindTerminating(resource: PluralName): ApiError {
    const why = "create not allowed while custom resource definition is terminating";
    return new ApiError("MethodNotAllowed", why, pluralDetails(resource, ""));
  }

  static notAcceptable(message: string): ApiError {
    return new ApiError("NotAcceptable", message);
  }

  static alreadyExists(resource: PluralName, name: string): ApiError {
    return new ApiError(
      "AlreadyExists",
      `${qualifiedResourceName(resource)} "${name}" already exists`,
      pluralDetails(resource, name),
    );
  }

  static conflict(
    resource: PluralName,
    name: string,
    why = "the object has been modified; please apply your changes to the latest version and try again",
    causes: readonly Cause[] = [],
  ): ApiError {
    const message = `Operation cannot be fulfilled on ${qualifiedResourceName(resource)} "${name}": ${why}`;
    return new ApiError("Conflict", message, withCauses(pluralDetails(resource, name), causes));
  }

  /** The error for an operation on the whole fleet that the fleet's current state does not allow. */
  static fleetConflict(message: string): ApiError {
    return new ApiError("Conflict", message);
  }

  /** The error for a server-side apply that would change fields owned by other managers. */
  static applyConflict(message: string, causes: readonly Cause[]): ApiError {
    return new ApiError("Conflict", message, withCauses({}, causes));
  }

  /** A resource version or a `continue` token whose state has been compacted. */
  static expired(message = "the requested resource version is too old: list again"): ApiError {
    return new ApiError("Expired", message);
  }

  /** The list's revision was compacted between two pages. `token` continues the list from the current state. */
  static continueExpired(token: string): ApiError {
    const message =
      "The provided continue parameter is too old to display a consistent list result. List again without it, or use the continue token of this response for the rest, in which what changed in between may be missing or new.";
    return new ApiError("Expired", message, undefined, { continueToken: token });
  }

  static gone(message: string): ApiError {
    return new ApiError("Gone", message);
  }

  static tooLarge(bytesMax: number): ApiError {
    return new ApiError("RequestEntityTooLarge", `the request is larger than ${bytesMax} bytes`);
  }

  static tooManyOperations(operationsMax: number, operations: number): ApiError {
    const message = `The allowed maximum operations in a JSON patch is ${operationsMax}, got ${operations}`;
    return new ApiError("RequestEntityTooLarge", message);
  }

  static unsupportedMediaType(contentType: string, supported: readonly string[]): ApiError {
    const message = `the body of the request was in an unknown format (${contentType}) - accepted media types include: ${supported.join(", ")}`;
    return new ApiError("UnsupportedMediaType", message);
  }

  static invalid(resource: KindName, name: string, causes: readonly Cause[]): ApiError {
    const kind = resource.group === "" ? resource.kind : `${resource.kind}.${resource.group}`;
    const why = causesText(causes);
    const details = { ...objectDetails(resource.group, resource.kind, name), why };
    return new ApiError("Invalid", `${kind} "${name}" is invalid: ${why}`, withCauses(details, causes));
  }

  /** The error for a well-formed request that cannot be applied to the current object. */
  static unprocessable(message: string, cause: Cause): ApiError {
    // Attach the cause, because kubectl prints only the causes and not the message.
    return new ApiError("Invalid", `${message}: ${causesText([cause])}`, withCauses({}, [cause]));
  }

  static tooManyRequests(message: string, retryAfterSeconds: number): ApiError {
    return new ApiError("TooManyRequests", message, { retryAfterSeconds });
  }

  /** Refuses an eviction because of a PodDisruptionBudget, which `why` names. */
  static disruptionRefused(why: string, retryAfterSeconds: number): ApiError {
    const cause: Cause = { reason: "DisruptionBudget", message: why, field: "" };
    const message = "Cannot evict pod as it would violate the pod's disruption budget.";
    return new ApiError("TooManyRequests", message, withCauses({ retryAfterSeconds }, [cause]));
  }

  static internal(message: string): ApiError {
    return new ApiError("InternalError", `Internal error occurred: ${message}`);
  }

  static serviceUnavailable(message: string, retryAfterSeconds?: number): ApiError {
    return new ApiError(
      "ServiceUnavailable",
      message,
      retryAfterSeconds === undefined ? undefined : { retryAfterSeconds },
    );
  }

  /** The error for a request that exceeded the client's timeout. The request may still have taken effect. */
  static timeout(message: string): ApiError {
    return new ApiError("Timeout", `Timeout: ${message}`);
  }
}

/** Returns the cause with this reason, if `error` is a refusal that has one. */
export function findCause(error: unknown, reason: Cause["reason"]) {
  return error instanceof ApiError ? error.details?.causes?.find((cause) => cause.reason === reason) : undefined;
}

/** Returns a refusal's message without the words that name the object. */
export function explainRefusal({ details, message }: ApiError): string {
  return details?.why ?? message;
}

function isReason(reason: string | undefined): reason is StatusReason {
  return reason !== undefined && Object.hasOwn(statusCodes, reason);
}

function findStatusCode(reason: string): number | undefined {
  return isReason(reason) ? statusCodes[reason] : undefined;
}

function qualifiedResourceName({ group, plural }: PluralName): string {
  return group === "" ? plural : `${plural}.${group}`;
}

function pluralDetails({ group, plural }: PluralName, name: string): Details {
  return objectDetails(group, plural, name);
}

function objectDetails(group: string, kind: string, name: string): Details {
  return { ...(name === "" ? {} : { name }), ...(group === "" ? {} : { group }), kind };
}

function withCauses(details: Details, causes: readonly Cause[]): Details {
  return causes.length === 0 ? details : { ...details, causes: causes.map(statusCause) };
}
