import { beforeEach, describe, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const pods = "/api/v1/namespaces/default/pods";
const sets = "/apis/apps/v1/namespaces/default/daemonsets";
let test: TestApi;
beforeEach(async () => {
  test = await TestApi.open();
});

describe("fields without effect", () => {
  const matchLabels = { app: "a" };
  const template = (spec: object) => ({
    metadata: { labels: matchLabels },
    spec: { containers: [{ name: "a", image: "i:1" }], ...spec },
  });
  const set = (spec: object) => ({
    metadata: { name: "a" },
    spec: { selector: { matchLabels }, template: template(spec) },
  });

  it("are named to whoever uses them, and to whoever changes something else no more", async () => {
    const path =
      "spec.template.spec.volumes[0].iscsi has no effect yet: boards have no driver for such volumes, so pods with one do not start";
    const volumes = [{ name: "v", iscsi: { targetPortal: "s", iqn: "iqn.a", lun: 0 } }];
    expect(await test.send("POST", sets, set({ volumes }))).toMatchObject({ status: 201, warnings: [path] });
    const renamed = { ...set({ volumes, hostname: "b" }) };
    expect((await test.send("PUT", `${sets}/a`, renamed)).warnings).toBeUndefined();
    const more = await test.send("PUT", `${sets}/a`, set({ volumes, hostUsers: false }));
    expect(more.warnings).toEqual([expect.stringContaining("spec.template.spec.hostUsers has no effect yet: ")]);
  });

  it("are not in a plain pod, whatever the server adds to it", async () => {
    const reply = await test.send("POST", pods, { metadata: { name: "a" }, spec: template({}).spec });
    expect(reply.status).toBe(201);
    expect(reply.warnings).toBeUndefined();
  });
});
