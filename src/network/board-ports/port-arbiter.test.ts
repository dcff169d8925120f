import { describe, expect, it, onTestFinished } from "vitest";
import type { BoardService } from "#api/services/board-service.ts";
import type { TakenPort } from "#api/services/taken-ports.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FakeServiceTable } from "#test/support/network/services/fake-service-table.ts";
import { readEndpoint, readService } from "#test/support/network/services/service-story.ts";
import { forwardingRules } from "../services/forwarding-rules.ts";
import { ServiceRules } from "../services/service-rules.ts";
import { type PortHolder, portKey } from "./plan.ts";
import { PortArbiter } from "./port-arbiter.ts";

const ranges = { podCidr: "10.42.1.0/24", podCidrFleet: "10.42.0.0/16", serviceCidr: "10.43.0.0/16" };
const address = "192.168.1.11";
const atBoard = `addresses ${address} . tcp . 80`;
const atOtherBoard = "addresses 192.168.1.12 . tcp . 80";
const nginx: PortHolder = { protocol: "TCP", port: 80, address: "0.0.0.0", name: "the program nginx" };
const podEndpoint = readEndpoint("10.42.1.7", ["here", "http=8080"]);

function web(words: readonly string[] = [], endpoints = [podEndpoint]): BoardService {
  const usual = ["ip=10.43.0.20", "ports=http:80/TCP", `balancers=${address},192.168.1.12`];
  return { ...readService("web", [...usual, ...words], endpoints), uid: "web" };
}

interface BoardSetup {
  readonly holders?: readonly PortHolder[];
  readonly stored?: string | undefined;
  readonly isUpgraded?: boolean;
}

function startBoard({ holders = [], stored = "[]", isUpgraded = false }: BoardSetup = {}) {
  const clock = new VirtualClock();
  const context = partContext(clock);
  const table = new FakeServiceTable();
  const board = {
    holders: holders as readonly PortHolder[] | Error,
    writes: [] as string[],
    events: [] as string[],
    taken: [] as readonly TakenPort[],
    ipv6: [] as readonly string[],
  };
  const portGate: PortArbiter = new PortArbiter({
    ...context,
    address,
    stored,
    holders: {
      async read() {
        if (board.holders instanceof Error) throw board.holders;
        return board.holders;
      },
    },
    store: async (text) => void board.writes.push(text),
    isInherited: () => isUpgraded,
    nameOf: ({ kind, uid }) => `${kind} ${uid}`,
    onGrants: () => rules.applyPortGrants(),
    onIpv6Ports: (ports) => void Object.assign(board, { ipv6: ports.map(portKey) }),
    onTakenPorts: (taken) => void Object.assign(board, { taken }),
    onFinding: ({ reason, message }) => void board.events.push(`${reason}: ${message}`),
  });
  const rules: ServiceRules = new ServiceRules({
    ...context,
    ...forwardingRules(ranges, [22]),
    ownAddress: address,
    portGate,
    table,
    connections: { cut: async () => {}, cutAllTo: async () => {} },
    checkRules: async () => undefined,
    forwardFilter: { acceptExposed: async () => {} },
    onRefusal: () => {},
    links: { addresses: async () => [{ link: "wlan0", address: "192.168.7.2", bits: 24, mtu: 1_500 }] },
    probes: { hasRules: async () => true },
  });
  portGate.setIsolatedPods([]);
  rules.checkAndRepair(ranges);
  onTestFinished(async () => {
    await rules.stop();
    await portGate.stop();
  });
  const pass = async (seconds: number) => {
    for (let second = 0; second <= seconds; second += 1) {
      if (second > 0) clock.advance(1_000);
      await new Promise(setImmediate);
    }
  };
  return Object.assign(board, {
    rules,
    portGate,
    pass,
    apply(...upserts: readonly BoardService[]) {
      rules.update({ upserts, removes: [] });
      return pass(0);
    },
    element: async (id: string) => (await table.read())?.get(id),
    hasEverHad: (id: string) => table.changes.some(({ adds }) => adds.has(id)),
    faults: () => context.health.rows.map(({ reason, message }) => `${reason}: ${message}`),
  });
}

