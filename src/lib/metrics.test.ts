import { expect, it } from "vitest";
import { MetricRegistry } from "./metrics.ts";

const samplesOf = async (registry: MetricRegistry) => (await registry.render()).match(/^\w.*/gm);

it("shows every series as it is at the scrape, also one that has not counted yet", async () => {
  const registry = new MetricRegistry();
  let lag = 3;
  registry.collect("lag", "Lag.", () => lag);
  registry.counter("writes_total", "Writes.", { kind: "log" }).inc();
  registry.counter("writes_total", "Writes.", { kind: "log" }).inc(2);
  registry.counter("writes_total", "Writes.", { kind: "state" });
  lag = 5;
  expect(await samplesOf(registry)).toEqual(["lag 5", 'writes_total{kind="log"} 3', 'writes_total{kind="state"} 0']);
});

it("lets a series that is registered again take the place of the former one", async () => {
  const registry = new MetricRegistry();
  for (const value of [1, 2]) registry.collect("term", "Term.", () => value, { voter: "a" });
  registry.collect("term", "Term.", () => 7, { voter: "b" });
  expect(await samplesOf(registry)).toEqual(['term{voter="a"} 2', 'term{voter="b"} 7']);
});
