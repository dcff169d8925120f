/** One board with a Project of several services. The test acts as the leader. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { type RolloutBench, rolloutBench } from "#test/support/capabilities/rollouts/board/rollout-bench.ts";
import { nextVersionCondition } from "../contract/next-version.ts";
import { mayStopCondition, passedTurnCondition } from "../contract/not-now-names.ts";
import { siblingTimeoutMs } from "./choose-good-pods.ts";

let bench: RolloutBench;
/** The images that ran together, after each start of a container. */
let together: string[];

beforeEach(async () => {
  bench = await rolloutBench();
  together = [];
  const start = bench.engine.start.bind(bench.engine);
  bench.engine.start = async (id) => {
    await start(id);
    together.push(running());
  };
});
afterEach(() => bench.board.remove());

interface Copy {
  readonly version: string;
  readonly services: readonly string[];
  readonly trial?: object;
}
const first: Copy = { version: "one", services: ["db", "printer", "till"] };
const second: Copy = { version: "two", services: ["db", "labels", "till"], trial: { deadlineSeconds: 300 } };
const revisionOne = "db:1 printer:1 till:1";

/** The pod `db-1` has the image `db:1`. `marks` are annotations without their prefix. */
function pod(name: string, copy: Copy | undefined, marks: Record<string, unknown> = {}, metadata: object = {}) {
  const [service = "", tag = ""] = name.split("-");
  const { joined, ...others } = marks;
  const all = {
    trial: copy?.trial ?? {},
    ...(copy && { "board-copy": { services: copy.services, joined } }),
    ...others,
  };
  const asText = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  const image = `${/^\d/.test(tag) ? service : "sensor"}:${tag}`;
  return podObject(
    name,
    { containers: [{ name: service, image }] },
    {
      labels: {
        [appNameLabel]: service,
        "controller-revision-hash": tag,
        ...(copy && { "bramble.io/project": "shop", "bramble.io/project-version": copy.version }),
      },
      annotations: Object.fromEntries(Object.entries(all).map(([key, value]) => [`bramble.io/${key}`, asText(value)])),
      ownerReferences: [{ apiVersion: "apps/v1", kind: "DaemonSet", name: service, uid: service, controller: true }],
      ...metadata,
    },
  );
}

const put = (...pods: ReturnType<typeof pod>[]) => bench.board.voter.put(...pods);
const remove = (...names: string[]) => bench.board.voter.remove(...names.map((name) => `Pod default/${name}`));
const running = () => bench.images().toSorted().join(" ");
const runs = (images: string) => bench.until(`${images} run`, () => running() === images);
const idOf = (image: string) => bench.apps().find(({ labels }) => labels[label.image] === image)?.id;
const deleted = () => ({ deletionTimestamp: formatTime(bench.clock.nowMs() + 1_000), deletionGracePeriodSeconds: 1 });
const joined = (crashes = 0) => ({ joined: { at: formatTime(bench.clock.nowMs()), crashes } });
const ends = (...names: string[]) => ({ turn: { ends: names.map((name) => `uid-${name}`) } });
const setLink = (hasLink: boolean) => Object.assign(bench.world, { hasLink: () => hasLink });
const condition = (name: string, type: string) => findCondition(bench.statusOf(name)?.conditions, type);
const reasonOf = (name: string) => bench.statusOf(name)?.reason;
const listSaved = async () =>
  (await bench.board.store.loadSaved())
    .flatMap(({ kind, spec }) => (kind === "GoodPod" ? Object(spec).pod.metadata.name : []))
    .sort();

async function runFirst(marks: Record<string, Record<string, unknown>> = {}): Promise<void> {
  put(...first.services.map((name) => pod(`${name}-1`, first, marks[name])));
  await runs(revisionOne);
  await bench.pass(4_000);
}

