import { describe, expect, it } from "vitest";
import type { BoardService } from "#api/services/board-service.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FakeServiceTable } from "#test/support/network/services/fake-service-table.ts";
import { readEndpoint, readService } from "#test/support/network/services/service-story.ts";
import { forwardingRules } from "./forwarding-rules.ts";
import type { StaleFlow } from "./ports.ts";
import { ServiceRules } from "./service-rules.ts";

const ranges = {
  podCidr: "10.42.1.0/24",
  podCidrFleet: "10.42.0.0/16",
  serviceCidr: "10.43.0.0/16",
};

function boardWith(table: FakeServiceTable, mayCut: () => Promise<void> = async () => {}) {
  const clock = new VirtualClock();
  const cut: StaleFlow[] = [];
  const connections = {
    async cut(flows: readonly StaleFlow[]) {
      await mayCut();
      cut.push(...flows);
    },
    cutAllTo: async () => {},
  };
  const leading = forwardingRules(ranges, [22, 6443, 30_443]);
  const refusals: string[] = [];
  const kernel = {
    checkRules: async () => undefined,
    forwardFilter: { acceptExposed: async () => {} },
    onRefusal: (_: unknown, message: string) => void refusals.push(message),
    links: { addresses: async () => [] },
    probes: { hasRules: async () => (await table.read()) !== undefined },
  };
  const rules = new ServiceRules({ ...leading, ...kernel, table, connections, ...partContext(clock) });
  return { clock, cut, refusals, rules };
}

/** On port 80 over both protocols; each endpoint is `10.42.1.<n>`. */
function web(endpoints: readonly number[], options: readonly string[] = []): BoardService {
  const ports = ["ports=tcp:80/TCP,udp:80/UDP", ...options];
  const words = ["here", "tcp=8080", "udp=8080/UDP"];
  return readService(
    "web",
    ["ip=10.43.0.20", ...ports],
    endpoints.map((n) => readEndpoint(`10.42.1.${n}`, words)),
  );
}

const upsert = (...upserts: readonly BoardService[]) => ({ upserts, removes: [] });
const holds = async (table: FakeServiceTable, id: string, data: string) => (await table.read())?.get(id) === data;

