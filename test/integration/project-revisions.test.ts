/** Applies and undos of a Compose project with global services, with the real controllers and simulated boards. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, assert, beforeEach, expect, it } from "vitest";
import type { ApiRequest, ApiTransport } from "#api/exchange.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import { listOwnSiblingGroups, readOwnCopies } from "#capabilities/compose/contract/siblings.ts";
import { describeCommit } from "#capabilities/compose/linux/describe-commit.ts";
import { createProjectReader } from "#capabilities/rollouts/contract/history/project-reader.ts";
import { createSender } from "#client/reply.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { aService } from "#test/support/capabilities/names/board/services.ts";
import { ProjectFleet } from "#test/support/capabilities/rollouts/leader/projects/project-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: ProjectFleet;
let home: string;
/** The requests that end a command, as a dropped link does. */
let isCut: (request: ApiRequest) => boolean;

beforeEach(async () => {
  fleet = await ProjectFleet.start();
  await fleet.base.setPolicy({
    stages: [
      { name: "first", count: 1, waitSeconds: 2 },
      { name: "rest", waitSeconds: 0 },
    ],
    deadlineSeconds: 10,
  });
  home = mkdtempSync(join(tmpdir(), "bramble-revisions-"));
  isCut = () => false;
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.small.stop();
});

function bramble(line: string) {
  const { test } = fleet.small;
  const real = test.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...given) => real.watch(...given),
    request: (request) => (isCut(request) ? Promise.reject(new Error("the link is down")) : real.request(request)),
  };
  return brambleCommand(line, {
    actions: { connect: async () => connectionTo(api), describeCommit },
    nowMs: test.clock.nowMs(),
    meanwhile: (ms) => fleet.small.pass(ms),
  });
}

/** Runs a command that must succeed, and returns all its output. */
async function run(line: string): Promise<string> {
  const { code, out, err } = await bramble(line);
  expect(code, err).toBe(0);
  return out + err;
}

/** A text is the image of a global service. */
type Services = Readonly<Record<string, string | object>>;

function write(services: Services): void {
  const common = { deploy: { mode: "global", labels: { "bramble.io/rollout-policy": "careful" } } };
  const entries = Object.entries(services).map(([name, own]) => [
    name,
    { ...common, ...(typeof own === "string" ? { image: own } : own) },
  ]);
  changeFiles(home, {
    "compose.yaml": JSON.stringify({ name: "shop", services: Object.fromEntries(entries) }, null, 1),
  });
}

function up(services: Services, words = ""): Promise<string> {
  write(services);
  return run(`compose -f ${home} up ${words}`);
}

const get = async (words: string): Promise<Loose> => JSON.parse((await bramble(`get ${words} -n shop -o json`)).out);
const listNames = async (kinds: string): Promise<string[]> =>
  (await get(kinds)).items.map(({ metadata }: Loose) => metadata.name);
const readNumber = async () => (await get("project shop")).spec.current.revision;
const until = (what: string, holds: () => Promise<boolean>) => fleet.small.until(what, holds);

/** Waits until the boards run these, and the rollout has ended. */
async function settles(...boards: readonly string[]): Promise<void> {
  await fleet.runs(...boards);
  const path = "/apis/bramble.io/v1/namespaces/shop/rolloutstates/project.shop";
  await until("the rollout has ended", async () =>
    /Complete|Undone/.test((await fleet.small.test.get(path)).body.status?.phase),
  );
  await fleet.small.pass(1_500);
}

const isWriteOf = (name: string) => (request: ApiRequest) =>
  request.method === "PATCH" && request.path.endsWith(`/daemonsets/${name}`) && request.query?.["dryRun"] === undefined;

