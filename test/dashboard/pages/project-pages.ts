/** The Compose project `handbook`, with three services, a port and a claim, as `bramble apply` makes it. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

export const handbookHash = "#/applications/default/compose/handbook";
export const handbookServices = ["articles", "search", "store"] as const;

export async function applyHandbook(fixture: FixtureFleet, image = "articles:1"): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "bramble-handbook-"));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => rm(folder, { recursive: true }));
  const file = join(folder, "compose.yaml");
  const services = {
    articles: { image, ports: ["8090:8080"] },
    search: { image: "search:2" },
    store: { image: "postgres:17", volumes: ["texts:/var/lib/postgresql/data"] },
  };
  await writeFile(file, JSON.stringify({ name: "handbook", services, volumes: { texts: {} } }));
  const connect = async () => connectionTo(fixture.https.fleet.api.asTransport(administrator));
  const { code, err } = await brambleCommand(["apply", "-n", "default", "-f", file], { actions: { connect } });
  if (code !== 0) throw new Error(err);
}

export async function fillHandbook(fixture: FixtureFleet): Promise<void> {
  await applyHandbook(fixture);
  const namespace = "default";
  const created = "2026-01-01T00:00:00Z";
  for (const name of handbookServices) {
    const pod = `${name}-7d9f8c6b5-x2k4q`;
    const { uid } = await fixture.addPod(pod, name, [`${name} is starting`, `${name} is ready`], name);
    const containers = [{ name, image: `${name}:1` }];
    const owner = { resource: "deployments", name };
    fixture.say({ about: "pod", namespace, name: pod }, samplePod({ uid, owner, containers }));
    await sayHandbookService(fixture, name);
  }
  const { items } = (await fixture.https.fleet.get("/api/v1/namespaces/default/persistentvolumeclaims")).body;
  for (const { metadata } of items)
    fixture.say({ about: "claim", namespace, name: metadata.name }, { phase: "Bound", node: "pi-1", created });
}

export async function sayHandbookService(
  fixture: FixtureFleet,
  name: string,
  rest: Parameters<typeof sampleWorkload>[0] = {},
): Promise<void> {
  const { metadata, spec } = (await fixture.https.fleet.get(`/apis/apps/v1/namespaces/default/deployments/${name}`))
    .body;
  fixture.say(
    { about: "workload", namespace: "default", resource: "deployments", name },
    sampleWorkload({
      uid: metadata.uid,
      application: { type: "compose", name: "handbook" },
      images: [spec.template.spec.containers[0].image],
      desired: 1,
      updated: 1,
      ready: 1,
      available: 1,
      suspended: false,
      ...(name === "articles" && { addresses: ["http://handbook.local", "http://10.0.0.1:8090"] }),
      ...rest,
    }),
  );
}

export async function askToDelete(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await page.getByRole("dialog").waitFor();
}
