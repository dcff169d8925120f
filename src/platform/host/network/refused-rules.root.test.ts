/** Real packets on a board whose kernel refuses single expressions, or whose nft prints what Bramble does not know. */
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import type { BoardService } from "#api/services/board-service.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { readEndpoint, readService } from "#test/support/network/services/service-story.ts";
import { refusing } from "#test/support/platform/host/refusing-programs.ts";
import { ask } from "#test/support/platform/host/traffic.ts";
import { TwoBoards } from "#test/support/platform/host/two-boards.ts";
import type { RunCommand } from "../run-command.ts";

const timeoutMs = 30_000;
let boards: TwoBoards;
let lacks: RegExp | undefined;
let listing = (text: string) => text;
const events = new Set<string>();
const rows = new Map<string, readonly string[]>();

beforeAll(async () => {
  boards = await TwoBoards.start({ a: "10.42.1.2", b: "10.42.1.3" }, (board) => {
    const run: RunCommand = async (command, input) => {
      const text = await board.run(command, input);
      return command[0] === "nft" && command.includes("-j") ? listing(text) : text;
    };
    return {
      run: refusing(run, () => lacks),
      onRefusal: ({ kind, uid }, message) => events.add(`${kind} ${uid}: ${message}`),
      health: {
        set: (part, faults) =>
          rows.set(
            part,
            faults.map(({ message }) => `${part}: ${message}`),
          ),
        recordRepair() {},
      },
    };
  });
  await boards.network(2).stop();
  await boards.board(1).run(["iptables", "-N", "DOCKER-USER"]);
}, 120_000);

afterEach(() => {
  lacks = undefined;
  listing = (text) => text;
  events.clear();
});
afterAll(() => boards.stop(), 60_000);

let served = 0;

/** Serves `web` with these options and a plain Service at a new address, and waits until the plain one answers. */
async function serve(...options: readonly string[]): Promise<void> {
  served += 1;
  const service = (name: string, words: readonly string[]): BoardService => ({
    ...readService(name, ["ports=http:80/TCP", ...words], [readEndpoint("10.42.1.2", ["here", "http=8080"])]),
    uid: name,
  });
  const upserts = [service("web", ["ip=10.43.0.20", ...options]), service("plain", [`ip=10.43.1.${served}`])];
  boards.network(1).updateServices({ upserts, removes: [] });
  await hears(boards.pod("b").run, `10.43.1.${served}:80`, "a 10.42.1.3");
}

const hears = (run: RunCommand, at: string, answer: string) =>
  eventually(`${at} gives ${answer}`, async () => (await ask(run, { at })).includes(answer), timeoutMs);
const hasEvent = (event: RegExp) =>
  eventually(
    `there is the event ${event}`,
    () => [...events, ...rows.values()].flat().some((each) => event.test(each)),
    timeoutMs,
  );
const rules = () => boards.board(1).run(["sh", "-c", "nft -a list table ip bramble-services; iptables -S DOCKER-USER"]);

const balancer = ["ports=http:80/TCP:30080", "balancers=10.99.0.1"];
const everything = ["ports=http:80/TCP:30080,s:80/SCTP", "balancers=10.99.0.1", "sources=10.99.0.0/30", "affinity=60"];
const optional = [/@admitted/, /@clients/, /hook input/, /outer-ports/, /fib daddr/, /sctp/, /connmark/];