describe("a port that another program had first", () => {
  it("is never forwarded, and the Service and the board say who has it", async () => {
    const board = startBoard({ holders: [nginx, { ...nginx, address: "::" }] });
    await board.apply(web(["sources=10.0.0.0/8", "external=Local"]));
    await board.pass(600);
    for (const id of [atBoard, `outer-${atBoard}`, `guarded ${address} . tcp . 80`])
      expect(board.hasEverHad(id), id).toBe(false);
    expect(await board.element(atOtherBoard)).toBe("0xb7000014");
    const finding = "PortTaken: the program nginx has port 80/TCP, so Service web does not answer there";
    expect(board.events).toEqual([finding]);
    expect(board.faults()).toEqual([finding]);
    expect(board.taken).toEqual([{ port: 80, protocol: "TCP", holder: "the program nginx" }]);
    expect(board.writes).toHaveLength(1);
  });

  it("stays with it through its restart, and is taken a minute after its end", async () => {
    const board = startBoard({ holders: [nginx] });
    await board.apply(web());
    board.holders = [];
    await board.pass(55);
    board.holders = [nginx];
    await board.pass(120);
    board.holders = [];
    await board.pass(59);
    expect(board.hasEverHad(atBoard)).toBe(false);
    expect(board.ipv6).toEqual([]);
    await board.pass(30);
    expect(await board.element(atBoard)).toBe("0xb7000014");
    expect(board.ipv6).toEqual(["80/TCP"]);
    expect(board.faults()).toEqual([]);
    expect(board.taken).toEqual([]);
    expect(board.writes.slice(1)).toEqual(["[]"]);
  });

  it.each([
    { returns: true, mark: undefined },
    { returns: false, mark: "0xb7000014" },
  ])("waits five minutes for it after a boot (it returns: $returns)", async ({ returns, mark }) => {
    const before = startBoard({ holders: [nginx] });
    await before.apply(web());
    const board = startBoard({ stored: before.writes[0] });
    await board.apply(web());
    await board.pass(270);
    expect(board.hasEverHad(atBoard)).toBe(false);
    expect(board.ipv6).toEqual([]);
    if (returns) board.holders = [nginx];
    await board.pass(40);
    expect(await board.element(atBoard)).toBe(mark);
    expect(board.writes).toEqual(returns ? [] : ["[]"]);
  });

  it("is kept from NodePorts and host ports, for its protocol only", async () => {
    const dnsmasq = { ...nginx, protocol: "UDP", port: 53 } as const;
    const board = startBoard({ holders: [{ ...nginx, port: 30_080 }, dnsmasq] });
    const hostPort = { port: 53, podPort: 53, address: undefined };
    board.rules.forwardHostPorts("dns", "10.42.1.8", [
      { ...hostPort, protocol: "UDP" },
      { ...hostPort, protocol: "TCP" },
    ]);
    await board.apply(web(["ports=http:80/TCP:30080"]));
    const ids = ["ports tcp . 30080", "ports udp . 53", "ports tcp . 53", atBoard];
    expect(ids.map(board.hasEverHad)).toEqual([false, false, true, true]);
    expect(board.ipv6).toEqual(["53/TCP", "80/TCP"]);
  });

  it.each([
    { at: "127.0.0.53", events: [] },
    {
      at: "192.168.122.1",
      events: ["PortTaken: the program nginx has port 80/TCP at 192.168.122.1, so Pod web does not answer there"],
    },
  ])("stays with it only at $at, if it listens there", async ({ at, events }) => {
    const board = startBoard({ holders: [{ ...nginx, address: at }] });
    board.rules.forwardHostPorts("web", "10.42.1.7", [{ protocol: "TCP", port: 80, podPort: 80, address: undefined }]);
    await board.apply(web());
    expect(["ports tcp . 80", atBoard].map(board.hasEverHad)).toEqual([true, true]);
    expect(await board.element(`addresses ${at} . tcp . 80`)).toBe("0x00000000");
    expect(await board.element("pools 0x00000000")).toBe("accept");
    expect(board.events).toEqual(events);
    expect(board.taken).toEqual([]);
  });

  it("is forwarded for IPv4 if the program has it only for IPv6", async () => {
    const board = startBoard({ holders: [{ ...nginx, address: "::" }] });
    await board.apply(web());
    expect(board.hasEverHad(atBoard)).toBe(true);
    expect(board.ipv6).toEqual([]);
    expect(board.events).toEqual([expect.stringContaining("has port 80/TCP for IPv6")]);
  });

  it("is forwarded if that program is the Service's own endpoint", async () => {
    const board = startBoard({ holders: [nginx] });
    await board.apply(web([], [readEndpoint(address, ["here", "http=80"])]));
    expect(board.hasEverHad(atBoard)).toBe(true);
    expect([board.events, board.ipv6]).toEqual([[], []]);
  });

  it("is reached from other boards, too", async () => {
    const board = startBoard();
    await board.apply({ ...web(), takenPorts: ["192.168.1.12:80/TCP", `${address}:80/TCP`] });
    expect([atOtherBoard, atBoard].map(board.hasEverHad)).toEqual([false, true]);
  });
});

