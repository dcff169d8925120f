/**
 * A problem reaches the user's webhook and broker, and so does its end. A wrong port is such a problem. Prometheus
 * gets each pod's usage, and unpublishing leaves nothing on the broker.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { brokerPassword, openHomeServers } from "../home-servers.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleService, sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

export async function monitoringStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "monitoring");
  await user.create(sampleService("pump"));
  await using stack = new AsyncDisposableStack();
  const home = await openHomeServers(lab);
  stack.defer(() => home.close());
  expect(await user.bramble(`alerts add webhook ${home.webUrl}/alerts`)).toContain("webhook has taken a test message");
  writeFileSync(join(user.folder, "password"), brokerPassword);
  await user.bramble(`telemetry publish ${home.brokerUrl} --user fleet --password-file password`);

  const problem = `service.${user.namespace}.pump`;
  const title = `The Service ${user.namespace}/pump has no pods`;
  const topic = `bramble/${lab.record.name}/telemetry/v1/attention/${problem}`;
  const listAlerts = () => home.alerts.filter((alert) => alert.problem === problem);
  await eventually(() => expect(listAlerts()).toMatchObject([{ status: "firing", title }]));
  await eventually(() => expect(home.topics.get(topic)).toContain(title));

  await user.create(sampleWorkload("Deployment", "pump", { board: "b3" }));
  await eventually(() => expect(listAlerts()).toMatchObject([{ status: "firing" }, { status: "resolved" }]));
  await eventually(() => expect(home.topics.get(topic)).toBeUndefined());

  // The first board runs Docker, and the third Podman.
  await user.create(sampleWorkload("Deployment", "valve", { board: "b1" }), sampleService("valve"));
  await user.kubectl("label deployment valve bramble.io/compose-project=garden");
  const pods = await user.readyPods(2);
  const setPort = (app: string, targetPort: number) =>
    user.kubectl(`patch service ${app} -p`, JSON.stringify({ spec: { ports: [{ port: 80, targetPort }] } }));
  const verdictOf = (app: string) => {
    const workload = `bramble/${lab.record.name}/telemetry/v1/namespaces/${user.namespace}/workloads/deployments/${app}`;
    return JSON.parse(home.topics.get(workload) ?? "{}").verdict;
  };
  const apps = ["pump", "valve"];
  const reason = "nothing listens at port 3000; the program listens at 8080";
  for (const app of apps) await setPort(app, 3000);
  await eventually(() => expect(apps.map(verdictOf)).toEqual(Array(2).fill({ state: "Down", reason })));
  expect(await user.bramble("status")).toContain(`Down: ${reason}`);
  const listAdvice = () => home.alerts.filter(({ title }) => title.includes(reason)).map(({ advice }) => advice);
  await eventually(() =>
    expect(listAdvice().sort()).toEqual([
      expect.stringContaining("Change the port in the container to 8080: with Edit"),
      expect.stringContaining("Change the targetPort of the Service pump to 8080"),
    ]),
  );
  for (const app of apps) await setPort(app, 8080);
  await eventually(() => expect(apps.map(verdictOf)).toEqual(Array(2).fill({ state: "Running" })));
  expect(await user.readyPods(2), "no pod was written to").toEqual(pods);

  for (const { metadata, spec } of pods) {
    const text = await user.kubectl(`get --raw /api/v1/nodes/${spec.nodeName}/proxy/metrics/cadvisor`);
    const labels = `container="[^"]+",image="[^"]+",.*namespace="${user.namespace}",pod="${metadata.name}".*`;
    for (const name of ["container_cpu_usage_seconds_total", "container_memory_working_set_bytes"])
      expect(Number(new RegExp(`^${name}\\{${labels}\\} (\\S+) \\d{13}$`, "m").exec(text)?.[1])).toBeGreaterThan(0);
  }

  await home.client.publishAsync("homeassistant/device/lamp/config", "{}", { qos: 1, retain: true });
  expect(await user.bramble("telemetry unpublish")).toContain("has cleared its retained topics");
  expect(await home.listRetained()).toEqual(["homeassistant/device/lamp/config"]);

  await user.kubectl("delete alertreceivers --all");
  await user.leave();
}
