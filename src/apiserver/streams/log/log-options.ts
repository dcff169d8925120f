/** Parses the query of a log request. The messages are Kubernetes' own. */
import { ApiError } from "#api/api-error.ts";
import { type Cause, forbidden, invalid } from "#api/validation/cause.ts";
import { parseGoBoolean } from "../../routing/query-options.ts";

export interface LogOptions {
  /** The container's name; empty if the client names none. */
  readonly container: string;
  readonly follow: boolean;
  readonly previous: boolean;
  readonly timestamps: boolean;
  readonly tailLines?: number;
  /** The earliest time of the lines to send, in milliseconds since 1970. */
  readonly sinceMs?: number;
  /** Or their greatest age, which the board judges by its own clock. */
  readonly sinceSeconds?: number;
  /** Bramble's own parameter: the timestamp of the line with which a reader goes on. */
  readonly fromLine?: string;
  readonly limitBytes?: number;
}

const kind = { group: "", kind: "PodLogOptions" };

/** Parses the options. `insecureSkipTLSVerifyBackend` is accepted but has no effect. Throws `ApiError`. */
export function parseLogOptions(query: URLSearchParams): LogOptions {
  const flag = (name: string) => {
    const value = parseGoBoolean(query.get(name) ?? undefined);
    if (value === undefined) throw ApiError.badRequest(`${name}: "${query.get(name)}" is neither true nor false`);
    return value;
  };
  flag("insecureSkipTLSVerifyBackend");
  const tailLines = parseIntegerParameter(query, "tailLines");
  const limitBytes = parseIntegerParameter(query, "limitBytes");
  const sinceSeconds = parseIntegerParameter(query, "sinceSeconds");
  const sinceMs = parseTimeParameter(query, "sinceTime");
  const fromLine = parseTimeParameter(query, "fromLine") === undefined ? null : query.get("fromLine");
  const causes = [
    ...validateMinimum("tailLines", tailLines, 0, "must be greater than or equal to 0"),
    ...validateMinimum("limitBytes", limitBytes, 1, "must be greater than 0"),
    ...validateMinimum("sinceSeconds", sinceSeconds, 1, "must be greater than 0"),
    ...(sinceSeconds !== undefined && sinceMs !== undefined
      ? [forbidden("sinceTime", "at most one of `sinceTime` or `sinceSeconds` may be specified")]
      : []),
  ];
  if (causes.length > 0) throw ApiError.invalid(kind, "", causes);
  return {
    container: query.get("container") ?? "",
    follow: flag("follow"),
    previous: flag("previous"),
    timestamps: flag("timestamps"),
    ...(tailLines !== undefined && { tailLines }),
    ...(sinceMs !== undefined && { sinceMs }),
    ...(sinceSeconds !== undefined && { sinceSeconds }),
    ...(fromLine !== null && { fromLine }),
    ...(limitBytes !== undefined && { limitBytes }),
  };
}

function parseIntegerParameter(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name) ?? "";
  if (text === "") return undefined;
  if (!/^[+-]?\d{1,15}$/u.test(text)) throw ApiError.badRequest(`${name}: "${text}" is not a whole number`);
  return Number(text);
}

/** Parses an RFC 3339 time from the query, to milliseconds since 1970. */
function parseTimeParameter(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name) ?? "";
  if (text === "") return undefined;
  const isTime = /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}(\.\d+)?(Z|[+-]\d{2}:\d{2})$/u.test(text);
  const ms = isTime ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(ms)) throw ApiError.badRequest(`${name}: "${text}" is not a time like 2006-01-02T15:04:05Z`);
  return ms;
}

function validateMinimum(field: string, value: number | undefined, least: number, rule: string): readonly Cause[] {
  return value === undefined || value >= least ? [] : [invalid(field, value, rule)];
}
