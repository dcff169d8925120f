/** `bramble local` and the commands that fall back to it, beside a real agent on a simulated engine. */
import { PassThrough, Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { ApiError } from "#api/api-error.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { toErrorStatus } from "#apiserver/error-reply.ts";
import { withDeadline } from "#apiserver/storage/with-deadline.ts";
import type { CliActions } from "#cli/cli-actions.ts";
import { FleetUnreachableError } from "#lib/errors.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { NoLeaderError } from "#replication/ports.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { enginePods } from "./engine-pods.ts";
import type { LocalContext } from "./local-context.ts";

const notice = "Showing this board only (b1), not the whole fleet.\n";
const container = (name: string, rest: object = {}) => ({ name, image: "busybox:test", command: ["sleep"], ...rest });

let bench: AgentBench;
let stored: Pod[];
let executed: string[];
let printed: PassThrough;

beforeEach(async () => {
  stored = [];
  executed = [];
  bench = await agentBench({
    exec: ({ labels }, command) => {
      executed.push(`${labels[label.container]}: ${command.join(" ")}`);
      return { exitCode: command[0] === "false" ? 3 : 0, output: "said\n" };
    },
  });
  bench.board.voter.put(nodeObject);
  await bench.board.startAgent();
  bench.board.voter.connect();
});
afterEach(() => bench.board.remove());

async function start(name: string, spec: object = {}, metadata: object = {}, phase = "Running"): Promise<void> {
  const pod = podObject(name, spec, metadata);
  stored.push(podSchema.parse(pod));
  bench.board.voter.put(pod);
  await bench.settled(name, phase);
}

const runningIds = () => bench.running().map(({ id }) => id);
const idOf = (name: string) => bench.running().find(({ labels }) => labels[label.container] === name)?.id ?? "";

/** Virtual time passes while the command runs. */
async function bramble(line: string, context: Partial<LocalContext> = {}, actions: Partial<CliActions> = {}) {
  const { engine, clock } = bench;
  printed = new PassThrough();
  const pods = enginePods({
    node: "b1",
    runtime: engine,
    stored,
    clock,
    terminal: { stdin: Readable.from([Buffer.from("typed\n")]), stdout: printed, stderr: printed },
    isBrambleRunning: async () => true,
    kill: (pid) => engine.exit(engine.containers.find((one) => one.pid === pid)?.id ?? "", 137),
    ...context,
  });
  let isDone = false;
  const result = brambleCommand(line, { actions: { localPods: async () => pods, ...actions } }).finally(() => {
    isDone = true;
  });
  await eventually(`bramble ${line} ends`, () => {
    if (!isDone && /restart|frozen/.test(line)) clock.advance(500);
    return isDone;
  });
  return result;
}

const cells = (table: string, columns: number) =>
  table
    .trim()
    .split("\n")
    .map((row) => row.split(/ +/).slice(0, columns).join(" "));

describe("bramble local pods", () => {
  it("shows each pod with its state, and says that other boards are left out", async () => {
    await start("web", { containers: [container("main"), container("second")] }, { labels: { app: "web" } });
    await start(
      "done",
      { restartPolicy: "Never", containers: [container("main", { command: ["true"] })] },
      {},
      "Succeeded",
    );
    await start("crashing", { containers: [container("fails")] });
    await eventually("it has crashed twice", () => bench.restarts("crashing") === 1);
    stored.push(podSchema.parse(podObject("waiting", {}, { namespace: "shop" })));
    const { out, err } = await bramble("local pods");
    expect(cells(out, 5)).toEqual([
      "NAMESPACE NAME RUNNING STATUS RESTARTS",
      "default crashing 0/1 CrashLoopBackOff 1",
      "default done 0/1 Completed 0",
      "default web 2/2 Running 0",
      "shop waiting 0/1 Pending 0",
    ]);
    expect(err).toBe(notice);
    expect(cells((await bramble("local pods -n default -l app=web")).out, 1)).toEqual(["NAME", "web"]);
    expect(JSON.parse((await bramble("local pods web -o json")).out)).toMatchObject({
      board: "b1",
      pods: [{ name: "web", address: "10.42.1.2", containers: ["main", "second"] }],
    });
  });

  it("needs only the engine", async () => {
    await start("web");
    await bench.board.stopAgent();
    expect(cells((await bramble("local pods", { stored: [] })).out, 4)[1]).toBe("default web 1/1 Running");
    bench.engine.exit(idOf("main"), 1);
    expect(cells((await bramble("local pods", { stored: [] })).out, 4)[1]).toBe("default web 0/1 Stopped");
    for (const { id, labels } of bench.engine.containers)
      if (labels[label.role] === "app") await bench.engine.remove(id);
    expect(cells((await bramble("local pods", { stored: [] })).out, 4)[1]).toBe("default web 0/0 Pending");
  });

  it("gives up on a frozen engine", async () => {
    const runtime = Object.create(bench.engine, { list: { value: () => new Promise(() => {}) } });
    const { code, err } = await bramble("local pods frozen", { runtime });
    expect([code, err]).toEqual([1, expect.stringContaining("the container engine has not answered within 15 s")]);
  });

  it("does not guess between namespaces", async () => {
    await start("web");
    stored.push(podSchema.parse(podObject("web", {}, { namespace: "shop", uid: "other" })));
    expect((await bramble("local exec web -- true")).err).toContain("choose one with -n default or -n shop");
    expect((await bramble("local logs web -n lab")).err).toContain("in namespace lab: use -n default or -n shop");
    expect((await bramble("local logs nobody")).err).toContain('there is no pod "nobody" on this board');
    expect(executed).toEqual([]);
  });
});

describe("bramble local logs and exec", () => {
  it("reads the chosen container, its last lines, and its predecessor", async () => {
    await start("web", { containers: [container("main"), container("second")] });
    for (const line of ["one", "two"]) bench.engine.print(idOf("main"), line);
    bench.engine.print(idOf("second"), "other");
    expect((await bramble("local logs web")).out).toBe("one\ntwo\n");
    expect((await bramble("local logs pod/web --tail 1")).out).toBe("two\n");
    expect((await bramble("local logs web --limit-bytes 2")).out).toBe("on");
    expect((await bramble("local logs web -c second --prefix")).out).toBe("[pod/web/second] other\n");
    expect((await bramble("local logs web -c third")).err).toContain("use one of main, second");
    await bramble("local restart web");
    expect((await bramble("local logs web")).out).toBe("");
    expect((await bramble("local logs web --previous")).out).toBe("one\ntwo\n");
  });

  it("runs a command with its input and exit code, in the default container", async () => {
    const annotations = { "kubectl.kubernetes.io/default-container": "second" };
    await start("web", { containers: [container("main"), container("second")] }, { annotations });
    expect((await bramble("local exec web -i -- false now")).code).toBe(3);
    expect(executed).toEqual(["second: false now"]);
    expect(String(printed.read(printed.readableLength))).toBe("said\ntyped\n");
    expect((await bramble("local exec web -t -- sh")).err).toContain("-t needs a terminal");
  });
});

describe("bramble local restart", () => {
  it("runs the hook, replaces the containers and keeps the sandbox", async () => {
    await start("web", {
      containers: [container("main", { lifecycle: { preStop: { exec: { command: ["flush"] } } } })],
    });
    const [sandbox, before] = runningIds();
    expect(await bramble("local restart web")).toMatchObject({ code: 0, out: "Pod default/web runs again.\n" });
    expect(executed).toEqual(["main: flush"]);
    expect(runningIds()).toEqual([sandbox, expect.not.stringContaining(before ?? "")]);
  });

  it("waits for the back-off, and asks before it stops a pod for minutes", async () => {
    await start("web");
    await bramble("local restart web");
    for (const backoff of ["10s", "20s", "40s"]) {
      const { code, err } = await bramble("local restart web");
      expect([code, err]).toEqual([0, expect.stringContaining(`after its back-off of ${backoff}`)]);
    }
    const before = runningIds();
    expect((await bramble("local restart web")).err).toContain("would keep it stopped for 80s");
    expect(runningIds()).toEqual(before);
  });

  it("reports a container that ends again", async () => {
    await start("crashing", { containers: [container("fails")] });
    const { code, err } = await bramble("local restart crashing");
    expect([code, err]).toEqual([1, expect.stringContaining("was started again, but ended with exit code 1")]);
  });

  it.each<[string, string, object, Partial<LocalContext>]>([
    ["restartPolicy Never", " --force", { restartPolicy: "Never" }, {}],
    ["only after a failure", "", { restartPolicy: "OnFailure" }, {}],
    ["has no specification", "", {}, { stored: [] }],
    ["bramble does not run", " --force", {}, { isBrambleRunning: async () => false }],
    ["bramble does not answer", "", {}, { isBrambleRunning: () => new Promise(() => {}) }],
  ])("stops nothing that may not start again: %s", async (reason, flags, spec, context) => {
    await start("web", spec);
    const before = runningIds();
    const { code, err } = await bramble(`local restart web${flags}`, context);
    expect([code, err]).toEqual([1, expect.stringContaining(reason)]);
    expect(runningIds()).toEqual(before);
  });

  it("does not let a Job succeed whose program exits with 0 when it is asked to stop", async () => {
    await start("job", { restartPolicy: "OnFailure", containers: [container("polite")] });
    expect((await bramble("local restart job --force")).code).toBe(0);
    await eventually("it has restarted", () => bench.restarts("job") === 1);
    expect(bench.statusOf("job")?.phase).toBe("Running");
  });
});

describe("commands for the fleet, on a board that cannot ask it", () => {
  const noVoter = new FleetUnreachableError("no voter answers");
  const failing = (error: unknown, isRoot = true): Partial<CliActions> => ({
    connect: () => Promise.reject(error),
    exec: () => Promise.reject(error),
    boardOfFleet: async () => ({ namespace: "default", isRoot }),
  });
  const refusal = (thrown: unknown) => {
    const { code, status } = toErrorStatus(thrown, silentLogger);
    return ApiError.fromReply(code, status);
  };
  beforeEach(() => start("web"));

  it("fall back when no voter answers, or a voter has no majority", async () => {
    const late = await withDeadline(systemClock, 1, undefined, () => new Promise(() => {})).catch((error) => error);
    for (const error of [noVoter, refusal(new NoLeaderError()), refusal(late)]) {
      const { code, out, err } = await bramble("get pods", {}, failing(error));
      expect([code, err]).toEqual([0, `warning: ${error.message}\n${notice}`]);
      expect(cells(out, 3)).toEqual(["NAME RUNNING STATUS", "web 1/1 Running"]);
    }
  });

  it("fall back for logs and exec, in the namespace that was meant", async () => {
    bench.engine.print(idOf("main"), "one");
    expect((await bramble("logs web", {}, failing(noVoter))).out).toBe("one\n");
    expect((await bramble("exec web -- false", {}, failing(noVoter))).code).toBe(3);
    expect((await bramble("exec web -n shop -- true", {}, failing(noVoter))).code).toBe(1);
    expect(executed).toEqual(["main: false"]);
  });

  it.each([
    ...["-o json", "-o yaml", "-o name", "--no-headers", "--ignore-not-found", "-w", "--field-selector a=b"].map(
      (flags) => `get pods ${flags}`,
    ),
    ...["get nodes", "get pods,nodes", "get pod/web node/b1", "logs deployment/web", "delete pod web", "voters list"],
  ])("fail and name the local commands: %s", async (line) => {
    const err = expect.stringMatching(/^bramble: no voter answers; .*`bramble local pods`.*\n$/);
    expect(await bramble(line, {}, failing(noVoter))).toEqual({ code: 1, out: "", err });
  });

  it("tell other users to use sudo", async () => {
    const err = expect.stringContaining("`sudo bramble local pods`");
    expect(await bramble("get pods", {}, failing(noVoter, false))).toEqual({ code: 1, out: "", err });
  });

  it("fail as ever for other errors, and on other machines", async () => {
    const away = ApiError.serviceUnavailable("board b2 is not connected");
    expect((await bramble("exec web -- true", {}, failing(away))).err).toBe(`bramble: ${away.message}\n`);
    const elsewhere = { ...failing(noVoter), boardOfFleet: async () => undefined };
    expect(await bramble("get pods", {}, elsewhere)).toEqual({ code: 1, out: "", err: "bramble: no voter answers\n" });
  });
});