/** Ends the database and the printer, and gives the till, which stays, the next version. */
async function endFirst(next = second, till: Record<string, unknown> = joined()): Promise<void> {
  put(
    pod("till-1", first, ends("db-1", "printer-1")),
    pod("db-1", first, {}, deleted()),
    pod("printer-1", first, {}, deleted()),
  );
  await bench.until("they are gone", () =>
    ["db-1", "printer-1"].every((name) => bench.board.voter.isGone(`uid-${name}`)),
  );
  remove("db-1", "printer-1");
  put(pod("till-1", next, till));
}

const nextPod = (image: string) => ({
  images: [{ image, policy: "IfNotPresent" }],
  pullSecrets: [],
  successor: { controllerUID: image.split(":")[0], revision: "2" },
});

describe("a turn", () => {
  it("is answered once, when the images of all new pods are there", async () => {
    await runFirst();
    bench.world.pulls.length = 0;
    const announce = (sibling: string) =>
      put(
        pod("till-1", first, {
          "next-version": { version: sibling, ...nextPod("db:2"), siblings: [nextPod(sibling)] },
        }),
      );
    const answers = (reason: string) =>
      bench.until(reason, () => condition("till-1", nextVersionCondition)?.reason === reason);
    announce("sensor:missing");
    await answers("FetchFailed");
    announce("labels:2");
    await answers("Ready");
    Object.assign(bench.engine, { imageSpace: async () => ({ sizeBytes: 10, freeBytes: 0 }) });
    await bench.pass(200_000);
    await endFirst();
    put(pod("db-2", second), pod("labels-2", second));
    await runs("db:2 labels:2 till:1");
    expect(bench.world.pulls.map(({ image }) => image)).toEqual(["db:2", "sensor:missing", "labels:2"]);
  });

  it("does not begin before all its deletions have arrived, and delays no other deletion", async () => {
    await runFirst();
    const before = bench.containers();
    put(pod("till-1", first, ends("db-1", "printer-1")), pod("db-1", first, {}, deleted()));
    await bench.pass(4_000);
    setLink(false);
    await bench.pass(60_000);
    expect(bench.containers()).toEqual(before);
    setLink(true);
    put(pod("till-1", first, ends("db-1", "printer-1"), deleted()));
    await runs("db:1 printer:1");
    put(pod("printer-1", first, {}, deleted()));
    await runs("");
  });

  it("waits for the speaker's hours if it arrives after them", async () => {
    bench.board.options = { localTime: { trustedMs: () => bench.clock.nowMs(), zoneName: () => "UTC" } };
    bench.losePower();
    await runFirst();
    const next = { version: "two", images: [], pullSecrets: [], hours: { switch: ["22:00-22:15", "22:18-22:20"] } };
    setLink(false);
    await bench.pass(2_000);
    put(pod("till-1", first, { "next-version": next, ...ends("db-1", "printer-1") }));
    put(pod("db-1", first, {}, deleted()), pod("printer-1", first, {}, deleted()));
    await bench.pass(120_000);
    setLink(true);
    await bench.pass(20_000);
    expect([running(), condition("till-1", nextVersionCondition)?.reason]).toEqual([revisionOne, "OutsideSwitchHours"]);
    await runs("till:1");
    expect(formatTime(bench.clock.nowMs()).slice(11, 16)).toBe("22:18");
  });
});