/** Lists the Services at which `caller` finds `name` on a board. */
async function resolveOn(board: string, caller: string, name: string): Promise<string[]> {
  const copies = readOwnCopies((await fleet.base.pods()).filter(({ spec }) => spec.nodeName === board));
  const offers = ({ metadata }: Loose) =>
    listOwnSiblingGroups(aService(metadata), copies).some(
      ({ callers, names }) => callers.includes(caller) && names.includes(name),
    );
  return (await get("services")).items.filter(offers).map(({ metadata }: Loose) => metadata.name);
}

it("says what has changed and which revision that is, and gives a warning once", async () => {
  const git = (...words: string[]) =>
    execFileSync("git", ["-C", home, "-c", "user.name=a", "-c", "user.email=a@b", ...words]).toString();
  const till = { image: "v1", logging: { driver: "syslog" } };
  write({ db: "v1", till });
  git("init", "--quiet");
  git("add", ".");
  git("commit", "--quiet", "--message=Open the shop");
  const commit = git("log", "--format=%h").trim();
  expect(await up({ db: "v1", till })).toMatch(
    new RegExp(
      `^db added\\ntill added\\nshop is now at revision 1 \\(${commit} Open the shop\\)\\nWarning: .*syslog.*\\n$`,
    ),
  );
  expect(await up({ db: "v1", till })).toBe(`shop stays at revision 1 (${commit} Open the shop)\n`);
  expect(await up({ cache: "v1", screen: "v1", till })).toBe(
    `cache added\ndb removed\nscreen added\nshop is now at revision 2 (${commit}-dirty Open the shop)\n`,
  );
  expect(await up({ cache: "v2", screen: "v1", till }, "-m Faster")).toBe(
    "cache changed\nshop is now at revision 3 (Faster)\n",
  );
});

it("changes no board while an apply is interrupted, and keeps the other services through `up SERVICE` and `down SERVICE`", async () => {
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  isCut = isWriteOf("till");
  write({ db: "v2", till: "v2" });
  expect((await bramble(`compose -f ${home} up`)).code).toBe(1);
  isCut = () => false;
  expect(await run(`compose -f ${home} up db`)).toContain("the last apply has not reached till");
  await fleet.small.pass(10_000);
  expect([...fleet.base.reached.keys()]).toEqual(["v1"]);
  expect(await run("rollout undo app/shop")).toContain("rolled back to revision 1");
  await up({ db: "v3", till: "v3" }, "till");
  await settles("db=v1 till=v3");
  await run(`compose -f ${home} down db`);
  await until("db has left the revision", async () => (await readNumber()) === 3);
  await settles("till=v3");
  await run(`compose -f ${home} down`);
  await until("nothing is left", async () => (await listNames("projects,daemonsets,secrets,services")).length === 0);
});

it("keeps a renamed service for a pinned board, with its values, policies and names, and deletes it afterwards", async () => {
  const withAliases = (...aliases: string[]) => ({ image: "v1", networks: { default: { aliases } } });
  await up({ cache: withAliases("fast"), db: { image: "v1", environment: ["A=1"] }, till: "v1" });
  await settles("cache=v1 db=v1 till=v1");
  await run("rollout pin app/shop --board b2");
  await up({ cache: "v1", store: withAliases("db"), screen: "v1" });
  await settles("cache=v1 screen=v1 store=v1", "cache=v1 db=v1 till=v1");
  await up({ cache: "v1", store: withAliases("db"), screen: "v1" });
  const all = "daemonsets,services,secrets,networkpolicies";
  expect(await listNames(all)).toEqual(
    expect.arrayContaining(["db", "db-address", "db-environment", "db-networks", "till"]),
  );
  expect(
    (await get("networkpolicy cache-shared-networks")).spec.ingress[0].from[0].podSelector.matchExpressions[0].values,
  ).toContain("till");
  expect(await resolveOn("b2", "cache", "db")).toEqual(["db-address"]);
  expect(await resolveOn("b1", "cache", "db")).toEqual(["store-address"]);
  expect(await resolveOn("b2", "till", "fast")).toEqual(["cache-address"]);
  expect(await resolveOn("b1", "screen", "fast")).toEqual([]);
  await run("suspend app/shop");
  await fleet.small.pass(1_000);
  expect(await run("compose -p shop ps -q")).toBe("");
  await run("resume app/shop");

  await run("rollout unpin app/shop --board b2");
  await settles("cache=v1 screen=v1 store=v1");
  await until("they are deleted", async () => !(await listNames(all)).some((name) => /^(db|till)|shared/.test(name)));
});

