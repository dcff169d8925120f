/**
 * The power fails while sensors publish to a bridge and the uplink comes and goes, on a disk that loses what was not
 * flushed. A Mosquitto bridge with its default persistence runs beside it, on the same disk and uplink.
 * The destination refuses one sensor's topic at most boots, so that its readings are parked and tried again.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { expect, it, onTestFinished } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { BridgeProcess, bundleBridge } from "#test/support/capabilities/bridges/bridge-process.ts";
import { startMosquittoBridge } from "#test/support/capabilities/bridges/mosquitto-bridge.ts";
import { SensorClient } from "#test/support/capabilities/bridges/sensor-client.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { PowerCutDisk } from "#test/support/power-cut-disk.ts";
import { repetitions } from "#test/support/repetitions.ts";

const cuts = repetitions({ usual: 4, long: 100, variable: "BRAMBLE_BRIDGE_POWER_CUTS" });
const random = seededRandom(1);
const sensorsPerBridge = 3;
const refusedSensor = 2;
/** With the prefix `bramble/`, the last sensor is refused. */
const acl =
  "topic read #\ntopic write mosquitto/#\ntopic write bramble/sensors/0\ntopic write bramble/sensors/1\ntopic write allowed/#\n";

/** One sensor's numbered readings: those that its bridge has acknowledged, and those that have reached the destination. */
class Sensor {
  readonly topic: string;
  readonly acknowledged: number[] = [];
  /** In the order of their first arrival. */
  readonly arrived = new Set<number>();
  #next = 0;

  constructor(index: number) {
    this.topic = `sensors/${index}`;
  }

  get lost(): number[] {
    return this.acknowledged.filter((reading) => !this.arrived.has(reading));
  }

  /** Publishes until the connection ends. Some readings fill several sectors, so that a cut can tear their write. */
  async publishUntilCut(client: SensorClient): Promise<void> {
    while (await this.publishReading(client)) await pause(random.below(10));
  }

  async publishReading(client: SensorClient): Promise<boolean> {
    const reading = this.#next++;
    const isAcknowledged = await client.publish(this.topic, String(reading).padEnd(reading % 10 === 0 ? 3_000 : 50));
    if (isAcknowledged) this.acknowledged.push(reading);
    return isAcknowledged;
  }
}

const makeSensors = () => Array.from({ length: sensorsPerBridge }, (_, index) => new Sensor(index));
const sensors = { bramble: makeSensors(), mosquitto: makeSensors() };
/** For each value of `bramble-number`, the readings that have carried it. */
const numbered = new Map<string, Set<string>>();

/** Starts the destination with a subscriber, and returns the uplink to it. */
async function startDestination(): Promise<Door> {
  const broker = await Mosquitto.startWith(
    "allow_anonymous true\nset_tcp_nodelay true\nmax_queued_messages 0\nacl_file $DIR/acl",
    { acl },
  );
  const reader = await connectAsync({ ...broker.endpoint, protocolVersion: 5 });
  const uplink = await Door.open(broker.endpoint.port);
  onTestFinished(async () => {
    uplink.close();
    await reader.endAsync(true);
    await broker.close();
  });
  reader.on("message", (topic, payload, { properties }) => {
    const [prefix, , index] = topic.split("/");
    const system = prefix === "mosquitto" ? prefix : "bramble";
    const reading = Number(String(payload));
    sensors[system][Number(index)]?.arrived.add(reading);
    const number = String(properties?.userProperties?.["bramble-number"]);
    if (system === "bramble")
      numbered.set(number, (numbered.get(number) ?? new Set<string>()).add(`${index} ${reading}`));
  });
  await reader.subscribeAsync("#", { qos: 0 });
  return uplink;
}

