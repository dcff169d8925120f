/** A validation error of one field, in Kubernetes' words, so that people and tools recognize it. */
import type { StatusCause } from "../meta/status.ts";

export type CauseReason =
  | "FieldValueNotFound"
  | "FieldValueRequired"
  | "FieldValueDuplicate"
  | "FieldValueInvalid"
  | "FieldValueNotSupported"
  | "FieldValueForbidden"
  | "FieldValueTooLong"
  | "FieldValueTooMany"
  | "FieldValueTypeInvalid"
  | "FieldUnknownOrDuplicate"
  | "FieldManagerConflict"
  | "DisruptionBudget"
  | "PodSecurity"
  | "QuotaExceeded"
  | "NamespaceTerminating";

/** One thing that is wrong with an object, with the path of its field. */
export interface Cause extends StatusCause {
  readonly reason: CauseReason;
  readonly message: string;
  /** The field's path, such as `spec.containers[0].image`. */
  readonly field: string;
  /** The path that Kubernetes reports for this mistake, if it differs from the path in the manifest. */
  readonly reportedField?: string;
  /** Whether the error is only reported as a warning. */
  readonly isTolerated?: true;
}

/** Marks causes as mere warnings. Use it for input that Kubernetes refuses but Bramble handles sensibly. */
export function markAsWarnings(causes: readonly Cause[]): Cause[] {
  return causes.map((cause) => ({ ...cause, isTolerated: true }));
}

/** Marks the refusal of a change that only a new object can have. */
export function immutable(cause: Cause): Cause {
  return { ...cause, isImmutable: true };
}

/** Formats a cause for a `Status`: Kubernetes' path in `field`, and the exact path in the message, for kubectl. */
export function statusCause({ reportedField, isTolerated: _, ...cause }: Cause): StatusCause {
  const { message, field } = cause;
  if (reportedField === undefined || reportedField === field) return cause;
  return { ...cause, message: `${message} (at ${field})`, field: reportedField, inManifest: { field, message } };
}

/** Fixes the path that is reported for a cause, where the usual rules for its field do not hold. */
export function reportAt(cause: Cause, reportedField = cause.field): Cause {
  return { ...cause, reportedField };
}

const shownCharactersMax = 256;

/** Formats a value as JSON for a message, truncated if it is long. */
function formatValue(value: unknown): string {
  const json = JSON.stringify(value) ?? "null";
  return json.length <= shownCharactersMax ? json : `${json.slice(0, shownCharactersMax)}…`;
}

export function required(field: string, detail?: string): Cause {
  const message = detail === undefined ? "Required value" : `Required value: ${detail}`;
  return { reason: "FieldValueRequired", message, field };
}

export function invalid(field: string, value: unknown, detail: string): Cause {
  return { reason: "FieldValueInvalid", message: `Invalid value: ${formatValue(value)}: ${detail}`, field };
}

export function typeInvalid(field: string, value: unknown, detail: string): Cause {
  return { reason: "FieldValueTypeInvalid", message: `Invalid value: ${formatValue(value)}: ${detail}`, field };
}

export function notSupported(field: string, value: unknown, supported: readonly unknown[]): Cause {
  const message = `Unsupported value: ${formatValue(value)}: supported values: ${supported.map(formatValue).join(", ")}`;
  return { reason: "FieldValueNotSupported", message, field };
}

export function duplicate(field: string, value: unknown): Cause {
  return { reason: "FieldValueDuplicate", message: `Duplicate value: ${formatValue(value)}`, field };
}

export function forbidden(field: string, detail: string): Cause {
  return { reason: "FieldValueForbidden", message: `Forbidden: ${detail}`, field };
}

export function notFound(field: string, value: unknown): Cause {
  return { reason: "FieldValueNotFound", message: `Not found: ${formatValue(value)}`, field };
}

export function tooLong(field: string, bytesMax: number): Cause {
  return { reason: "FieldValueTooLong", message: `Too long: may not be more than ${bytesMax} bytes`, field };
}

export function tooMany(field: string, count: number, countMax: number): Cause {
  const message = `Too many: ${count}: must have at most ${countMax} items`;
  return { reason: "FieldValueTooMany", message, field };
}

/** Formats errors for a message: `spec.a: Required value`, or a list in brackets if there are several. */
export function causesText(causes: readonly Cause[]): string {
  const texts = causes.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`));
  return texts.length === 1 ? (texts[0] ?? "") : `[${texts.join(", ")}]`;
}

/** Formats `["spec", "containers", 0, "image"]` as `spec.containers[0].image`. */
export function fieldPath(path: readonly PropertyKey[]): string {
  let text = "";
  for (const part of path) {
    const isName = typeof part === "string" && /^[A-Za-z_][A-Za-z0-9_]*$/.test(part);
    if (!isName) text += `[${String(part)}]`;
    else text += text === "" ? part : `.${part}`;
  }
  return text;
}
