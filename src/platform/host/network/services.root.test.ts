/** Real packets to Services: two boards on a cable with pods of theirs. The second has no Services, as a stranger has none. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { HostPort } from "#api/kinds/host-ports.ts";
import type { BoardService, BoardServiceEndpoint } from "#api/services/board-service.ts";
import { AnsweredAddresses } from "#network/lan-addresses/answered-addresses.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { answerIn, ask, type Question } from "#test/support/platform/host/traffic.ts";
import { TwoBoards } from "#test/support/platform/host/two-boards.ts";
import { createConnections } from "../../nftables/connections.ts";
import type { RunCommand } from "../run-command.ts";
import { systemClock } from "../system-clock.ts";
import { createLanAnswers } from "./lan-answers.ts";

const timeoutMs = 20_000;
let boards: TwoBoards;

const podOf = (name: string): RunCommand => boards.pod(name).run;
const boardAt = (n: number) => boards.board(n);
const networkAt = (n: number) => boards.network(n);

beforeAll(async () => {
  boards = await TwoBoards.start({ a: "10.42.1.2", b: "10.42.1.3", c: "10.42.2.2" }, () => ({
    ownAddress: "10.99.0.1",
  }));
}, 120_000);

afterAll(() => boards.stop());

async function heard(run: RunCommand, question: Question, answers: readonly string[]): Promise<boolean> {
  // An answer may be late on a busy machine, but a silence that is expected costs all of the wait.
  const waitMs = answers.includes("silence") ? 1_000 : 3_000;
  expect(Array.from(new Set(await ask(run, { waitMs, ...question }))).sort()).toEqual([...answers].sort());
  return true;
}

const endpoint = (address: string, change: Partial<BoardServiceEndpoint> = {}): BoardServiceEndpoint => ({
  address,
  node: address.startsWith("10.42.1.") ? "b1" : "b2",
  isLocal: address.startsWith("10.42.1."),
  hostname: undefined,
  ready: true,
  serving: true,
  terminating: false,
  ports: (["TCP", "UDP"] as const).map((protocol) => ({ name: "", protocol, port: 8080 })),
  ...change,
});
const [onA, onB, onC] = ["10.42.1.2", "10.42.1.3", "10.42.2.2"].map((address) => endpoint(address));

const service = (change: Partial<BoardService> = {}): BoardService => ({
  namespace: "default",
  name: "web",
  type: "NodePort",
  clusterIP: "10.43.0.20",
  externalIPs: [],
  loadBalancerIPs: [],
  externalName: undefined,
  ports: [
    { name: "", protocol: "TCP", port: 80, nodePort: 30080 },
    { name: "", protocol: "UDP", port: 80, nodePort: 30080 },
  ],
  affinitySeconds: undefined,
  internalLocal: false,
  externalLocal: false,
  healthCheckNodePort: undefined,
  sourceRanges: [],
  endpoints: [onA, onB, onC].flatMap((each) => each ?? []),
  ...change,
});

let changes = 0;

/** Tells the first board of its one Service, and waits until the kernel has all of the change. */
async function serve(change: Partial<BoardService> = {}): Promise<void> {
  const wanted = service(change);
  changes += 1;
  const sign = { name: "sign", protocol: "TCP", port: changes, nodePort: undefined } as const;
  networkAt(1).updateServices({ upserts: [{ ...wanted, ports: [...wanted.ports, sign] }], removes: [] });
  const table = () => boardAt(1).run(["nft", "-n", "list", "map", "ip", "bramble-services", "addresses"]);
  const element = `10.43.0.20 . 6 . ${changes} `;
  await eventually("the kernel has the Service", async () => (await table()).includes(element), timeoutMs);
}

