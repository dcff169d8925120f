import { expect, it } from "vitest";
import { minimalObjects } from "#test/support/api/minimal-objects.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { demoApiPlugin } from "./api-plugin.ts";

const demo = await TestApi.open(1, undefined, undefined, { addPlugins: () => [demoApiPlugin(async () => {})] });

it.each([
  ["BackupSchedule", "backupschedules", "make backups"],
  ["ManifestSource", "namespaces/default/manifestsources", "read from git"],
  ["MqttBridge", "namespaces/default/mqttbridges", "run a bridge"],
  ["Reboot", "reboots", "reboot a board"],
  ["ReleaseTrust", "releasetrusts", "upgrade Bramble"],
])("refuses a %s, and says why", async (kind, path, deed) => {
  const { body } = await demo.send("POST", `/apis/bramble.io/v1/${path}`, minimalObjects[`bramble.io/v1/${kind}`]);
  expect(body.message).toContain(`the demo cannot ${deed}`);
});

it("takes a claim, unless it asks for copies", async () => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const create = (name: string, copies: string) =>
    demo.send("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {
      metadata: { name, annotations: { "bramble.io/copies": copies } },
      spec,
    });
  expect((await create("plain", "0")).status).toBe(201);
  expect((await create("copied", "1")).body.message).toContain("the demo cannot copy data");
});