describe('"not now"', () => {
  let busy: string[];
  const question = (name: string, limit = "10m") => ({ "may-stop-command": name, "may-stop-limit": limit });
  const asking = (turn?: number) => ({
    ...question("till"),
    "stop-request": { cause: "template", passesTurn: true, turn },
  });
  const answers = (name: string, reason: string | undefined) =>
    bench.until(`${reason}`, () => condition(name, mayStopCondition)?.reason === reason, 900_000);

  beforeEach(async () => {
    busy = [];
    const exec = async (_: string, command: readonly string[]) => ({
      exitCode: Number(busy.some((name) => command.includes(name))),
      output: "",
    });
    Object.assign(bench.engine, { exec });
    await runFirst({ till: question("till"), printer: question("printer", "1m") });
  });

  function giveTurn(turn: number): void {
    put(pod("till-1", first, { ...asking(turn), ...ends("db-1", "printer-1") }));
    put(pod("db-1", first, {}, deleted()), pod("printer-1", first, question("printer", "1m"), deleted()));
  }

  it("of any service holds a request on another, within that service's limit", async () => {
    busy = ["printer"];
    put(pod("db-1", first, { "stop-request": { cause: "values" } }));
    await answers("db-1", "Busy");
    expect(condition("db-1", mayStopCondition)?.message).toMatch(/^the service printer says "not now", for at most/);
    expect(await answers("db-1", "LimitReached")).toBeLessThan(70_000);
    busy = ["printer", "till"];
    await answers("db-1", "Busy");
    expect(condition("db-1", mayStopCondition)?.message).toContain("the service till");
  });

  it("of an unchanged till keeps its database at the last moment, and again in the next update", async () => {
    put(pod("till-1", first, asking()));
    await answers("till-1", "Free");
    const before = bench.containers();
    busy = ["till"];
    giveTurn(1);
    await answers("till-1", "Busy");
    busy = [];
    await answers("till-1", "Free");
    await bench.pass(30_000);
    expect([bench.containers(), condition("till-1", passedTurnCondition)?.message]).toEqual([before, "1"]);
    giveTurn(2);
    await runs("till:1");

    remove("db-1", "printer-1");
    put(pod("till-1", second, question("till")), pod("db-2", second), pod("labels-2", second));
    await answers("till-1", undefined);
    await runs("db:2 labels:2 till:1");
    busy = ["till"];
    put(pod("till-1", second, asking()));
    await answers("till-1", "Busy");
    expect(condition("till-1", passedTurnCondition)).toBeUndefined();
    busy = [];
    put(pod("till-1", second, { ...asking(1), ...ends("db-2") }), pod("db-2", second, {}, deleted()));
    await runs("labels:2 till:1");
  });

  it("does not take back a turn that has begun before a restart", async () => {
    giveTurn(1);
    await runs("till:1");
    remove("db-1");
    busy = ["till"];
    await bench.board.stopAgent();
    await bench.board.startAgent();
    bench.board.voter.connect();
    await bench.pass(10_000);
    expect(running()).toBe("till:1");
  });
});

