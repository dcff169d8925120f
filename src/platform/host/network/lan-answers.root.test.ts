/** Two boards on a cable: the kernel of one answers for a Service's address, and the other asks for it. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { AnsweredAddresses } from "#network/lan-addresses/answered-addresses.ts";
import { lanAddressLink } from "#network/lan-addresses/ports.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { type BareBoard, cable, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { systemClock } from "../system-clock.ts";
import { createLanAnswers } from "./lan-answers.ts";
import { createLinkCommands } from "./link-commands.ts";
import { removeNetwork } from "./start-network.ts";

const first = "10.99.0.1";
const second = "10.99.0.2";
const service = "10.99.0.240";
let one: BareBoard;
let other: BareBoard;

beforeAll(async () => {
  [one, other] = await Promise.all([startBareBoard(), startBareBoard()]);
  await cable(one, `${first}/24`, other, `${second}/24`);
});
afterAll(async () => {
  await one.stop();
  await other.stop();
});

it("answers for an address until it is released, or the network removed", async () => {
  const [answers, asking] = await Promise.all([createLanAnswers(one.run), createLanAnswers(other.run)]);
  const ask = () => asking.whoAnswers(service, "eth0", [first]);
  expect(await answers.held()).toEqual([]);
  expect(await ask()).toBeUndefined();

  expect(await answers.hold([service])).toEqual([service]);
  expect(await answers.hold([service])).toEqual([]);
  expect(await answers.held()).toEqual([service]);
  const [{ address: hardwareAddress }] = JSON.parse(await one.run(["ip", "-json", "link", "show", "dev", "eth0"]));
  expect(await ask()).toEqual({ hardwareAddress, isBoard: false });
  await other.run(["ip", "neighbour", "replace", first, "lladdr", hardwareAddress, "dev", "eth0"]);
  expect(await ask()).toEqual({ hardwareAddress, isBoard: true });
  // It does not hear itself.
  expect(await answers.whoAnswers(service, "eth0", [second])).toBeUndefined();

  await answers.release([service, "10.99.0.241"]);
  expect(await ask()).toBeUndefined();
  await answers.hold([service]);
  await removeNetwork({
    run: one.run,
    dataDir: one.directory,
    listenPort: 51820,
    clock: systemClock,
    log: silentLogger,
  });
  expect(await createLinkCommands(one.run).addressesOf(lanAddressLink)).toBeUndefined();
});

it("tells the neighbours at once where the address is", async () => {
  const answers = await createLanAnswers(one.run);
  await other.run([
    "ip",
    "neighbour",
    "replace",
    service,
    "lladdr",
    "02:00:00:00:00:01",
    "nud",
    "stale",
    "dev",
    "eth0",
  ]);
  await answers.hold([service]);
  await answers.announce(service, "eth0");
  expect(await other.run(["ip", "neighbour", "show", service, "dev", "eth0"])).not.toContain("02:00:00:00:00:01");
});

describe("a radio", () => {
  const isPromiscuous = async () => (await one.run(["ip", "link", "show", "dev", "eth0"])).includes("PROMISC");
  const soon = () => expect.poll(isPromiscuous, { timeout: 15_000 });
  /** Starts what each process of bramble starts. The cable counts as a radio. */
  async function startProcess(addresses: readonly string[]) {
    const lan = await createLanAnswers(one.run, () => true);
    const answered = await AnsweredAddresses.open({ lan, ...partContext(systemClock) });
    onTestFinished(() => answered.stop());
    answered.setAddresses(addresses.map((address) => ({ address, link: "eth0" })));
    return answered;
  }

  it("is promiscuous while the board holds an address, and a later process restores it", async () => {
    const first = await startProcess([service]);
    await soon().toBe(true);
    first.setAddresses([]);
    await soon().toBe(false);
    first.setAddresses([{ address: service, link: "eth0" }]);
    await soon().toBe(true);
    await first.stop();
    await (await startProcess([service])).stop();
    expect(await isPromiscuous()).toBe(true);
    await startProcess([]);
    await soon().toBe(false);
  });

  it("is restored when the board leaves its fleet", async () => {
    await (await startProcess([service])).stop();
    expect(await isPromiscuous()).toBe(true);
    const { run, directory } = one;
    await removeNetwork({ run, dataDir: directory, listenPort: 51820, clock: systemClock, log: silentLogger });
    expect(await isPromiscuous()).toBe(false);
  });

  it("stays promiscuous if its owner has made it so", async () => {
    await one.run(["ip", "link", "set", "dev", "eth0", "promisc", "on"]);
    await (await startProcess([service])).stop();
    await (await startProcess([])).stop();
    expect(await isPromiscuous()).toBe(true);
  });
});
