/** An application with variables of every origin, and a CronJob with two containers. */
import type { Page } from "playwright-core";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

const core = "/api/v1/namespaces/default";
const image = "registry.home/greenhouse/thermometer:2.4.1";

export async function fillThermometer(fixture: FixtureFleet): Promise<void> {
  const variantOf = (base: string, name: string, selector: string) => ({
    name,
    labels: { "bramble.io/variant-of": base },
    annotations: { "bramble.io/nodes": selector },
  });
  await fixture.create(`${core}/configmaps`, { metadata: { name: "climate" }, data: { ROOM: "unknown", UNIT: "°C" } });
  await fixture.create(`${core}/configmaps`, {
    metadata: variantOf("climate", "climate-pi-2", "kubernetes.io/hostname=pi-2"),
    data: { ROOM: "greenhouse" },
  });
  await fixture.create(`${core}/secrets`, { metadata: { name: "uplink" }, stringData: { token: "hunter2" } });
  const main = {
    name: "thermometer",
    image,
    envFrom: [{ configMapRef: { name: "climate" } }],
    env: [
      { name: "INTERVAL", value: "60" },
      { name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
      { name: "TOKEN", valueFrom: { secretKeyRef: { name: "uplink", key: "token" } } },
    ],
  };
  const labels = { app: "thermometer" };
  const { metadata } = await fixture.create("/apis/apps/v1/namespaces/default/daemonsets", {
    metadata: { name: "thermometer", annotations: { "bramble.io/restart-on-change": "true" } },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [main] } } },
  });
  const owner = { resource: "daemonsets", name: "thermometer" };
  const addresses = ["http://thermometer.home", "tcp://192.168.1.11:31883"];
  const counts = { desired: 2, updated: 2, ready: 2, available: 2 };
  fixture.say(
    { about: "workload", namespace: "default", resource: "daemonsets", name: "thermometer" },
    sampleWorkload({ uid: metadata.uid, images: [image], addresses, ...counts }),
  );
  for (const node of ["pi-1", "pi-2"]) {
    const name = `thermometer-${node}`;
    fixture.say({ about: "pod", namespace: "default", name }, samplePod({ uid: name, node, owner }));
  }
}

export async function fillReport(fixture: FixtureFleet): Promise<void> {
  const containers = [
    { name: "collect", image: "report:3", env: [{ name: "DAYS", value: "7" }] },
    { name: "mail", image: "msmtp:1.8", env: [{ name: "TO", value: "farm@example.org" }] },
  ];
  const template = { spec: { restartPolicy: "Never", containers } };
  const { metadata } = await fixture.create("/apis/batch/v1/namespaces/default/cronjobs", {
    metadata: { name: "weekly-report" },
    spec: { schedule: "0 6 * * 1", jobTemplate: { spec: { template } } },
  });
  const images = containers.map((container) => container.image);
  fixture.say(
    { about: "workload", namespace: "default", resource: "cronjobs", name: "weekly-report" },
    sampleWorkload({ uid: metadata.uid, images, schedule: { cron: "0 6 * * 1" }, suspended: false }),
  );
}

export async function openVariableForm(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Change DAYS" }).click();
  await page.getByLabel("For", { exact: true }).selectOption({ label: "pi-2" });
  await page.getByLabel("Value", { exact: true }).fill("14");
  await page.getByText("will be created").first().waitFor();
}
