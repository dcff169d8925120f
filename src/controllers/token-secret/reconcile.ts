/**
 * Adds a token to each Secret of the type `kubernetes.io/service-account-token`, and removes Secrets whose account is
 * gone.
 */
import { tokenRequestSchema } from "#api/kinds/authentication/token-request.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { type ServiceAccount, serviceAccountResource } from "#api/kinds/service-account.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { objectPath } from "#api/resource-path.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { successBody } from "#client/reply.ts";
import { accountNameOf, planTokenSecret } from "./plan.ts";

/** The longest lifetime that the API accepts. The token becomes invalid when its Secret is deleted. */
const expirationSeconds = 2 ** 32;

/** Creates the controller for ServiceAccount token Secrets. `caPem` is the CA certificate to put into them. */
export function tokenSecretController(context: ControllerContext, caPem: string): Controller {
  const { client, informers } = context;
  const secrets = informers.for(secretResource);
  const accounts = informers.for(serviceAccountResource);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const secret = secrets.cache.get(key);
    if (secret === undefined) return done;
    const { namespace, uid } = secret.metadata;
    const plan = planTokenSecret(secret, accounts.cache.get(`${namespace}/${accountNameOf(secret)}`), caPem);
    switch (plan.step) {
      case "none":
        return done;
      case "remove":
        // Ask the API, because the cache may not show a ServiceAccount that was created together with its Secret.
        if (await serviceAccountExists(secret, signal)) return { kind: "retry", why: "the cache lacks its account" };
        await client.delete(secretResource, secret.metadata, { preconditions: { uid } }, signal);
        return done;
      case "fill": {
        const filled = plan.needsToken ? await withToken(plan.secret, signal) : plan.secret;
        await client.update(secretResource, filled, signal);
        return done;
      }
    }
  }

  async function serviceAccountExists(secret: Secret, signal: AbortSignal): Promise<boolean> {
    const { namespace } = secret.metadata;
    const found = await client.find(serviceAccountResource, { namespace, name: accountNameOf(secret) ?? "" }, signal);
    return found !== undefined && planTokenSecret(secret, found, caPem).step !== "remove";
  }

  async function withToken(secret: Secret, signal: AbortSignal): Promise<Secret> {
    const { namespace, name, uid } = secret.metadata;
    const account = { namespace, name: accountNameOf(secret) ?? "" };
    const path = objectPath(serviceAccountResource, account, "token");
    const boundObjectRef = { apiVersion: "v1", kind: "Secret", name, uid };
    const body = { spec: { expirationSeconds, boundObjectRef } };
    const reply = await client.transport.request({ method: "POST", path, body }, signal);
    const token = tokenRequestSchema.parse(successBody(reply)).status?.token ?? "";
    return { ...secret, data: { ...secret.data, token: base64OfText(token) } };
  }

  const tokenSecretsOf = ({ metadata }: ServiceAccount) =>
    Array.from(secrets.cache.values()).filter(
      (secret) => secret.metadata.namespace === metadata.namespace && accountNameOf(secret) === metadata.name,
    );
  return defineController(context, {
    name: "token-secret",
    for: secretResource,
    watches: [watch(accounts, ({ object }) => tokenSecretsOf(object).map(objectKey))],
    reconcile,
  });
}
