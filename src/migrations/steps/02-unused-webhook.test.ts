import { expect, it } from "vitest";
import { unusedWebhook } from "./02-unused-webhook.ts";

function definition(conversion: object) {
  const type = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
  return { ...type, metadata: { name: "dogs.example.com" }, spec: { group: "example.com", conversion } };
}

it.each([{ clientConfig: { url: "https://dogs.example.com/" } }, "https://dogs.example.com/"])(
  "removes the webhook %j only where nothing calls it",
  (webhook) => {
    const migrated = unusedWebhook.migrateObject(definition({ strategy: "None", webhook }));
    expect(migrated).toEqual(definition({ strategy: "None" }));
    for (const current of [migrated, definition({ strategy: "Webhook", webhook })])
      expect(unusedWebhook.migrateObject(current)).toBe(current);
  },
);
