/** Sign-in links, and the tokens of remembered devices. */
import { apiPath } from "#api/api-path.ts";
import {
  deviceSecretType,
  parseSignIns,
  redeemAnswerSchema,
  redeemPath,
  type SignInRecord,
} from "#protocol/dashboard-sign-in.ts";
import { readSavedDevice } from "./kept-token.ts";
import { KubeApi } from "./kube-api.ts";

/** Exchanges a sign-in link's code for its token. Throws `ApiError` (401) if the link was used or has expired. */
export async function redeemLink(code: string): Promise<string> {
  const { body } = await new KubeApi("").request({ method: "POST", path: redeemPath, body: { code } });
  return redeemAnswerSchema.parse(body).token;
}

/** Revokes `token` in the fleet if it is this device's remembered token. */
export async function forgetDevice(api: KubeApi, token: string): Promise<void> {
  const device = readSavedDevice();
  if (device?.token === token) await revokeDevice(api, device).catch(() => {});
}

export async function listDevices(api: KubeApi): Promise<readonly SignInRecord[]> {
  const query = { fieldSelector: `type=${deviceSecretType}` };
  return parseSignIns((await api.request({ method: "GET", path: apiPath({ resource: "secrets" }), query })).body);
}

export async function revokeDevice(
  api: KubeApi,
  { namespace, name }: Pick<SignInRecord, "namespace" | "name">,
): Promise<void> {
  await api.request({ method: "DELETE", path: apiPath({ namespace, resource: "secrets", name }) });
}
