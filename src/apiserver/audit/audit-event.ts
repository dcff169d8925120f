/** The audit log's entry for one request, in Kubernetes' format (audit.k8s.io/v1), so that existing tools read it. */
import type { Identity } from "#api/exchange.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { Decision } from "../authorization/authorizer.ts";
import type { RequestAttributes, ResourceAttributes } from "../authorization/request-attributes.ts";

/** `Metadata` logs user, request and result; `Request` also the submitted body. */
export type AuditLevel = "Metadata" | "Request";
export type AuditStage = "RequestReceived" | "ResponseComplete";

/** The known facts about a request; few if it was refused early. */
export interface AuditFacts {
  readonly auditId: string;
  readonly requestUri: string;
  readonly userAgent: string | undefined;
  readonly sourceIp: string | undefined;
  readonly receivedMs: number;
  readonly attributes?: RequestAttributes;
  /** The authenticated user, before impersonation. */
  readonly asker?: Identity;
  /** The impersonated user, if any. */
  readonly target?: Identity;
  readonly decision?: Decision;
  readonly submitted?: unknown;
  /** Audit annotations, in addition to those of the authorization decision. */
  readonly notes?: Readonly<Record<string, string>>;
  /** The HTTP status; absent if the client disconnected before the response. */
  readonly code?: number;
}

const submittedLengthMax = 64 * 1024;

/** Builds the JSON object for one line of the audit log. */
export function auditEvent(facts: AuditFacts, level: AuditLevel, stage: AuditStage, nowMs: number): object {
  const { attributes, asker, target, decision, code } = facts;
  const submitted = level === "Request" ? loggableBody(facts) : {};
  return {
    kind: "Event",
    apiVersion: "audit.k8s.io/v1",
    level,
    auditID: facts.auditId,
    stage,
    requestURI: facts.requestUri,
    verb: attributes?.verb ?? "",
    user: asker === undefined ? {} : userInfo(asker),
    ...(target !== undefined && { impersonatedUser: userInfo(target) }),
    ...(facts.sourceIp !== undefined && { sourceIPs: [facts.sourceIp] }),
    ...(facts.userAgent !== undefined && { userAgent: facts.userAgent }),
    ...(attributes?.type === "resource" && { objectRef: objectRef(attributes, facts.submitted) }),
    ...(code !== undefined && stage === "ResponseComplete" && { responseStatus: { metadata: {}, code } }),
    ...submitted.object,
    requestReceivedTimestamp: formatMicroTime(facts.receivedMs),
    stageTimestamp: formatMicroTime(nowMs),
    annotations: { ...decisionNotes(decision), ...submitted.notes, ...facts.notes },
  };
}

/** The submitted body, unless it is confidential or too large for a log. */
function loggableBody({ attributes, submitted }: AuditFacts): { readonly object?: object; readonly notes?: object } {
  if (submitted === undefined || attributes?.type !== "resource" || isConfidential(attributes)) return {};
  const isTooLong = JSON.stringify(submitted).length > submittedLengthMax;
  return isTooLong ? { notes: { "audit.k8s.io/truncated": "true" } } : { object: { requestObject: submitted } };
}

/** Whether the body holds Secrets or tokens, which are never logged at any level. */
function isConfidential({ group, resource, subresource }: ResourceAttributes): boolean {
  if (group === "authentication.k8s.io") return true;
  return group === "" && (resource === "secrets" || (resource === "serviceaccounts" && subresource === "token"));
}

function userInfo({ user, groups, uid, extra }: Identity): object {
  return { username: user, ...(uid !== undefined && { uid }), groups, ...(extra !== undefined && { extra }) };
}

/** Builds the event's `objectRef`. For a create, the name comes from the body. */
function objectRef(attributes: ResourceAttributes, submitted: unknown): object {
  const { group, version, resource, subresource, namespace } = attributes;
  const metadata = isPlainObject(submitted) && isPlainObject(submitted["metadata"]) ? submitted["metadata"] : {};
  const name = attributes.name === "" ? metadata["name"] : attributes.name;
  return {
    resource,
    ...(namespace !== "" && { namespace }),
    ...(typeof name === "string" && name !== "" && { name }),
    ...(group !== "" && { apiGroup: group }),
    apiVersion: version,
    ...(subresource !== "" && { subresource }),
  };
}

function decisionNotes(decision: Decision | undefined): object {
  if (decision === undefined) return {};
  return {
    "authorization.k8s.io/decision": decision.type === "allowed" ? "allow" : "forbid",
    "authorization.k8s.io/reason": decision.reason,
  };
}

/** Formats a time with microseconds, such as `2026-01-02T03:04:05.678000Z`. */
function formatMicroTime(ms: number): string {
  return new Date(ms).toISOString().replace("Z", "000Z");
}
