import { expect, it, vi } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

it.each(["web-0", "pod/web-0"])("exec %s runs the command in that pod", async (word) => {
  const exec = vi.fn(async () => 0);
  expect(await brambleCommand(`exec ${word} -- true`, { actions: { exec } })).toMatchObject({ code: 0 });
  expect(exec).toHaveBeenCalledWith(expect.anything(), expect.objectContaining({ pod: "web-0" }));
});

it("exec chooses a running pod of a workload or a Service", async () => {
  const fleet = await TestApi.open();
  const core = "/api/v1/namespaces/default";
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
  const metadata = { name: "web" };
  await fleet.send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
  await fleet.send("POST", `${core}/services`, { metadata, spec: { selector: labels, ports: [{ port: 80 }] } });
  const spec = { selector: { matchLabels: labels }, template };
  await fleet.send("POST", "/apis/apps/v1/namespaces/default/deployments", { metadata, spec });
  await fleet.send("POST", `${core}/pods`, { ...template, metadata: { name: "web-0", labels } });
  const exec = vi.fn(async () => 0);
  const actions = { exec, connect: async () => connectionTo(fleet.api.asTransport(administrator)) };
  expect((await brambleCommand("exec deployment/web -- true", { actions })).err).toContain("has no running pod");
  const { body } = await fleet.send("POST", `${core}/pods`, { ...template, metadata: { name: "web-1", labels } });
  await fleet.send("PUT", `${core}/pods/web-1/status`, { ...body, status: { phase: "Running" } });
  for (const word of ["deployment/web", "svc/web"]) {
    expect(await brambleCommand(`exec ${word} -- true`, { actions })).toMatchObject({ code: 0 });
    expect(exec).toHaveBeenLastCalledWith(expect.anything(), expect.objectContaining({ pod: "web-1" }));
  }
});
