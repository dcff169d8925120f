/** Gives this browser a token of its own through the API, so only if the user's roles allow it. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import {
  deviceNameAnnotation,
  deviceSecretPrefix,
  deviceSecretType,
  expiresAnnotation,
} from "#protocol/dashboard-sign-in.ts";
import { readSavedDevice, saveDevice } from "./kept-token.ts";
import { KubeApi } from "./kube-api.ts";
import { revokeDevice } from "./remembered-browsers.ts";

const objectSchema = z.object({ metadata: z.object({ name: z.string(), uid: z.string() }) });
const grantSchema = z.object({ status: z.object({ token: z.string(), expirationTimestamp: z.string() }) });

/** Creates a long-lived token for this browser, stores it and returns it. Throws `ApiError`. */
export async function rememberDevice(token: string): Promise<string> {
  const api = new KubeApi(token);
  const [, namespace, name] = /^system:serviceaccount:([^:]+):(.+)$/.exec(await api.whoAmI()) ?? [];
  if (namespace === undefined || name === undefined)
    throw new UsageError("only a ServiceAccount's token can be remembered on this device");
  const account = { namespace, resource: "serviceaccounts", name };
  const { uid } = objectSchema.parse((await api.request({ method: "GET", path: apiPath(account) })).body).metadata;
  const annotations = {
    [deviceNameAnnotation]: deviceName(),
    [expiresAnnotation]: new Date(Date.now() + lifetimes.rememberedBrowser.lifeMs).toISOString(),
  };
  const ownerReferences = [{ apiVersion: "v1", kind: "ServiceAccount", name, uid }];
  const { body } = await api.request({
    method: "POST",
    path: apiPath({ resource: "secrets", namespace }),
    body: { metadata: { generateName: deviceSecretPrefix, annotations, ownerReferences }, type: deviceSecretType },
  });
  const secret = { namespace, name: objectSchema.parse(body).metadata.name };
  try {
    const spec = {
      expirationSeconds: lifetimes.rememberedBrowser.lifeMs / 1_000,
      boundObjectRef: { apiVersion: "v1", kind: "Secret", name: secret.name },
    };
    const { status } = grantSchema.parse(
      (await api.request({ method: "POST", path: apiPath(account, "token"), body: { spec } })).body,
    );
    const before = readSavedDevice();
    saveDevice({ ...secret, token: status.token });
    if (before !== undefined) await revokeDevice(api, before).catch(() => {});
    return status.token;
  } catch (error) {
    await revokeDevice(api, secret).catch(() => {});
    throw error;
  }
}

/** Returns a name such as `Firefox on Android`. A user agent also names similar browsers, so the order matters. */
function deviceName(): string {
  const first = (words: Readonly<Record<string, string>>) =>
    Object.entries(words).find(([word]) => navigator.userAgent.includes(word))?.[1];
  const browser = first({ Firefox: "Firefox", Edg: "Edge", Chrome: "Chrome", CriOS: "Chrome", Safari: "Safari" });
  const system = first({
    Android: "Android",
    iPhone: "iPhone",
    iPad: "iPad",
    Windows: "Windows",
    Mac: "macOS",
    Linux: "Linux",
  });
  return `${browser ?? "A browser"}${system === undefined ? "" : ` on ${system}`}`;
}