describe("a Service", () => {
  it.each(["0", "1"])(
    "is reached by pods and by the board, with bridged packets before the rules: %s",
    async (calls) => {
      await boardAt(1).run(["sysctl", "-q", "-w", `net.bridge.bridge-nf-call-iptables=${calls}`]);
      await serve();
      for (const protocol of ["tcp", "udp"] as const) {
        const question = { protocol, at: "10.43.0.20:80", times: 60 };
        // Everybody sees its client's own address; a pod that reaches itself sees the board's.
        for (const [name, { run }] of boards.pods) {
          if (name === "a") await heard(run, question, ["a 10.42.1.1", "b 10.42.1.2", "c 10.42.1.2"]);
        }
        await heard(boardAt(1).run, question, ["a 10.42.1.1", "b 10.42.1.1", "c 10.42.1.1"]);
      }
    },
  );

  it("answers on every address of the board, from outside and from the board itself", async () => {
    await serve();
    const inside = ["a", "b", "c"].map((name) => `${name} 10.42.1.1`);
    for (const protocol of ["tcp", "udp"] as const) {
      const question = { protocol, at: "10.99.0.1:30080", times: 60 };
      await heard(boardAt(2).run, question, ["a 10.99.0.2", "b 10.99.0.2", "c 10.42.1.1"]);
      await heard(boardAt(1).run, { ...question, at: "127.0.0.1:30080" }, inside);
      await heard(boardAt(1).run, question, ["a 10.99.0.1", "b 10.99.0.1", "c 10.42.1.1"]);
    }
  });

  it("refuses at once where it has no endpoint or no such port, and its address answers no ping", async () => {
    await serve({ endpoints: [] });
    for (const run of [podOf("a"), boardAt(1).run]) {
      await heard(run, { at: "10.43.0.20:80" }, ["ECONNREFUSED"]);
      await heard(run, { at: "10.43.0.20:81" }, ["ECONNREFUSED"]);
      await heard(run, { at: "10.43.0.99:80" }, ["ECONNREFUSED"]);
      await expect(run(["busybox", "ping", "-c", "1", "-W", "1", "10.43.0.20"])).rejects.toThrow("ended with 1");
    }
    await heard(podOf("a"), { protocol: "udp", at: "10.43.0.20:80" }, ["ECONNREFUSED"]);
    await heard(boardAt(2).run, { at: "10.99.0.1:30080" }, ["ECONNREFUSED"]);
  });

  it("keeps what comes from outside on the board where it says so, and leads nowhere without an endpoint there", async () => {
    await serve({ externalLocal: true });
    const question = { at: "10.99.0.1:30080", times: 30 };
    await heard(boardAt(2).run, question, ["a 10.99.0.2", "b 10.99.0.2"]);
    await heard(podOf("a"), question, ["a 10.42.1.1", "b 10.42.1.2", "c 10.42.1.2"]);
    await serve({ externalLocal: true, endpoints: [onC].flatMap((each) => each ?? []) });
    await heard(boardAt(2).run, { at: "10.99.0.1:30080" }, ["silence"]);
    await heard(podOf("a"), { at: "10.99.0.1:30080" }, ["c 10.42.1.2"]);
  });

  it("has further addresses, and admits to a load balancer's whom it should", async () => {
    const addresses = { externalIPs: ["10.99.0.77"], loadBalancerIPs: ["10.99.0.1"] };
    await boardAt(2).run(["ip", "route", "replace", "10.99.0.77", "via", "10.99.0.1"]);
    await serve({ ...addresses, sourceRanges: ["10.99.0.0/30"] });
    const answers = ["a 10.99.0.2", "b 10.99.0.2", "c 10.42.1.1"];
    await heard(boardAt(2).run, { at: "10.99.0.77:80", times: 30 }, answers);
    await heard(boardAt(2).run, { at: "10.99.0.1:80", times: 30 }, answers);
    await serve({ ...addresses, sourceRanges: ["10.1.0.0/16"] });
    await heard(boardAt(2).run, { at: "10.99.0.1:80" }, ["silence"]);
    await heard(boardAt(2).run, { at: "10.99.0.77:80", times: 30 }, answers);
  });

  it("answers at the board's further addresses, also at a later one, only for a Compose file's port", async () => {
    const addAddress = (board: number, address: string) =>
      boardAt(board).run(["ip", "address", "add", `${address}/24`, "dev", "eth0"]);
    await addAddress(1, "10.98.0.1");
    await addAddress(2, "10.98.0.2");
    const balancer = { loadBalancerIPs: ["10.99.0.1"], endpoints: [endpoint("10.42.1.2")] };
    await serve(balancer);
    await heard(boardAt(2).run, { at: "10.98.0.1:80" }, ["ECONNREFUSED"]);
    await serve({ ...balancer, isAtAllAddresses: true });
    await heard(boardAt(2).run, { at: "10.98.0.1:80" }, ["a 10.98.0.2"]);
    await addAddress(1, "10.98.0.9");
    const askLater = () => ask(boardAt(2).run, { at: "10.98.0.9:80", times: 1 });
    await expect.poll(askLater, { timeout: timeoutMs }).toEqual(["a 10.98.0.2"]);
    for (const board of [1, 2]) await boardAt(board).run(["ip", "address", "flush", "to", "10.98.0.0/24"]);
  });

  it("keeps a Compose port off the public address of a board that does not run it, unless the file asks for that", async () => {
    for (const board of [1, 2])
      await boardAt(board).run(["ip", "address", "add", `203.0.113.${board}/24`, "dev", "eth0"]);
    const askModem = () => ask(boardAt(2).run, { at: "203.0.113.1:80", times: 1 });
    const balancer = { loadBalancerIPs: ["10.99.0.1"], isAtAllAddresses: true };
    const elsewhere = { ...balancer, endpoints: [onC].flatMap((each) => each ?? []) };
    await serve({ ...elsewhere, sourceRanges: ["0.0.0.0/0"] });
    await expect.poll(askModem, { timeout: timeoutMs }).toEqual(["c 10.42.1.1"]);
    await serve(elsewhere);
    await heard(boardAt(2).run, { at: "203.0.113.1:80" }, ["ECONNREFUSED"]);
    await serve({ ...balancer, endpoints: [onA].flatMap((each) => each ?? []) });
    await heard(boardAt(2).run, { at: "203.0.113.1:80" }, ["a 203.0.113.2"]);
    for (const board of [1, 2]) await boardAt(board).run(["ip", "address", "flush", "to", "203.0.113.0/24"]);
  });

  it("keeps a client with its endpoint until that is gone", async () => {
    await serve({ affinitySeconds: 60 });
    const [first = "", ...others] = new Set(await ask(podOf("b"), { at: "10.43.0.20:80", times: 20 }));
    expect(others).toEqual([]);
    const left = [onA, onB, onC].flatMap((each) => each ?? []).filter(({ address }) => !isOf(address, first));
    await serve({ affinitySeconds: 60, endpoints: left });
    // The client is released right after the change of the Service.
    const answers = () => ask(podOf("b"), { at: "10.43.0.20:80", times: 1 });
    await eventually("the client is led elsewhere", async () => !(await answers()).includes(first), timeoutMs);
    const [second = "", ...more] = new Set(await ask(podOf("b"), { at: "10.43.0.20:80", times: 20 }));
    expect(more).toEqual([]);
    expect(second.slice(0, 2)).not.toBe(first.slice(0, 2));
    // It stays there when the first one is back.
    await serve({ affinitySeconds: 60 });
    await heard(podOf("b"), { at: "10.43.0.20:80", times: 20 }, [second]);
  });

  it("leads a UDP client elsewhere when its endpoint goes, though the client keeps its port", async () => {
    await serve({ endpoints: [onA].flatMap((each) => each ?? []) });
    const question = { protocol: "udp", at: "10.43.0.20:80", from: 4_000 } as const;
    await heard(podOf("b"), question, ["a 10.42.1.3"]);
    await serve({ endpoints: [onC].flatMap((each) => each ?? []) });
    await eventually("the flow is led anew", () => heard(podOf("b"), question, ["c 10.42.1.3"]), timeoutMs);
  });

  it("is led again after somebody flushed the rules", async () => {
    await serve();
    await boardAt(1).run(["nft", "flush", "ruleset"]);
    const question = { at: "10.43.0.20:80", times: 30 };
    const answers = ["a 10.42.1.1", "b 10.42.1.2", "c 10.42.1.2"];
    await eventually("the Service is back", () => heard(podOf("a"), question, answers), timeoutMs);
  });

  it("is led while no bramble runs, and the next one leaves the rules as they are", async () => {
    await serve();
    await networkAt(1).stop();
    const question = { at: "10.43.0.20:80", times: 30 };
    const answers = ["a 10.42.1.1", "b 10.42.1.2", "c 10.42.1.2"];
    await heard(podOf("a"), question, answers);
    // The kernel numbers tables as they are made.
    const handle = async () => {
      return /bramble-services \{ # handle (\d+)/.exec(await boardAt(1).run(["nft", "-a", "list", "ruleset"]))?.[1];
    };
    const before = await handle();
    expect(before).toBeDefined();
    await boards.reopen(1);
    await serve();
    expect(await handle()).toBe(before);
    await heard(podOf("a"), question, answers);
  });
});

describe("a port of the board", () => {
  const attach = async (hostPorts: readonly HostPort[]) => {
    const uid = "a".repeat(12);
    const { pid: netns } = boards.pod("a");
    await networkAt(1).podNetwork.attach({ uid, netns, address: "10.42.1.2", hostPorts });
  };

  it("leads to the pod that has it, and to nobody once that is gone", async () => {
    await serve({ endpoints: [] });
    const port = { port: 18_080, address: undefined, podPort: 8080 };
    await attach([
      { ...port, protocol: "TCP" },
      { ...port, protocol: "UDP" },
      // The board's own: SSH stays.
      { ...port, protocol: "TCP", port: 22 },
    ]);
    const question = { at: "10.99.0.1:18080" };
    await eventually("it is led", () => heard(boardAt(2).run, question, ["a 10.99.0.2"]), timeoutMs);
    await Promise.all([
      heard(boardAt(2).run, { ...question, protocol: "udp" }, ["a 10.99.0.2"]),
      heard(boardAt(1).run, { at: "127.0.0.1:18080" }, ["a 10.42.1.1"]),
      heard(podOf("b"), question, ["a 10.42.1.3"]),
      heard(podOf("a"), question, ["a 10.42.1.1"]),
      // What leaves the fleet's own network goes by its board's address.
      heard(podOf("c"), question, ["a 10.99.0.2"]),
    ]);
    await expect(ask(boardAt(2).run, { protocol: "tcp", at: "10.99.0.1:22" })).resolves.not.toContain("a 10.99.0.2");
    await attach([]);
    const isRouted = async () =>
      (await ask(boardAt(2).run, { protocol: "tcp", at: "10.99.0.1:18080" })).includes("a 10.99.0.2");
    await eventually("it leads nowhere", async () => !(await isRouted()), timeoutMs);
  });
});

describe("a fixed address", () => {
  const fixed = (endpoints: readonly BoardServiceEndpoint[]) =>
    service({ name: "fixed", clusterIP: undefined, fixedAddresses: ["10.99.0.2"], endpoints });
  const attach = (name: string, address: string, namespace: string) => {
    const { pid: netns } = boards.pod(name);
    return networkAt(1).podNetwork.attach({ uid: name.repeat(12), namespace, netns, address, hostPorts: [] });
  };
  const answerOnlyFor = async (...addresses: readonly string[]) => {
    const lan = await createLanAnswers(boardAt(1).run);
    const answered = await AnsweredAddresses.open({ lan, ...partContext(systemClock) });
    answered.setAddresses(addresses.map((address) => ({ address, link: "eth0" })));
    await expect.poll(() => lan.held()).toEqual(addresses);
    await answered.stop();
  };

  it("leads only the pods of its namespace to the pod, also after that has changed", async () => {
    // The address is also that of a machine, which everybody else must still reach.
    onTestFinished(await answerIn(boardAt(2).pid, "machine", 8080));
    await attach("a", "10.42.1.2", "default");
    await attach("b", "10.42.1.3", "other");
    const question = { protocol: "udp", at: "10.99.0.2:8080", from: 40_053 } as const;
    await serve();
    // This flow begins before the rule, and must follow the rule too.
    await heard(podOf("a"), question, ["machine 10.99.0.1"]);
    for (const [addresses, answer] of [
      [["10.42.2.2"], "c 10.42.1.2"],
      [["10.42.1.2"], "a 10.99.0.2"],
      [[], "ECONNREFUSED"],
    ] as const) {
      networkAt(1).updateServices({ upserts: [fixed(addresses.map((address) => endpoint(address)))], removes: [] });
      await eventually(`the answer is ${answer}`, () => heard(podOf("a"), question, [answer]), timeoutMs);
    }
    for (const run of [podOf("b"), boardAt(1).run]) await heard(run, question, ["machine 10.99.0.1"]);
    networkAt(1).updateServices({ upserts: [], removes: ["default/fixed"] });
    await eventually("the address is free", () => heard(podOf("a"), question, ["machine 10.99.0.1"]), timeoutMs);
  });

  it("on the LAN also receives a UDP flow that began before its rule was added", async () => {
    const address = "10.99.0.78";
    await boardAt(1).run(["ip", "address", "replace", `${address}/32`, "dev", "lo"]);
    await serve();
    const question = { protocol: "udp", at: `${address}:8080`, from: 40_054 } as const;
    await heard(boardAt(2).run, question, ["ECONNREFUSED"]);
    const ofLan = { ...fixed([endpoint("10.42.1.2")]), fixedAddresses: [address], lan: { address, serviceUid: "u" } };
    networkAt(1).updateServices({ upserts: [ofLan], removes: [] });
    onTestFinished(() => networkAt(1).updateServices({ upserts: [], removes: ["default/fixed"] }));
    await eventually("the pod answers", () => heard(boardAt(2).run, question, ["a 10.99.0.2"]), timeoutMs);
  });

  it("on the LAN receives a UDP flow that began before the board took the address", async () => {
    const address = "10.99.0.79";
    await serve();
    const ofLan = { ...fixed([endpoint("10.42.1.2")]), fixedAddresses: [address], lan: { address, serviceUid: "u" } };
    networkAt(1).updateServices({ upserts: [ofLan], removes: [] });
    onTestFinished(() => networkAt(1).updateServices({ upserts: [], removes: ["default/fixed"] }));
    await expect.poll(() => boardAt(1).run(["nft", "list", "ruleset"])).toContain(address);
    await attach("b", "10.42.1.3", "other");
    const question = { protocol: "udp", at: `${address}:8080`, from: 40_056 } as const;
    await heard(podOf("b"), question, ["silence"]);
    await answerOnlyFor(address);
    await eventually("the pod answers", () => heard(podOf("b"), question, ["a 10.42.1.3"]), timeoutMs);
  });

  it("on the LAN has a pod's UDP flow masqueraded after this board releases the address", async () => {
    const address = "10.99.0.80";
    await (await createLanAnswers(boardAt(1).run)).hold([address]);
    const question = { protocol: "udp", at: `${address}:8080`, from: 40_057 } as const;
    await heard(podOf("b"), question, ["ECONNREFUSED"]);
    await answerOnlyFor();
    await boardAt(2).run(["ip", "address", "add", `${address}/32`, "dev", "lo"]);
    const sendAndListFlows = async () => {
      await ask(podOf("b"), question);
      return boardAt(1).run(["conntrack", "--dump", "--orig-dst", address]);
    };
    // Only a flow with the board's address as its source can be answered on the LAN.
    await expect.poll(sendAndListFlows).toContain(`src=${address} dst=10.99.0.1 `);
  });

  it("on the LAN does not disturb flows to another machine that has the address", async () => {
    const { run } = boardAt(1);
    await ask(podOf("b"), { protocol: "udp", at: "10.99.0.2:8080", from: 40_055 });
    await createConnections(run).cut([{ type: "newLanAddress", address: "10.99.0.2" }]);
    expect(await run(["conntrack", "--dump", "--proto", "udp"])).toContain("sport=40055");
  });
});

/** Whether the pod with this address gave the answer. */
function isOf(address: string, answer: string): boolean {
  return { "10.42.1.2": "a", "10.42.1.3": "b", "10.42.2.2": "c" }[address] === answer.slice(0, 1);
}