async function bootBoard(bundle: string, disk: PowerCutDisk, uplink: Door, isRefusing: boolean) {
  const send = [
    ...(isRefusing ? [] : [{ topic: `sensors/${refusedSensor}`, prefix: "allowed/" }]),
    { topic: "#", prefix: "bramble/" },
  ];
  const opening = {
    directory: join(disk.directory, "bridge"),
    destinationPort: uplink.port,
    keptBytes: 8 * 2 ** 20,
    send,
  };
  const bramble = await BridgeProcess.start(bundle, opening);
  const mosquitto = await startMosquittoBridge(disk.directory, uplink.port);
  const kill = () => Promise.all([bramble.kill(), mosquitto.close()]);
  onTestFinished(async () => void (await kill()));
  const connect = (port: number) => async (sensor: Sensor) => ({
    sensor,
    client: await SensorClient.connect(port, sensor.topic),
  });
  const clients = await Promise.all([
    ...sensors.bramble.map(connect(bramble.port)),
    ...sensors.mosquitto.map(connect(mosquitto.endpoint.port)),
  ]);
  return { bramble, clients, kill };
}

const countAll = (ones: readonly Sensor[], list: "acknowledged" | "lost") =>
  ones.flatMap((sensor) => sensor[list]).length;

it("every acknowledged message reaches the destination, in order unless it was parked", {
  timeout: 120_000 + cuts * 10_000,
}, async () => {
  const scratch = mkdtempSync(join(tmpdir(), "bramble-bridge-cuts-"));
  const disk = await PowerCutDisk.make(join(scratch, "disk"), "64M");
  onTestFinished(async () => {
    await disk[Symbol.asyncDispose]();
    rmSync(scratch, { recursive: true });
  });
  const bundle = await bundleBridge(scratch);
  const uplink = await startDestination();
  const setUplink = (isUp: boolean) => (isUp ? uplink.reopen() : uplink.shut());

  let cutsWithParked = 0;
  for (let cut = 0; cut < cuts; cut += 1) {
    // In turn, the uplink fails, stays away, returns, and stays.
    setUplink(cut % 4 === 0 || cut % 4 === 3);
    const { bramble, clients, kill } = await bootBoard(bundle, disk, uplink, cut % 12 !== 7);
    if ((await bramble.ask({ type: "report" })).figures.parked !== undefined) cutsWithParked += 1;
    const publishing = clients.map(({ sensor, client }) => sensor.publishUntilCut(client));
    if (cut === 0)
      await eventually(
        "a reading is parked",
        async () => (await bramble.ask({ type: "report" })).figures.parked !== undefined,
      );
    await pause(random.below(200));
    setUplink(cut % 4 >= 2);
    await disk.cutPower(random.below(600));
    await kill();
    await Promise.all(publishing);
    await disk.restart();
  }

  setUplink(true);
  const { bramble, clients } = await bootBoard(bundle, disk, uplink, false);
  for (const { sensor, client } of clients) expect(await sensor.publishReading(client)).toBe(true);
  const hasLastArrived = ({ acknowledged, arrived }: Sensor) => arrived.has(acknowledged.at(-1) ?? Number.NaN);
  await eventually("the last readings arrive", () => clients.every(({ sensor }) => hasLastArrived(sensor)), 60_000);
  const isSent = async () => (await bramble.ask({ type: "report" })).figures.backlogMessages === 0;
  await eventually("the parked readings are sent", isSent, 60_000);
  await expect.poll(() => countAll(sensors.bramble, "lost")).toBe(0);
  console.log(`${cutsWithParked} boots found parked messages`);
  for (const [system, ones] of Object.entries(sensors))
    console.log(`${system}: ${countAll(ones, "lost")} of ${countAll(ones, "acknowledged")} lost in ${cuts} power cuts`);

  for (const { arrived } of sensors.bramble.slice(0, refusedSensor))
    expect([...arrived]).toEqual([...arrived].sort((one, other) => one - other));
  expect(cutsWithParked).toBeGreaterThan(cuts / 2);
  expect([...numbered].filter(([, readings]) => readings.size > 1)).toEqual([]);
  expect((await bramble.ask({ type: "report" })).figures.dropped).toEqual(noDrops);
  expect(countAll(sensors.bramble, "acknowledged")).toBeGreaterThan(cuts);
  expect(countAll(sensors.mosquitto, "lost")).toBeGreaterThan(0);
});
