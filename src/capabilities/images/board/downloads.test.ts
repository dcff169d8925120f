import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Downloads } from "./downloads.ts";

const spec = { containers: [{ name: "main", image: "shop:1" }] };
const pod = podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec });

it.each([
  { registry: "holds the manifest", reports: [], events: 1 },
  { registry: "holds the layers", reports: [10], events: 1 },
  { registry: "sends the layers", reports: [10, 20], events: 0 },
  { registry: "has answered", reports: [], events: 0 },
])("a pod gets $events events about a wait if the registry $registry", async ({ registry, reports, events }) => {
  const clock = new VirtualClock();
  const messages: string[] = [];
  const downloads = new Downloads({
    clock,
    events: { record: (_pod, _type, _reason, text) => void messages.push(text) },
  });
  using download = downloads.begin(pod, "main", "shop:1");
  const answer = Promise.withResolvers<void>();
  const waiting = download.awaitRegistry(answer.promise);
  for (const bytes of reports) download.progress({ bytes, totalBytes: 100, source: "docker.io" });
  if (registry === "has answered") {
    answer.resolve();
    await waiting;
  }
  clock.advance(600_000);
  expect(messages.filter((text) => text.startsWith("Waiting for the registry"))).toHaveLength(events);
});
