/** Exchanges the code of a sign-in link for the token that `bramble dashboard` stored with it. Creates no token. */
import { createHash } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { secretSchema } from "#api/kinds/secret.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import {
  dashboardNamespace,
  expiresAnnotation,
  linkSecretName,
  linkSecretType,
  redeemRequestSchema,
} from "#protocol/dashboard-sign-in.ts";
import type { ApiServer } from "../api-server.ts";

const self = { user: "system:apiserver", groups: ["system:masters"] };

/** Exchanges a sign-in code for its token, only once: the code's Secret is deleted. Throws `ApiError`: 401 or 503. */
export async function redeemLink(
  { apiServer, clock }: { readonly apiServer: Pick<ApiServer, "request">; readonly clock: Clock },
  body: unknown,
): Promise<{ readonly token: string }> {
  const spent = ApiError.unauthorized(
    "this link was used already, or has expired: run `bramble dashboard` for a new one",
  );
  const code = redeemRequestSchema.safeParse(body).data?.code;
  if (code === undefined) throw spent;
  const name = linkSecretName(createHash("sha256").update(code).digest("hex"));
  const ask = async (method: "GET" | "DELETE", body?: unknown) => {
    const reply = await apiServer.request(
      { method, path: `/api/v1/namespaces/${dashboardNamespace}/secrets/${name}`, body },
      self,
    );
    if (reply.status >= 500) throw ApiError.fromReply(reply.status, reply.body);
    if (reply.status >= 400) throw spent;
    return reply.body;
  };
  const { type, metadata, data } = secretSchema.parse(await ask("GET"));
  if (type !== linkSecretType || metadata.deletionTimestamp !== undefined) throw spent;
  await ask("DELETE", { preconditions: { resourceVersion: metadata.resourceVersion } });
  if (epochMs(clock.now()) > (parseTime(metadata.annotations?.[expiresAnnotation] ?? "") ?? 0)) throw spent;
  return { token: Buffer.from(data?.["token"] ?? "", "base64").toString() };
}
