/** `bramble image update` for an application with several services, with the real leader. */
import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { UpdateFleet } from "#test/support/capabilities/updates/leader/update-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { imageUpdateResource } from "../contract/image-update.ts";

const firstTags = { cache: "1.0.0", db: "2.0.0", web: "3.0.0" };
const slowly = { timeout: 180_000 };

/** `db` and `web` are offered a patch. Only major versions are newer than that of `cache`. */
async function startShop(fleet: UpdateFleet) {
  const { test } = fleet.rollouts.small;
  for (const tag of [...Object.values(firstTags), "2.0.1", "3.0.1"]) await fleet.push(tag);
  for (const [name, tag] of Object.entries(firstTags)) {
    const labels = { app: name, [composeProjectLabel]: "default.shop" };
    const template = { metadata: { labels }, spec: { containers: [{ name, image: fleet.nameImage(tag) }] } };
    await test.send("POST", "/apis/apps/v1/namespaces/default/deployments", {
      metadata: { name, labels, annotations: { "bramble.io/updates": "notify" } },
      spec: { selector: { matchLabels: labels }, template },
    });
  }
  await fleet.waitUntil(async () => {
    const { items } = await fleet.client.list(imageUpdateResource);
    return items.filter(({ status }) => status.containers?.[0]?.newer?.length).length === 3;
  });
  const api = test.api.asTransport(administrator);
  return {
    run: (line: string, request = api.request) =>
      brambleCommand(line, {
        actions: { connect: async () => connectionTo({ request, watch: (...given) => api.watch(...given) }) },
        meanwhile: () => fleet.waitUntil(async () => true),
      }),
    api,
    async readTags() {
      const { items } = await fleet.client.list(deploymentResource);
      return items.map(({ spec }) => /app:([\d.]+)/.exec(spec.template.spec.containers[0]?.image ?? "")?.[1]);
    },
  };
}

it("updates each service that has an update, and tells of the one that it leaves out", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const shop = await startShop(fleet);
  expect((await shop.run("image update app/shop --to 3.0.1")).err).toContain("choose a container with -c");
  expect(await shop.readTags()).toEqual(Object.values(firstTags));
  const { code, out, err } = await shop.run("image update app/shop");
  expect([code, out]).toEqual([0, "deployment.apps/db: db gets 2.0.1\ndeployment.apps/web: web gets 3.0.1\n"]);
  expect(err).toContain("cache is left out: 3.0.1 is a major version");
  expect(await shop.readTags()).toEqual(["1.0.0", "2.0.1", "3.0.1"]);
  expect((await shop.run(`image update app/shop ${/To take it, add (.*)/.exec(err)?.[1]}`)).code).toBe(0);
  expect(await shop.readTags()).toEqual(["3.0.1", "2.0.1", "3.0.1"]);
});

it("names the service at which it has failed, and those that it has not reached", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const shop = await startShop(fleet);
  const { code, err } = await shop.run("image update app/shop", async (request) =>
    request.method === "PATCH" ? { status: 403, body: {} } : shop.api.request(request),
  );
  expect(code).toBe(1);
  expect(err).toContain("The command has stopped at db, and has not tried web.");
  expect(await shop.readTags()).toEqual(Object.values(firstTags));
});
