import { connectAsync } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { secretResource } from "#api/kinds/secret.ts";
import { openExportBench } from "#test/support/capabilities/monitoring/leader/destinations/export-bench.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { readRetained } from "#test/support/platform/mqtt/read-retained.ts";
import { telemetryExportResource } from "../../contract/telemetry-export.ts";

const root = "bramble/home/telemetry/v1";
const device = "homeassistant/device/bramble_home_shed/config";
const online = [`${root}/availability`, `${root}/nodes/shed/availability`];
const foreign = [
  "bramble/home-2/telemetry/v1/availability",
  "bramble/home/telemetry/v2/fleet",
  "homeassistant/device/bramble_home-2_shed/config",
  "homeassistant/device/lamp/config",
].sort();
const withOwn = [...foreign, ...online, device].sort();
const name = "broker";

/** A broker on which others have retained topics. The user `writer` may not read. */
async function startBroker() {
  const rights = "topic #\nuser writer\ntopic write #\n";
  const mosquitto = await Mosquitto.startWith("allow_anonymous true\nacl_file $DIR/rights", { rights });
  onTestFinished(() => mosquitto.close());
  const url = `mqtt://${mosquitto.endpoint.host}:${mosquitto.endpoint.port}`;
  const retain = async (...topics: string[]) => {
    const client = await connectAsync(url);
    for (const topic of topics) await client.publishAsync(topic, "{}", { qos: 1, retain: true });
    await client.endAsync();
  };
  await retain(...foreign);
  const list = async () => [...(await readRetained(await connectAsync(url))).keys()].sort();
  const has = (topics: readonly string[]) => expect.poll(list, { timeout: 10_000 }).toEqual(topics);
  return { mosquitto, url, retain, list, has };
}

async function openPublishing(...options: string[]) {
  const broker = await startBroker();
  const bench = await openExportBench(online, device);
  await bench.telemetry("publish", broker.url, ...options);
  await broker.has(withOwn);
  const whenGone = () =>
    eventually("the export is gone", async () => !(await bench.client.find(telemetryExportResource, { name })));
  return { ...bench, broker, whenGone };
}

it("unpublishing clears the fleet's topics, also those that it no longer knows, and no others", async () => {
  const { broker, telemetry } = await openPublishing();
  await broker.retain(`${root}/nodes/removed/status`);
  expect(await telemetry("unpublish")).toBe(
    "the fleet no longer publishes on broker, and has cleared its retained topics there\n",
  );
  expect(await broker.list()).toEqual(foreign);
});

it("a deletion clears them after the Secret has gone, and for a user who may not read", async () => {
  const { broker, client, whenGone } = await openPublishing("--user", "writer");
  await client.delete(secretResource, { namespace: "kube-system", name: "telemetryexport-broker" });
  await client.delete(telemetryExportResource, { name });
  await whenGone();
  expect(await broker.list()).toEqual(foreign);
});

it("the next leader finishes a deletion", async () => {
  const { broker, client, resign, elect, whenGone } = await openPublishing();
  resign();
  await client.delete(telemetryExportResource, { name });
  await elect();
  await whenGone();
  expect(await broker.list()).toEqual(foreign);
});

it("another address clears the old broker", async () => {
  const { broker, telemetry } = await openPublishing();
  const next = await startBroker();
  expect(await telemetry("publish", next.url)).not.toContain("Warning");
  expect(await broker.list()).toEqual(foreign);
  await next.has(withOwn);
});

it("turning discovery off clears only the devices", async () => {
  const { broker, telemetry } = await openPublishing();
  await telemetry("publish", broker.url, "--no-home-assistant");
  await broker.has(withOwn.filter((topic) => topic !== device));
});

it("an unreachable broker is reported, and holds neither the next one nor the deletion", async () => {
  const { broker, telemetry } = await openPublishing();
  const next = await startBroker();
  const warning = (url: string) => `Warning: the fleet's retained topics stay on ${new URL(url).host}: `;
  await broker.mosquitto.kill();
  expect(await telemetry("publish", next.url)).toContain(warning(broker.url));
  await next.has(withOwn);
  await next.mosquitto.kill();
  const said = await telemetry("unpublish");
  expect(said.split("\n")).toEqual([
    expect.stringContaining(warning(next.url)),
    "the fleet no longer publishes on broker",
    "",
  ]);
});

it("an address that has never worked is removed without a warning", async () => {
  const { mosquitto, url } = await startBroker();
  await mosquitto.kill();
  const { telemetry } = await openExportBench(online, device);
  await expect(telemetry("publish", url)).rejects.toThrow("The fleet keeps trying");
  expect(await telemetry("unpublish")).toBe("the fleet no longer publishes on broker\n");
});
