/** The data of the pages about images, their updates, and alerts. */
import type { Page } from "playwright-core";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

const bramble = "/apis/bramble.io/v1";
const minutesAgo = (minutes: number) => `${new Date(Date.now() - minutes * 60_000).toISOString().slice(0, 19)}Z`;
const makeDigest = (digits: string) => `sha256:${digits.repeat(64 / digits.length)}`;

export async function fillImages(fixture: FixtureFleet): Promise<void> {
  const load = async (image: string, digest: string, holders: readonly string[], missing?: string) => {
    const name = loadedImageName(image);
    const layers = [{ diffID: digest, digest, size: 47e6 }];
    const platforms = ["arm64", "amd64"].map((architecture) => ({ architecture, layers }));
    const spec = { image, digest, size: 500, platforms, receivedBy: "pi-1" };
    const created = await fixture.create(`${bramble}/loadedimages`, { metadata: { name }, spec });
    const conditions = [{ type: "Copied", status: missing ? "False" : "True", reason: "Copies", message: missing }];
    const status = { builds: [{ digest, size: 500, holders }], conditions };
    await fixture.setStatus(`${bramble}/loadedimages/${name}`, created, status);
  };
  await load("docker.io/library/greenhouse:2.1", makeDigest("5f0c2a91"), ["pi-1", "pi-2", "pi-3", "pi-4", "pi-5"]);
  await load("registry.example/farm/weather-station:1", makeDigest("d7e4"), ["pi-6"], "pi-6 is offline");
  const place = { about: "workload", namespace: "farm", resource: "daemonsets", name: "greenhouse" } as const;
  // The workload asks for a newer image, which its board does not run yet.
  fixture.say(place, sampleWorkload({ images: ["greenhouse:2.2"] }));
  fixture.say(
    { about: "pod", namespace: "farm", name: "greenhouse-x4k2p" },
    samplePod({
      containers: [{ name: "main", image: "greenhouse:2.1" }],
      owner: { resource: "daemonsets", name: "greenhouse" },
    }),
  );
}

const nodeImages = [{ names: ["nginx:1.26.1", `nginx@${makeDigest("9b1c")}`], sizeBytes: 19e7 }];
export const imagesAnswers = {
  "/api/v1/nodes": { items: ["pi-1", "pi-2"].map((name) => ({ metadata: { name }, status: { images: nodeImages } })) },
};

/** The Deployment `wiki`, for which the leader has found newer images. */
export async function fillUpdates(fixture: FixtureFleet): Promise<void> {
  const image = "nginx:1.26.1";
  const labels = { app: "wiki" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image }] } };
  const { apiVersion, kind, metadata } = await fixture.create("/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name: "wiki", annotations: { "bramble.io/updates": "notify" } },
    spec: { selector: { matchLabels: labels }, template },
  });
  const newer = [
    { tag: "2.0.0", level: "major", state: "Available", message: "a major version is never taken automatically" },
    { tag: "1.27.3", level: "minor", state: "Available" },
    { tag: "1.26.2", level: "patch", state: "Undone", message: "it was undone, and is not tried again" },
  ] as const;
  const found = newer.map((each, index) => ({ ...each, digest: makeDigest(`a${index}`), build: `b${index}` }));
  const states = `${bramble}/namespaces/default/imageupdates`;
  const ownerReferences = [{ apiVersion, kind, name: "wiki", uid: metadata.uid }];
  const state = await fixture.create(states, { metadata: { name: "deployment.wiki", ownerReferences } });
  const status = { mode: "notify", inputs: "a", containers: [{ name: "main", image, newer: found }] };
  await fixture.setStatus(`${states}/deployment.wiki`, state, status);
  const say = (name: string, workload: Parameters<typeof sampleWorkload>[0]) =>
    fixture.say({ about: "workload", namespace: "default", resource: "deployments", name }, sampleWorkload(workload));
  const updates = [{ container: "main", installed: "1.26.1", latest: "2.0.0", newer: found }];
  say("wiki", { uid: metadata.uid, images: [image], updates });
  const problem = "ghcr.io refuses the password";
  say("camera", { updates: [{ container: "camera", installed: "3", latest: "3", newer: [], problem }] });
}

export async function fillReceivers(fixture: FixtureFleet): Promise<void> {
  const add = async (name: string, spec: object, status: object) => {
    const created = await fixture.create(`${bramble}/alertreceivers`, { metadata: { name }, spec });
    await fixture.setStatus(`${bramble}/alertreceivers/${name}`, created, status);
  };
  const delivering = { type: "Delivering", status: "True", reason: "Delivered", lastTransitionTime: minutesAgo(95) };
  const failing = { ...delivering, status: "False", message: "it answers 404 (Unknown Webhook): check the address" };
  const alert = { id: "a", problem: "a", severity: "warning", title: "pi-6 is offline", startsAt: minutesAgo(95) };
  const match = { severity: "critical", about: ["boards", "storage"] };
  await add(
    "night",
    { type: "discord", url: "https://chat.example/secret-path", match },
    { conditions: [failing], alerts: [alert], lastDeliveryTime: minutesAgo(3_000) },
  );
  await add(
    "phone",
    { type: "ntfy", secretName: "phone", timeZone: "Europe/Berlin" },
    { conditions: [delivering], test: { id: "a", time: minutesAgo(2) }, lastDeliveryTime: minutesAgo(2) },
  );
}

export async function fillReceiverForm(page: Page): Promise<void> {
  await page.getByLabel("Address").fill("https://ntfy.example/home");
  for (const part of await page.locator("form > details > summary").all()) await part.click();
}