it("releases a removed service when the fleet goes back, and tries again at the next apply, which keeps a pin and a pause", async () => {
  await up({ db: "v1", till: "v1" }, "-m Good");
  await settles("db=v1 till=v1");
  await run("rollout pin app/shop --board b4");
  for (const _ of ["first", "again"]) {
    expect(await up({ till: { image: "unready", environment: ["A=1"] } })).toMatch(
      /^db removed\ntill changed\nshop is now at revision 2\n/,
    );
    await until("it is undone", async () => (await readNumber()) === 1);
    await settles("db=v1 till=v1");
    expect((await get("daemonsets,services")).items.filter(({ metadata }: Loose) => metadata.ownerReferences)).toEqual(
      [],
    );
    expect(await resolveOn("b1", "db", "till")).toEqual(["till-address"]);
  }
  await run("rollout pause app/shop");
  await up({ till: "v2" });
  expect(Object.keys((await get("project shop")).metadata.annotations)).toEqual(
    expect.arrayContaining(["bramble.io/pinned-boards", "bramble.io/rollout-paused"]),
  );
  expect(await run("rollout undo app/shop")).toContain("rolled back to revision 1 (Good)");
});

it("removes the services that a failed revision has added", async () => {
  await up({ till: "v1" });
  await settles("till=v1");
  const all = "daemonsets,services,secrets,networkpolicies,ingresses";
  const listOwn = async () => (await listNames(all)).filter((name) => !name.startsWith("shop-"));
  const before = await listOwn();
  const extra = {
    image: "v1",
    environment: ["A=1"],
    ports: ["8080:80"],
    labels: { "traefik.http.routers.extra.rule": "Host(`extra.example`)" },
  };
  await up({ extra, till: "unready" });
  expect(await listOwn()).toEqual(expect.arrayContaining(["extra", "extra-environment"]));
  await until("it is undone", async () => (await readNumber()) === 1);
  await until("only the till is left", async () => `${await listOwn()}` === `${before}`);
  await up({ extra: "v1", till: "v2" });
  await settles("extra=v1 till=v2");
});

it("lists a replicated service again if it fails as a global one", async () => {
  await up({ db: { image: "central", deploy: {} }, till: "v1" });
  await until("it runs", async () => `${await fleet.base.images()}` === "central,v1,v1,v1,v1");
  await fleet.small.pass(20_000);
  const { spec } = await get("project shop");
  await up({ db: "crashes", till: "v1" });
  await until("the DaemonSet is deleted", async () => !(await listNames("daemonsets")).includes("db"));
  await fleet.small.pass(5_000);
  expect((await get("project shop")).spec).toEqual(spec);
  expect((await get("deployment db")).metadata.ownerReferences).toBeUndefined();
  expect(await fleet.base.images()).toEqual(["central", "v1", "v1", "v1", "v1"]);
});

it("gives a retired service a selector for no board, which its pinned board and its return ignore", async () => {
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  await run("rollout pin app/shop --board b2");
  await up({ till: "v1" });
  await settles("till=v1", "db=v1 till=v1");
  const { spec, status } = await get("daemonset db");
  expect([spec.template.spec.nodeName, status.numberAvailable]).toEqual(["retired.bramble.io", 1]);
  expect(await run("rollout undo app/shop")).toContain("db: returns to the project");
  await settles("db=v1 till=v1");
  await up({ till: "v1" });
  await settles("till=v1", "db=v1 till=v1");
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  expect([await readNumber(), (await get("daemonset db")).spec.template.spec.nodeName]).toEqual([1, undefined]);
});