describe("a board that goes back alone", () => {
  const isMixed = (images: string) => /db:1|printer:1/.test(images) && /db:2|labels:2|sensor/.test(images);

  it("restores the whole revision, keeps the unchanged pod, and tells of the failed pod first", async () => {
    await runFirst();
    const till = idOf("till:1");
    await endFirst();
    put(pod("db-2", second), pod("labels-crashes", second));
    await bench.until("they have begun", () => idOf("db:2") !== undefined);
    setLink(false);
    await runs(revisionOne);
    setLink(true);
    await bench.until("it is reported", () => reasonOf("labels-crashes") === "WentBack");
    expect(bench.statusOf("labels-crashes")?.message).toBe(
      "in the service labels, container labels crashed 3 times, last with exit code 7",
    );
    await bench.pass(8_000);
    expect(reasonOf("db-2")).toBeUndefined();
    put({ ...pod("labels-crashes", second), status: bench.statusOf("labels-crashes") } as ReturnType<typeof pod>);
    await bench.until("the sibling is reported", () => reasonOf("db-2") === "WentBackInVain");

    remove("db-2", "labels-crashes");
    put(pod("db-2-again", second));
    await bench.pass(20_000);
    expect(running()).toBe(revisionOne);
    const download = Promise.withResolvers<void>();
    bench.world.download = download.promise;
    put(pod("labels-2", second));
    await bench.pass(20_000);
    expect(running()).toBe(revisionOne);
    download.resolve();
    await runs("db:2 labels:2 till:1");
    expect([idOf("till:1"), together.filter(isMixed)]).toEqual([till, []]);
  });

  it.each([
    ["none of the new pods", []],
    ["one of the new pods", ["db-2"]],
  ])("needs no policy if its link drops after %s, also over a power cut", async (_, arrived) => {
    const next = { ...second, trial: {} };
    await runFirst();
    await endFirst(next);
    put(...arrived.map((name) => pod(name, next)));
    await bench.pass(4_000);
    setLink(false);
    await runs(revisionOne);
    bench.losePower();
    await bench.pass(60_000);
    expect([running(), together.filter(isMixed)]).toEqual([revisionOne, []]);
  });

  it("starts its stand-ins in the order of depends_on", async () => {
    const lifecycle = { containers: { db: { startsAfter: { "printer/printer": "started" } } } };
    await runFirst({ db: { lifecycle, "starts-after": "printer/printer" }, printer: { lifecycle: {} } });
    await endFirst();
    await bench.pass(2_000);
    together = [];
    setLink(false);
    await runs(revisionOne);
    expect([...new Set(together)].filter((images) => images !== "till:1")).toEqual(["printer:1 till:1", revisionOne]);
  });

  it("counts the crashes of an unchanged service beside the new pods, and not its earlier ones", async () => {
    async function crashTill(times: number): Promise<void> {
      for (let count = 0; count < times; count += 1) {
        await bench.until("the till runs", () => idOf("till:1") !== undefined);
        bench.engine.exit(idOf("till:1") ?? "", 3);
        await bench.pass(2_000);
      }
    }
    await runFirst();
    await crashTill(3);
    await bench.pass(900_000);
    await endFirst(second, joined(3));
    put(pod("db-2", second), pod("labels-2", second));
    await runs("db:2 labels:2 till:1");
    setLink(false);
    await bench.pass(20_000);
    await crashTill(2);
    await bench.pass(8_000);
    expect(idOf("db:2")).toBeDefined();
    await crashTill(1);
    await runs(revisionOne);
    setLink(true);
    await bench.until("it is reported", () => reasonOf("db-2") === "WentBack");
    expect([bench.statusOf("db-2")?.message, reasonOf("till-1")]).toEqual([
      expect.stringContaining("service till"),
      undefined,
    ]);
  });

  it("saves the services beside a broken one and an absent one, which then count against no revision", async () => {
    const services = ["db", "printer", "scale", "till"];
    const one = { ...first, services };
    put(pod("db-1", one), pod("printer-crashes", one), pod("till-1", one));
    await bench.pass(siblingTimeoutMs - 20_000);
    expect(await listSaved()).toEqual([]);
    await bench.pass(40_000);
    expect(await listSaved()).toEqual(["db-1", "printer-crashes", "till-1"]);
    const two = { ...second, services };
    remove("db-1");
    put(pod("printer-crashes", two, joined()), pod("till-1", two, joined()), pod("db-2", two));
    await runs("db:2 till:1");
    setLink(false);
    await bench.pass(400_000);
    expect(running()).toBe("db:2 till:1");
  });

  it("keeps the good pods from before the Project, and the services that had none", async () => {
    const { trial = {} } = second;
    const unsaved = pod("till-1", undefined);
    put(pod("db-1", undefined), { ...unsaved, metadata: { ...unsaved.metadata, annotations: {} } as never });
    await runs("db:1 till:1");
    await bench.pass(4_000);
    const till = idOf("till:1");
    remove("db-1");
    put(pod("db-crashes", undefined, { trial }));
    await bench.pass(4_000);
    const adopted = { version: "two", services: ["db", "till"], trial };
    put(pod("db-crashes", adopted), pod("till-1", adopted));
    await bench.pass(4_000);
    setLink(false);
    await runs("db:1 till:1");
    expect(idOf("till:1")).toBe(till);
  });
});