describe("the rules of Services", () => {
  it("are changed element by element, in one transaction for each change", async () => {
    const table = new FakeServiceTable();
    const { rules } = boardWith(table);
    rules.checkAndRepair(ranges);
    rules.update(upsert(web([7])));
    await eventually("the Service is led", () => holds(table, "pools 0xb7000014", "goto pick-1"));
    const before = table.changes.length;
    rules.update(upsert(web([7, 8])));
    await eventually("the pod is led to", () => holds(table, "endpoint-1 0xb7000014", "10.42.1.8 . 8080"));
    const [change, ...more] = table.changes.slice(before);
    expect(more).toEqual([]);
    expect(change?.shape.chains.map(({ name }) => name)).toEqual(["pick-2", "slot-1"]);
    expect([change?.removes.length, change?.adds.size]).toEqual([2, 5]);
    await rules.stop();
  });

  it("wait for the first change after a restart, and then only what differs is changed", async () => {
    const table = new FakeServiceTable();
    const first = boardWith(table);
    first.rules.checkAndRepair(ranges);
    first.rules.update(upsert(web([7, 8])));
    await eventually("the Service is led", () => holds(table, "pools 0xb7000014", "goto pick-2"));
    await first.rules.stop();

    const next = boardWith(table);
    const before = table.changes.length;
    next.rules.checkAndRepair(ranges);
    expect(table.changes.length).toBe(before);
    next.rules.update(upsert(web([7, 9])));
    await eventually("the change is made", () => holds(table, "endpoint-1 0xb7000014", "10.42.1.9 . 8080"));
    const change = table.changes[before];
    expect(change?.isAnew).toBeUndefined();
    expect(change?.removes.toSorted()).toEqual([
      "endpoint-1 0xb7000014",
      "endpoint-1 0xb7400014",
      "selves 10.42.1.8 . 10.42.1.8",
    ]);
    await next.rules.stop();
  });

  it("are made again with all their chains where somebody removed the table", async () => {
    const table = new FakeServiceTable();
    const { rules, clock } = boardWith(table);
    rules.checkAndRepair(ranges);
    // Chains for one and for two endpoints have been written when the table goes; only one of them is needed then.
    rules.update(upsert(web([7, 8])));
    await eventually("two are led to", () => holds(table, "pools 0xb7000014", "goto pick-2"));
    rules.update(upsert(web([7])));
    await eventually("one is led to", () => holds(table, "pools 0xb7000014", "goto pick-1"));
    await table.remove();
    rules.checkAndRepair(ranges);
    await eventually("the table is back", () => {
      clock.advance(1_000);
      return holds(table, "pools 0xb7000014", "goto pick-1");
    });
    const before = table.changes.length;
    rules.update(upsert(web([7, 8])));
    await eventually("two are led to again", () => holds(table, "pools 0xb7000014", "goto pick-2"));
    expect(table.changes.length).toBe(before + 1);
    await rules.stop();
  });

  it("change while old flows are cut, however long that takes", async () => {
    const table = new FakeServiceTable();
    const { promise: mayCut, resolve: letCut } = Promise.withResolvers<void>();
    const { rules, cut } = boardWith(table, () => mayCut);
    rules.checkAndRepair(ranges);
    rules.update(upsert(web([7, 8])));
    await eventually("two are led to", () => holds(table, "pools 0xb7000014", "goto pick-2"));
    rules.update(upsert(web([])));
    await eventually("nobody is led to", () => holds(table, "pools 0xb7000014", "goto refuse"));
    expect(cut).toEqual([]);
    letCut();
    await rules.stop();
    expect(cut.filter(({ type }) => type === "attempts")).toHaveLength(2);
  });

  it.each([
    ["external-ips=10.99.0.2", "22/TCP", "port 22 of the external IP 10.99.0.2 is not served"],
    ["external-ips=10.99.0.2", "6443/TCP", "port 6443 of the external IP 10.99.0.2 is not served"],
    ["external-ips=10.99.0.2", "8885/UDP", "port 8885 of the external IP 10.99.0.2 is not served"],
    ["external-ips=10.42.2.1", "10061/TCP", "the external IP 10.42.2.1 is not served"],
    ["external-ips=10.43.0.1", "443/TCP", "the external IP 10.43.0.1 is not served"],
    ["internal=Cluster", "80/TCP:30443", "the NodePort 30443 is not served"],
    ["external-ips=10.99.0.2", "8080/TCP", undefined],
    ["external-ips=10.99.0.200", "22/TCP", undefined],
  ])("leave the boards their own ports, and say so: %s, port %s", async (option, port, refusal) => {
    const table = new FakeServiceTable();
    const { rules, refusals } = boardWith(table);
    rules.update(upsert(readService("grab", ["ip=10.43.0.20", `ports=:${port}`, option], [])));
    // That board joins after the Service was created.
    rules.setBoardAddresses(new Set(["10.99.0.1", "10.99.0.2"]));
    rules.checkAndRepair(ranges);
    const held = await eventually("the rules are written", () => table.read());
    const outside = Array.from(held.keys()).filter((id) => /^(addresses|ports) (?!10.43.0.20 )/.test(id));
    expect([outside.length, refusals.at(-1)?.split(",")[0]]).toEqual([refusal === undefined ? 1 : 0, refusal]);
    await rules.stop();
  });

  it("lead ports of the board to its pods, each address's to its own, and keep them over a restart", async () => {
    const table = new FakeServiceTable();
    const first = boardWith(table);
    const port = { protocol: "TCP", port: 8080, podPort: 80 } as const;
    const lead = ({ rules }: ReturnType<typeof boardWith>) => {
      expect(rules.forwardHostPorts("a", "10.42.1.7", [{ ...port, address: "10.99.0.1" }])).toEqual([]);
      // The board's own: SSH.
      const kept = { ...port, port: 22, address: undefined };
      expect(rules.forwardHostPorts("b", "10.42.1.8", [{ ...port, address: "10.99.0.2" }, kept])).toEqual([22]);
      rules.update(upsert());
      rules.checkAndRepair(ranges);
    };
    lead(first);
    await eventually("both are led to", async () => ((await table.read())?.size ?? 0) > 0);
    const held = await table.read();
    const endpointOf = (address: string) => {
      const mark = held?.get(`addresses ${address} . tcp . 8080`);
      return held?.get(`endpoint-0 ${mark}`);
    };
    expect([endpointOf("10.99.0.1"), endpointOf("10.99.0.2")]).toEqual(["10.42.1.7 . 80", "10.42.1.8 . 80"]);
    await first.rules.stop();

    const next = boardWith(table);
    const before = table.changes.length;
    lead(next);
    await eventually("the rules are compared", () => table.changes.length > before);
    expect(table.changes.slice(before).flatMap(({ removes, adds }) => [...removes, ...adds.keys()])).toEqual([]);
    next.rules.forwardHostPorts("a", "", []);
    const isRouted = async () => (await table.read())?.has("addresses 10.99.0.1 . tcp . 8080") === true;
    await eventually("the pod's port is given back", async () => !(await isRouted()));
    await next.rules.stop();
  });

  it("release what the kernel remembers of an endpoint that is gone", async () => {
    const table = new FakeServiceTable();
    const { rules, cut } = boardWith(table);
    rules.checkAndRepair(ranges);
    rules.update(upsert(web([7, 8], ["affinity=60"])));
    await eventually("the Service is led", () => holds(table, "pools 0xb7000014", "goto keep-2"));
    expect(cut.splice(0)).toEqual([{ type: "withoutService" }]);
    rules.update(upsert(web([8], ["affinity=60"])));
    await eventually("flows are cut", () => cut.length > 0);
    expect(cut).toEqual([
      { type: "endpoint", mark: "0xb7400014", address: "10.42.1.7", port: "8080" },
      { type: "attempts", address: "10.42.1.7" },
    ]);
    expect(table.released.map(({ mark, address }) => `${mark} ${address}`).sort()).toEqual([
      "0xb7000014 10.42.1.7",
      "0xb7400014 10.42.1.7",
    ]);
    await rules.stop();
  });
});