it("gives a retired service the placement with which it returns", async () => {
  const deploy = { mode: "global", placement: { constraints: ["node.labels.ring == canary"] } };
  await up({ db: { image: "v1", deploy }, till: "v1" });
  await fleet.small.pass(10_000);
  await run("rollout pin app/shop --board b3");
  await up({ till: "v1" });
  await fleet.small.pass(10_000);
  expect((await get("daemonset db")).spec.template.spec.nodeName).toBe("retired.bramble.io");
  await up({ db: "v1", till: "v1" });
  await run("rollout unpin app/shop --board b3");
  await settles("db=v1 till=v1");
});

it("keeps a policy that a person has set, where the file has none", async () => {
  const till = { image: "v1", deploy: { mode: "global" } };
  await up({ till });
  await run("annotate project shop -n shop --overwrite bramble.io/rollout-policy=careful");
  await up({ till: { ...till, image: "v2" } });
  expect((await get("project shop")).metadata.annotations["bramble.io/rollout-policy"]).toBe("careful");
});

it("keeps each board's own database while that service becomes a replicated one, and the reverse", async () => {
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  await run("rollout pin app/shop --board b2");
  await up({ db: { image: "central", deploy: {} }, till: "v1" });
  const countImage = async (image: string) => (await fleet.base.images()).filter((each) => each === image).length;
  await until("only b2 has its own", async () => (await countImage("v1")) === 5 && (await countImage("central")) === 1);
  expect([await resolveOn("b2", "till", "db"), await resolveOn("b1", "till", "db")]).toEqual([["db--address"], []]);
  const { items } = await get("endpointslices -l kubernetes.io/service-name=db-address");
  expect(items.flatMap(({ endpoints }: Loose) => endpoints)).toHaveLength(1);

  await run("rollout unpin app/shop --board b2");
  await until("the DaemonSet is deleted", async () => !(await listNames("daemonsets")).includes("db"));
  await run("rollout pin app/shop --board b2");
  await up({ db: "v2", till: "v1" });
  await until("three boards have their own", async () => (await countImage("v2")) === 3);
  await fleet.small.pass(10_000);
  expect(await countImage("central")).toBe(1);
  await run("rollout unpin app/shop --board b2");
  await settles("db=v2 till=v1");
});