describe("a port that the fleet had first", () => {
  const cutOff = "ProgramCutOff: Service web has port 80/TCP, and gets the clients of the program nginx";

  it("costs no write, and stays when a program comes later", async () => {
    const board = startBoard();
    await board.apply(web());
    await board.pass(300);
    expect([board.writes, board.events]).toEqual([[], []]);
    board.holders = [nginx];
    await board.pass(75);
    expect(await board.element(atBoard)).toBe("0xb7000014");
    expect(board.faults()).toEqual([cutOff]);
  });

  it("stays after an upgrade, and after the next boot", async () => {
    const upgraded = startBoard({ holders: [nginx], isUpgraded: true });
    await upgraded.apply(web());
    const rebooted = startBoard({ holders: [nginx], stored: upgraded.writes[0] });
    await rebooted.apply(web());
    for (const board of [upgraded, rebooted]) {
      expect(await board.element(atBoard)).toBe("0xb7000014");
      expect([board.events, board.taken, board.ipv6]).toEqual([[cutOff], [], []]);
    }
  });

  it("goes to a program that has started while the Service was deleted", async () => {
    const board = startBoard();
    await board.apply(web());
    board.rules.update({ upserts: [], removes: ["default/web"] });
    await board.pass(1);
    board.holders = [nginx];
    await board.apply(web());
    expect(await board.element(atBoard)).toBeUndefined();
  });

  it("is forwarded, with a fault, if the board cannot look for programs", async () => {
    const board = startBoard({ stored: "damaged" });
    board.holders = new Error("ss is missing");
    await board.apply(web());
    await board.pass(15);
    expect(await board.element(atBoard)).toBe("0xb7000014");
    expect(board.faults()).toEqual([expect.stringMatching(/^PortsNotChecked: .*ss is missing/)]);
  });
});

it("IPv6 leaves the port free for the next pod of a Service whose pods have hostNetwork", async () => {
  const board = startBoard();
  await board.apply(web([], [readEndpoint("192.168.1.12", ["b2", "http=80"])]));
  expect(board.ipv6).toEqual([]);
  await board.apply(web([], [readEndpoint("10.42.2.7", ["b2", "http=80"])]));
  expect(board.ipv6).toEqual(["80/TCP"]);
});

it("IPv6 reaches a Service with the policy Local only on the boards of its pods, which know their policies", async () => {
  const board = startBoard();
  await board.apply(web(["external=Local"], [readEndpoint("10.42.2.7", ["b2", "http=8080"])]));
  expect(board.ipv6).toEqual([]);
  await board.apply(web(["external=Local"]));
  expect(board.ipv6).toEqual(["80/TCP"]);
});

it("IPv6 is only for ports that admit every client", async () => {
  const board = startBoard();
  await board.apply(web(["sources=192.168.1.0/24"]));
  expect(board.ipv6).toEqual([]);
  await board.apply(web());
  expect(board.ipv6).toEqual(["80/TCP"]);

  const admit = (cidr: string | undefined, port: number) => {
    const peers = cidr === undefined ? undefined : { groups: [], blocks: [{ cidr, except: [] }] };
    const ingress = [{ peers, ports: [{ protocol: "TCP", first: port, last: port } as const] }];
    board.portGate.setIsolatedPods([{ address: "10.42.1.7", ingress, egress: undefined }]);
    return board.ipv6;
  };
  expect(admit("192.168.1.0/24", 8080)).toEqual([]);
  expect(admit(undefined, 9090)).toEqual([]);
  expect(admit(undefined, 8080)).toEqual(["80/TCP"]);
});

it("leaves a further address of the board to a program that was there before a Compose port", async () => {
  const board = startBoard({ holders: [{ ...nginx, address: "192.168.7.2" }] });
  await board.apply({ ...web(), isAtAllAddresses: true });
  expect(await board.element(atBoard)).toBe("0xb7000014");
  expect(board.hasEverHad("addresses 192.168.7.2 . tcp . 80")).toBe(false);
  expect(board.events).toEqual([expect.stringContaining("nginx has port 80/TCP at 192.168.7.2")]);
});
