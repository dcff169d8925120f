import { expect, it } from "vitest";
import type { LinkWay } from "#api/link-way.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { WayKeeper } from "./way-keeper.ts";

const own: LinkWay = { kind: "mqttPort", server: "home:8883" };
const api: LinkWay = { kind: "apiPort", server: "home:443" };
const proxied: LinkWay = { kind: "proxy", server: "home:443", proxy: "proxy:3128" };
const minuteMs = 60_000;

/** A board whose link tries its ways each second. The ways in `shallow` answer a probe, but carry no link. */
class Site {
  open: readonly LinkWay[];
  shallow: readonly LinkWay[] = [];
  hindrance: string | undefined;
  used: LinkWay | undefined;
  connections = 0;
  probed: LinkWay[] = [];
  onProbe = () => {};
  faults: readonly Fault[] = [];
  readonly clock = new VirtualClock();
  readonly #keeper: WayKeeper;
  readonly #loop: PartLoop;
  #ways: readonly LinkWay[] = [own];

  constructor(open: readonly LinkWay[], { first, isMetered = false }: { first?: LinkWay; isMetered?: boolean } = {}) {
    this.open = open;
    this.#keeper = new WayKeeper({
      clock: this.clock,
      isMetered,
      first,
      lostAtMs: this.clock.monotonicMs(),
      listWays: () => [own, api, proxied],
      probe: async (way) => {
        const answers = [...this.open, ...this.shallow].includes(way);
        this.probed.push(way);
        this.onProbe();
        return { answers, hindrance: way === proxied ? this.hindrance : undefined };
      },
      setWays: (ways = [own]) => {
        this.#ways = ways;
        if (this.used !== undefined && !ways.includes(this.used)) this.cut();
      },
    });
    const reconcile = async () => {
      const outcome = await this.#keeper.reconcile();
      this.faults = outcome.faults ?? [];
      return outcome;
    };
    const failure: Fault = { reason: "Failed", message: "", remedy: "", condition: "Degraded" };
    this.#loop = new PartLoop({ name: "link-way", failure, reconcile }, partContext(this.clock));
    this.#loop.wake();
  }

  async pass(durationMs: number, stepMs = 1_000): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      if (this.used !== undefined && !this.open.includes(this.used)) this.cut();
      const way = this.used ? undefined : this.#ways.find((each) => this.open.includes(each));
      if (way !== undefined) this.#record(way);
      await passTime(this.clock, stepMs);
    }
  }

  cut(): void {
    this.#record(undefined);
  }

  #record(way: LinkWay | undefined): void {
    this.used = way;
    if (way !== undefined) this.connections += 1;
    this.#keeper.recordConnection(way);
    this.#loop.wake();
  }
}

it("a board whose MQTT port is open tries nothing else, also after a short loss", async () => {
  const site = new Site([own, api, proxied]);
  await site.pass(minuteMs);
  site.open = [];
  await site.pass(8_000);
  site.open = [own, api, proxied];
  await site.pass(minuteMs);
  expect([site.used, site.probed]).toEqual([own, []]);
});

it("falls back step by step, and returns step by step", async () => {
  const site = new Site([]);
  for (const open of [[api, proxied], [proxied], [api, proxied], [own, api, proxied]]) {
    site.open = open;
    await site.pass(minuteMs + 2_000);
    expect(site.used).toBe(open[0]);
  }
  expect(site.connections).toBe(4);
});

it("takes the last way at once, at its start and after a loss", async () => {
  const site = new Site([proxied], { first: proxied });
  await site.pass(1_000);
  site.cut();
  await site.pass(1_000);
  expect([site.used, site.connections]).toEqual([proxied, 2]);
});

it("does not fall back if the whole network returns during a search", async () => {
  const site = new Site([]);
  site.onProbe = () => {
    site.open = [own, api];
  };
  await site.pass(minuteMs);
  expect([site.used, site.connections]).toEqual([own, 1]);
});

it("returns to its way if a better one answers but carries no link, and then leaves it alone", async () => {
  const site = new Site([proxied], { first: proxied });
  site.shallow = [own];
  await site.pass(25 * minuteMs);
  expect([site.used, site.connections]).toEqual([proxied, 3]);
});

it.each([
  [[own], api],
  [[own, api], proxied],
])("falls back from ways that answer but never carry a link: %j", async (shallow, open) => {
  const site = new Site([open]);
  site.shallow = shallow;
  await site.pass(5 * minuteMs);
  expect(site.used).toBe(open);
});

it("looks for a better way four times a day if it is metered", async () => {
  const site = new Site([api], { first: api, isMetered: true });
  await site.pass(24 * 60 * minuteMs, 10 * minuteMs);
  site.probed = [];
  await site.pass(24 * 60 * minuteMs, 10 * minuteMs);
  expect(site.probed).toEqual([own, own, own, own]);
});

it("reports a proxy's refusal until it has a link", async () => {
  const site = new Site([]);
  site.hindrance = "the proxy proxy:3128 refuses the login";
  await site.pass(minuteMs);
  expect(site.faults).toMatchObject([{ reason: "NoWayToVoter", remedy: site.hindrance }]);
  site.open = [proxied];
  await site.pass(2 * minuteMs);
  expect([site.used, site.faults]).toEqual([proxied, []]);
});

it.each([
  [proxied, [60, 61, 60], ["ProxyCutsConnections"]],
  [proxied, [60, 200, 30], []],
  [api, [60, 60, 60], []],
])("blames the proxy only if connections through it end at one age: %j, %j", async (way, agesSeconds, reasons) => {
  const site = new Site([way], { first: way });
  for (const seconds of agesSeconds) {
    await site.pass(seconds * 1_000);
    site.cut();
  }
  await site.pass(minuteMs);
  expect(site.faults.map(({ reason }) => reason)).toEqual(reasons);
  await site.pass(2 * minuteMs);
  expect(site.faults).toEqual([]);
});
