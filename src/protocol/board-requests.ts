/**
 * The requests of boards, as the Secret of their token stores them: one key for each. So one write checks the limit of
 * the list, and the list ends with its token.
 */
import { tokenNamespace, tokenSecretName, tokenSecretType } from "#api/board-token.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { base64OfText, textOfBase64 } from "#api/meta/base64.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { toBoardId } from "./join-exchange.ts";
import { type Approval, type BoardRequest, boardRequestSchema } from "./waiting-boards.ts";

const keyPrefix = "request-";
const { boardsMax } = lifetimes.waitingList;

export interface ApprovalToken {
  readonly id: string;
  /** Infinite for a token that lasts until it is deleted. */
  readonly expiresMs: number;
  /** The oldest first. */
  readonly requests: readonly BoardRequest[];
}

/** Undefined for any Secret but that of a valid token for approval. */
export function readApprovalToken({ type, metadata, data = {} }: Secret, nowMs: number): ApprovalToken | undefined {
  if (type !== tokenSecretType || metadata.namespace !== tokenNamespace) return undefined;
  const text = (key: string) => textOfBase64(data[key] ?? "");
  const id = text("token-id");
  if (text("usage-bramble-approval") !== "true" || metadata.name !== tokenSecretName(id)) return undefined;
  const expiresMs = text("expiration") === "" ? Number.POSITIVE_INFINITY : (parseTime(text("expiration")) ?? 0);
  if (expiresMs <= nowMs) return undefined;
  const requests = Object.keys(data)
    .filter((key) => key.startsWith(keyPrefix))
    .flatMap((key) => jsonAs(boardRequestSchema, text(key)) ?? [])
    .sort((one, other) => one.sinceMs - other.sinceMs);
  return { id, expiresMs, requests };
}

export function withRequests(secret: Secret, requests: readonly BoardRequest[]): Secret {
  const others = Object.entries(secret.data ?? {}).filter(([key]) => !key.startsWith(keyPrefix));
  const own = requests.map((request) => [keyPrefix + toBoardId(request.key), base64OfText(JSON.stringify(request))]);
  return { ...secret, data: Object.fromEntries([...others, ...own]) };
}

/** A full list refuses newcomers, so a flood pushes out no board. Denied boards take no place. */
export function isListFull(requests: readonly BoardRequest[]): boolean {
  return requests.filter(({ decision }) => decision !== "denied").length >= boardsMax;
}

/** Denies the boards with these keys, and forgets earlier denials beyond the limit. */
export function denyRequests(requests: readonly BoardRequest[], keys: ReadonlySet<string>): readonly BoardRequest[] {
  const denied = requests.filter(({ key }) => keys.has(key)).map((each) => ({ ...each, decision: "denied" as const }));
  const others = requests.filter(({ key }) => !keys.has(key));
  const earlier = others.filter(({ decision }) => decision === "denied");
  const forgotten = earlier.slice(0, Math.max(0, earlier.length + denied.length - boardsMax));
  return [...others.filter((each) => !forgotten.includes(each)), ...denied];
}

/** Undefined unless the board is offline. */
export function readOfflineSince(node: Node | undefined): string | undefined {
  const ready = findCondition(node?.status.conditions, "Ready");
  return ready?.status === "Unknown" ? (ready.lastTransitionTime ?? "") : undefined;
}

/**
 * Whether `node`, which has the approved name, is no longer as the administrator found it. Otherwise a board that has
 * recovered would be replaced at its next reboot, and its data with it.
 */
export function hasLapsed({ replaces, offlineSince }: Approval, node: Node | undefined): boolean {
  return replaces ? node === undefined || readOfflineSince(node) !== offlineSince : node !== undefined;
}