it("retires a removed service also with the manifests of `convert`", async () => {
  const apply = async (services: Services, command = "apply") => {
    write(services);
    changeFiles(home, { "all.yaml": (await bramble(`convert ${home}/compose.yaml`)).out });
    const { out, err } = await bramble(`${command} -f ${home}/all.yaml --prune -l bramble.io/compose-project=shop`);
    return out + err;
  };
  await apply({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  await run("rollout pin app/shop --board b2");
  for (const preview of ["diff", "apply --dry-run=server"])
    expect(await apply({ till: "v1" }, preview)).toContain("daemonset.apps/db stays while a board needs it");
  expect((await get("daemonset db")).metadata.ownerReferences).toBeUndefined();
  expect(await apply({ till: "v1" })).not.toContain("pruned");
  await settles("till=v1", "db=v1 till=v1");
  expect(await apply({ till: "v1" })).not.toContain("db");
  expect(await resolveOn("b2", "till", "db")).toEqual(["db-address"]);
  await run("rollout unpin app/shop --board b2");
  await until("it is deleted", async () => !(await listNames("daemonsets,services")).some((name) => /^db/.test(name)));
});

/** Lists as `80>3000` where a board's pod of `till` is reached: through the Services of its site and name, and by host ports. */
async function listWaysIn(board: string): Promise<string[]> {
  const pod = (await fleet.base.pods()).find(({ spec }) => spec.nodeName === board);
  assert(pod !== undefined);
  const { items } = await get("services,endpointslices,ingresses,networkpolicies");
  const list = (kind: string): Loose[] => items.filter((each: Loose) => each.kind === kind);
  const backend = list("Ingress")[0]?.spec.rules[0].http.paths[0].backend.service.name;
  const ofServices = list("Service")
    .filter(({ metadata, spec }) => metadata.name === backend || spec.type === "LoadBalancer")
    .flatMap(({ metadata, spec }) =>
      list("EndpointSlice")
        .filter((slice) => slice.metadata.labels["kubernetes.io/service-name"] === metadata.name)
        .filter(({ endpoints }) => endpoints.some(({ nodeName }: Loose) => nodeName === board))
        .flatMap(({ ports = [] }) => ports)
        .map(({ name, port }) => `${spec.ports.find((each: Loose) => each.name === name).port}>${port}`),
    );
  const open = podIsolation(pod, list("NetworkPolicy"))?.ingress?.find(({ peers }) => peers === undefined)?.ports;
  const ofHost = (pod.spec.containers[0]?.ports ?? [])
    .filter(
      ({ hostPort, containerPort }) =>
        hostPort && open?.some((port) => "first" in port && port.first === containerPort),
    )
    .map(({ hostPort, containerPort }) => `${hostPort}>${containerPort}`);
  return [...ofServices, ...ofHost].sort();
}

it.each([
  ["its own networks", {}],
  ["the fleet's network", { "bramble.io/network": "fleet" }],
])("keeps each board's ports and site as in its revision, on %s", async (_, network) => {
  const till = (image: string, published: number, target: number) => ({
    till: {
      image,
      ports: [`${published}:${target}`],
      labels: { ...network, "traefik.http.routers.till.rule": "Host(`till.example.com`)" },
    },
  });
  const first = ["8080>3000", "80>3000"];
  await up(till("v1", 8080, 3000));
  await settles("till=v1");
  await up(till("crashes", 9090, 4000));
  await until("it is undone", async () => (await readNumber()) === 1);
  await settles("till=v1");
  for (const board of ["b1", "b2"]) expect(await listWaysIn(board)).toEqual(first);

  await run("rollout pin app/shop --board b2");
  await up(till("v2", 8080, 5000));
  await settles("till=v2", "till=v1");
  expect([await listWaysIn("b1"), await listWaysIn("b2")]).toEqual([["8080>5000", "80>5000"], first]);
  await up(till("v3", 9090, 4000));
  await settles("till=v3", "till=v1");
  expect([await listWaysIn("b1"), await listWaysIn("b2")]).toEqual([["80>4000", "9090>4000"], first]);

  await run("rollout unpin app/shop --board b2");
  await settles("till=v3");
  await up(till("v3", 9090, 4000));
  expect(JSON.stringify((await get("services")).items.map(({ spec }: Loose) => spec))).not.toContain("tcp-8080");
});

it("keeps a replicated service with a port of its board until that board's turn makes it global", async () => {
  const placement = { constraints: ["node.hostname == b1"] };
  const web = { image: "central", ports: ["8080:80"], deploy: { placement } };
  const readCentral = async () =>
    (await fleet.base.pods()).filter(({ spec }) => spec.containers[0]?.image === "central" && spec.nodeName);
  await up({ till: "v1", web, api: { image: "api", ports: ["81:80"], deploy: {} } });
  await until("all run", async () => (await fleet.base.pods()).length === 6);
  await fleet.small.pass(10_000);
  const global = (image: string) => ({
    till: "v1",
    web: { image, ports: ["8080:80"] },
    api: { image: "v1", ports: ["81:80"] },
  });
  const countOwn = async () => (await fleet.boards()).filter((board) => /web=v2/.test(board)).length;
  const [first] = await readCentral();
  await up(global("crashes"));
  await until("it has given way, and is back", async () =>
    (await readCentral()).some(({ metadata }) => metadata.uid !== first?.metadata.uid),
  );
  await fleet.small.pass(15_000);

  const [central] = await readCentral();
  await run("rollout pin app/shop --board b1");
  await up(global("v2"));
  await until("three boards have their own", async () => (await countOwn()) === 3);
  await fleet.small.pass(15_000);
  expect((await readCentral()).map(({ metadata }) => metadata.uid)).toEqual([central?.metadata.uid]);
  expect(await listNames("services")).toContain("api-ports");

  await run("rollout unpin app/shop --board b1");
  await until("all boards have their own", async () => (await countOwn()) === 4);
  expect(await readCentral()).toEqual([]);
  await until("they are deleted", async () => (await listNames("deployments")).length === 0);
  expect(await listNames("services")).not.toContain("api-ports");
});

it("names changes by the keys of the Compose file, and warns of nothing at `down`", async () => {
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  for (const command of ["serve", "rest"]) {
    await up({ db: "v1", till: { image: "v1", command, working_dir: "/srv" } });
    await fleet.small.pass(10_000);
  }
  const history = await run("rollout history app/shop");
  expect(history).toContain("till: command added, working_dir added");
  expect(history).toContain("till: values secret/till-environment: command");
  // The Project goes last, when the pods have ended.
  await run("delete daemonset db -n shop --wait=false");
  await fleet.small.pass(200);
  await run("delete daemonset till -n shop --wait=false");
  await fleet.small.pass(60_000);
  expect((await get("events")).items.filter(({ type }: Loose) => type === "Warning")).toEqual([]);
});

it("returns files, values and templates to a revision, under its number, also after an interruption", async () => {
  const till = (image: string, value: number) => ({ image, environment: [`A=${value}`], ports: [`808${value}:80`] });
  await up({ db: "v1", till: till("v1", 1) });
  await settles("db=v1 till=v1");
  await up({ db: "v2", till: till("v2", 2) }, "--no-deps till");
  await settles("db=v1 till=v2");
  await up({ db: "v3", extra: "v3", till: till("v3", 3) });
  await settles("db=v3 extra=v3 till=v3");
  await run("set image daemonset/db db=v4 -n shop");
  await settles("db=v4 extra=v3 till=v3");
  expect(await run("rollout undo app/shop")).toBe("db: image v4 -> v3\napplication/shop rolled back to revision 3\n");
  await settles("db=v3 extra=v3 till=v3");

  isCut = isWriteOf("till");
  expect((await bramble("rollout undo app/shop")).code).toBe(1);
  isCut = () => false;
  await fleet.small.pass(10_000);
  expect(await readNumber()).toBe(3);
  expect(await run("rollout undo app/shop")).toContain("rolled back to revision 2");
  await settles("db=v1 till=v2");
  expect([await readNumber(), atob((await get("secret till-environment")).data.A)]).toEqual([2, "2"]);

  await run("rollout undo app/shop --to-revision 1");
  await settles("db=v1 till=v1");
  expect(await readNumber()).toBe(1);
  expect(atob((await get("secret shop-compose-file")).data["compose.yaml"])).toContain("8081:80");
  expect((await bramble("rollout undo app/shop --to-revision 9")).err).toContain("choose among 1, 2, 3, 4");
  expect((await bramble("rollout undo app/shop")).err).toContain("has no earlier version");
  expect(await up({ db: "v1", till: till("v1", 1) })).toBe("shop stays at revision 1\n");
});

it("lists the ports of each board's own revision", async () => {
  const withPorts = (image: string, port: number) => ({
    api: { image, ports: [`${port + 10}:${port}`], labels: { "bramble.io/network": "fleet" } },
    till: { image, ports: [`${port}:80`] },
  });
  await up(withPorts("v1", 8090));
  await settles("api=v1 till=v1");
  await run("rollout pin app/shop --board b2");
  await up(withPorts("v2", 8091));
  await settles("api=v2 till=v2", "api=v1 till=v1");
  const rows = (await run("compose -p shop ps --format json")).trim().split("\n");
  const listPorts = (board: string) =>
    rows.map((row): Loose => JSON.parse(row)).flatMap(({ Board, Ports }) => (Board === board ? Ports : []));
  expect(listPorts("b1")).toEqual(["8101->8091/tcp", "8091->80/tcp"]);
  expect(listPorts("b2")).toEqual(["8100->8090/tcp", "8090->80/tcp"]);
});

it("keeps a revision's changed values in the history when the fleet returns to it", async () => {
  const till = (image: string, A: number, B: number) => ({ till: { image, environment: { A, B } } });
  await up(till("v1", 1, 1));
  await settles("till=v1");
  await up(till("v2", 2, 1));
  await settles("till=v2");
  await up(till("unready", 2, 2));
  await until("it is undone", async () => (await readNumber()) === 2);
  await settles("till=v2");
  const { revisions } = JSON.parse((await bramble("rollout history app/shop -o json")).out);
  expect(revisions.slice(1).map(({ changes }: Loose) => changes)).toEqual([
    ["till: image v1 -> v2, values secret/till-environment: A"],
    ["till: image v2 -> unready, values secret/till-environment: B"],
  ]);
});

it("does not take the fleet's undo for an interrupted apply", async () => {
  await up({ db: "v1", till: "v1" });
  await settles("db=v1 till=v1");
  await up({ db: "v2", till: "unready" });
  const failed = await get("project shop");
  await until("it is undone", async () => (await readNumber()) === 1);
  // A command has read the Project just before the undo, and reads the services after it.
  const send = createSender(fleet.small.test.api.asTransport(administrator));
  const view = await createProjectReader(send)(failed);
  expect([view.isPending, view.unapplied]).toEqual([true, []]);
});

it("tells of an undo by services, and not by all their objects", async () => {
  await up({ menu: { image: "v1", command: ["sh", "-c", "serve menu"] }, till: "v1" });
  await settles("menu=v1 till=v1");
  await up({ prices: "v1", till: "v1" });
  await settles("prices=v1 till=v1");
  await until("menu is deleted", async () => !(await listNames("daemonsets")).includes("menu"));
  expect((await bramble("rollout pin app/shop --board b1 --revision 1")).err).toBe(
    "bramble: nothing was pinned: revision 1 cannot run, because its service menu is gone: choose another\n",
  );
  const { out, err } = await bramble("rollout undo app/shop");
  expect(out.split("\n")).toEqual([
    "menu is created again",
    "prices is removed",
    "Also restored: Service till-address, NetworkPolicy till-networks",
    "The Compose file returns to its earlier version",
    "application/shop rolled back to revision 1",
    "",
  ]);
  expect(err.match(/value of \w+/g)).toEqual(["value of command"]);
});

it("deletes a revision's files with the last revision that names them", async () => {
  for (let number = 1; number <= 13; number += 1) await up({ till: { image: "v1", "x-note": number } });
  await fleet.small.pass(2_000);
  const named = (await get("controllerrevisions")).items.flatMap(({ data }: Loose) => data.applied?.files ?? []);
  expect(named).toHaveLength(11);
  expect(await listNames("secrets")).toEqual(["shop-compose-file", ...named.sort()]);
});

it("takes the pods along when the project is renamed, and leaves no Project behind", async () => {
  await up({ till: "v1" });
  await settles("till=v1");
  const before = await fleet.uidsOf("till");
  await up({ till: "v1" }, "-p store -n shop --force-conflicts");
  await until(
    "the pods have the new name",
    async () => (await listNames("pods -l bramble.io/project=shop.store")).length === 4,
  );
  expect([await listNames("projects"), await fleet.uidsOf("till")]).toEqual([["shop.store"], before]);
});