it("rules of features come and go with the objects that use them, in the same table, also across a restart", async () => {
  const present = async () => {
    const text = await rules();
    return optional.filter((rule) => rule.test(text));
  };
  const handle = async () => /bramble-services \{ # handle (\d+)/.exec(await rules())?.[1];
  // A change that arrives during a pass is in the table at once, and in Docker's filter after the next pass.
  await serve();
  await expect.poll(present).toEqual([]);
  const first = await handle();
  await serve(...everything, "external=Local");
  await expect.poll(present).toEqual(optional);
  // Earlier releases left all of these, whatever was in use.
  await boards.network(1).stop();
  await boards.reopen(1);
  await serve();
  await eventually(
    "the rules are gone",
    async () => !/admitted|clients|outer|input|ports|keep|connmark/.test(await rules()),
    timeoutMs,
  );
  expect([await present(), await handle(), events.size]).toEqual([[], first, 0]);
});

it("a load balancer whose source ranges are refused is closed, until the kernel accepts them", async () => {
  lacks = /flags interval/;
  await serve(...balancer, "sources=10.99.0.0/30");
  await hasEvent(/^Service web: load balancers with loadBalancerSourceRanges are closed.*\(nft \d\.\d.*upgrade/);
  expect(await ask(boards.board(2).run, { at: "10.99.0.1:80" })).toEqual(["ECONNREFUSED"]);
  await hears(boards.board(2).run, "10.99.0.1:30080", "a 10.99.0.2");
  expect(Array.from(events).filter((event) => !event.startsWith("Service web"))).toEqual([]);
  lacks = undefined;
  await hears(boards.board(2).run, "10.99.0.1:80", "a 10.99.0.2");
});

it.each([
  [/\bfib /, /^Service web: NodePorts and host ports do not answer: .*CONFIG_NFT_FIB_IPV4 \(module nft_fib_ipv4\)/],
  [/@clients/, /^Service web: sessionAffinity has no effect/],
  [/sctp/, /^Service web: SCTP ports do not answer/],
  [/connmark/, /^Service web: Docker's packet filter may drop.*CONFIG_NETFILTER_XT_MATCH_CONNMARK/],
  [/numgen/, /^services: each Service sends all connections to one.*CONFIG_NFT_NUMGEN/],
  [/reject/, /^services: connections to Services without endpoints time out.*CONFIG_NFT_REJECT/],
])("without %s, the Service is served otherwise and an event tells what is left out", async (expression, event) => {
  await serve();
  // A rule that the case before has left would not be added again, and so not be refused.
  await eventually("Docker's filter has no rule for it", async () => !(await rules()).includes("connmark"), timeoutMs);
  lacks = expression;
  await serve(...everything);
  await hears(boards.board(2).run, "10.99.0.1:80", "a 10.99.0.2");
  await hasEvent(event);
});

it.each<[string, (text: string) => string]>([
  ["is no JSON", () => "table ip bramble-services {}"],
  ["has elements of an unknown form", (text) => text.replaceAll('"concat"', '"tuple"')],
])("Services change after a restart although the listing %s", async (_, change) => {
  await serve();
  const former = `10.43.1.${served}`;
  await boards.network(1).stop();
  listing = change;
  await boards.reopen(1);
  await serve();
  expect(await rules()).not.toContain(`${former} `);
});

it("a pod whose policy is refused is closed, and other pods are still connected", async () => {
  await serve();
  lacks = /vmap @ingress/;
  const pod = { uid: "a".repeat(12), netns: boards.pod("a").pid, address: "10.42.1.2", hostPorts: [] };
  const ingress = [{ peers: undefined, ports: undefined }];
  const pods = [{ address: pod.address, ingress, egress: undefined }];
  boards.network(1).updatePolicies({ pods, peers: new Map(), removedPeers: [], isCurrent: true });
  await boards.network(1).podNetwork.attach(pod);
  await hasEvent(/^Pod a+: NetworkPolicies cannot be enforced/);
  expect(await ask(boards.pod("b").run, { at: "10.42.1.2:8080" })).toEqual(["silence"]);
  await boards.addPod("c", "10.42.1.4");
  await hears(boards.pod("b").run, "10.42.1.4:8080", "c 10.42.1.3");
  lacks = undefined;
  await hears(boards.pod("b").run, "10.42.1.2:8080", "a 10.42.1.3");
});

it("a pod is cut off by routing rules while nft takes no table of policies at all, and others are not", async () => {
  boards.network(1).updatePolicies({ pods: [], peers: new Map(), removedPeers: [], isCurrent: true });
  await eventually(
    "no policy is left",
    async () => !(await boards.board(1).run(["nft", "list", "tables"])).includes("policies"),
  );
  lacks = /bramble-policies/;
  const pods = [{ address: "10.42.1.2", ingress: [{ peers: undefined, ports: undefined }], egress: undefined }];
  boards.network(1).updatePolicies({ pods, peers: new Map(), removedPeers: [], isCurrent: true });
  await hasEvent(/^Pod a+: the pod's NetworkPolicies cannot be enforced, so the pod is cut off/);
  await hasEvent(/^policies: changes of NetworkPolicies do not take effect/);
  expect((await ask(boards.pod("b").run, { at: "10.42.1.2:8080" }))[0]).not.toContain("a 10.42");
  await hears(boards.board(1).run, "10.42.1.2:8080", "a 10.42.1.1");
  await hears(boards.board(1).run, "10.42.1.3:8080", "b 10.42.1.1");
  lacks = undefined;
  await hears(boards.pod("b").run, "10.42.1.2:8080", "a 10.42.1.3");
  expect(await boards.board(1).run(["ip", "rule"])).not.toContain("10.42.1.2");
});

it("on a kernel without NAT, the health table and waiting pods get the missing options", async () => {
  await boards.network(1).stop();
  lacks = /[sd]nat |masquerade/;
  await boards.reopen(1);
  await hasEvent(/^mesh: pods get no network: the kernel lacks CONFIG_NFT_MASQ/);
  await expect(boards.addPod("d", "10.42.1.5")).rejects.toThrow("CONFIG_NFT_MASQ (module nft_masq)");
});
