/** Creates the default service account and the ConfigMap with the fleet's certificate in every namespace. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { type AccessStep, defaultAccountName, planNamespaceDefaults } from "./plan.ts";

export function serviceAccountController(context: ControllerContext, caPem: string): Controller {
  const { client, informers } = context;
  const namespaces = informers.for(namespaceResource);
  const accounts = informers.for(serviceAccountResource);
  const configMaps = informers.for(configMapResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const found = {
      namespace: namespaces.cache.get(name),
      account: accounts.cache.get(`${name}/${defaultAccountName}`),
      rootCa: configMaps.cache.get(`${name}/${rootCaName}`),
    };
    for (const step of planNamespaceDefaults(found, caPem)) await executeStep(step, signal);
    return done;
  }

  async function executeStep(step: AccessStep, signal: AbortSignal): Promise<void> {
    switch (step.type) {
      case "createAccount":
        await client.create(serviceAccountResource, step.account, signal);
        return;
      case "createRootCa":
        await client.create(configMapResource, step.rootCa, signal);
        return;
      case "replaceRootCa":
        await client.update(configMapResource, step.rootCa, signal);
        return;
    }
  }

  return defineController(context, {
    name: "service-account",
    concurrency: 4,
    for: namespaceResource,
    watches: [
      watch(accounts, ({ object }) => namespaceIfNamed(object, defaultAccountName)),
      watch(configMaps, ({ object }) => namespaceIfNamed(object, rootCaName)),
    ],
    reconcile,
  });
}

function namespaceIfNamed({ metadata }: ApiObject, name: string): readonly string[] {
  return metadata.name === name ? [metadata.namespace ?? ""] : [];
}
