/** Issues service account tokens for the pods of boards. A board gets only tokens that its own pods ask for. */
import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { objectPath } from "#api/resource-path.ts";
import type { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { BoardLinks, TokenAnswer, TokenRequest } from "#protocol/board-link.ts";

export interface TokenIssuerOptions {
  readonly client: ApiClient;
  readonly links: Pick<BoardLinks, "send">;
  readonly cachedPod: (namespace: string, name: string) => Pod | undefined;
  readonly log: Logger;
}

const issuedSchema = z.looseObject({ status: z.looseObject({ token: z.string().min(1) }) });

/** Answers one request. Never throws: a board that got no token asks again. */
export async function answerTokenRequest(
  { client, links, cachedPod, log }: TokenIssuerOptions,
  board: string,
  request: TokenRequest,
  signal: AbortSignal,
): Promise<void> {
  const { id, namespace, name } = request;
  let answer: TokenAnswer;
  try {
    const refusal = findRefusalReason(board, request, cachedPod(namespace, name));
    answer =
      refusal === undefined
        ? { type: "granted", id, token: await issueToken(client, request, signal) }
        : { type: "refused", id, why: refusal };
  } catch (error) {
    answer = { type: "refused", id, why: messageOf(error) };
  }
  if (answer.type === "refused")
    log.warn("token request for a pod refused", { board, pod: `${namespace}/${name}`, why: answer.why });
  links.send(board, "token", new TextEncoder().encode(JSON.stringify(answer)));
}

/** The reason why the board may not have this token; undefined if it may. */
function findRefusalReason(board: string, request: TokenRequest, pod: Pod | undefined): string | undefined {
  const { namespace, name, uid, serviceAccount, audience } = request;
  if (pod?.metadata.uid !== uid || pod.spec.nodeName !== board) return `pod ${namespace}/${name} is not on ${board}`;
  if ((pod.spec.serviceAccountName ?? "default") !== serviceAccount) {
    return `pod ${namespace}/${name} does not use the service account ${serviceAccount}`;
  }
  const sources = (pod.spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  const isAskedFor = sources.some(({ serviceAccountToken: source }) => source && (source.audience ?? "") === audience);
  return isAskedFor ? undefined : `pod ${namespace}/${name} does not request a token for ${JSON.stringify(audience)}`;
}

/** Requests a token that is bound to the pod and becomes invalid when the pod is deleted. */
async function issueToken(client: ApiClient, request: TokenRequest, signal: AbortSignal): Promise<string> {
  const { namespace, name, uid, serviceAccount, audience, expirationSeconds } = request;
  const reply = await client.transport.request(
    {
      method: "POST",
      path: objectPath(serviceAccountResource, { namespace, name: serviceAccount }, "token"),
      body: {
        apiVersion: "authentication.k8s.io/v1",
        kind: "TokenRequest",
        spec: {
          ...(audience !== "" && { audiences: [audience] }),
          expirationSeconds,
          boundObjectRef: { apiVersion: "v1", kind: "Pod", name, uid },
        },
      },
    },
    signal,
  );
  return issuedSchema.parse(successBody(reply)).status.token;
}
