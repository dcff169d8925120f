/** Compose services on a real agent with a simulated engine: restarts, order and health checks. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ExtensionHost } from "#agent/extension.ts";
import { label } from "#agent/pod/observed-pod.ts";
import { type ContainerOrder, containerOrderAnnotation } from "#api/rules/container-order.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { converted, convertToPod } from "#test/support/capabilities/compose/contract/converted.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { healthyCondition } from "../../contract/lifecycle.ts";

const healthCheck = {
  command: ["check"],
  intervalSeconds: 600,
  timeoutSeconds: 0,
  retries: 1,
  startPeriodSeconds: 0,
  startIntervalSeconds: 0,
};

let bench: AgentBench;
let isHealthy: boolean;
let hasShell: boolean;
/** Each command and each stop of a container, with whether the pod had its network then. */
let history: string[];

beforeEach(async () => {
  isHealthy = false;
  hasShell = true;
  history = [];
  const record = (text: string) => history.push(bench.board.network.attached.size > 0 ? text : `${text} offline`);
  bench = await agentBench({
    images: ["plain", "checked"],
    describeImage: (name) => (name === "checked" ? { healthCheck } : {}),
    exec(_, command) {
      record(command.join(" "));
      if (command[0] === "/bin/sh" && !hasShell) throw new Error("/bin/sh: no such file or directory");
      return { exitCode: isHealthy || command.at(-1) === ":" ? 0 : 1, output: command.join(" ") };
    },
    // Like most servers, these answer SIGTERM with the status 0.
    endsWith({ labels }) {
      record(`stop ${labels[label.container]}`);
      return 0;
    },
  });
  bench.board.voter.put(nodeObject);
  await bench.board.startAgent();
  bench.board.voter.connect();
});
afterEach(() => bench.board.remove());

function apply(services: string): void {
  const { metadata, spec, secrets } = convertToPod(`services: {${services}}`);
  bench.board.voter.put(...secrets, podObject("pod", spec, metadata));
}

const findRunning = (name: string) => bench.running().find(({ labels }) => labels[label.container] === name);
const findStatus = (name: string) => bench.statusOf("pod")?.containerStatuses?.find((each) => each.name === name);
const listEvents = () => bench.board.voter.eventMessages.join();
const untilRuns = (name: string) => bench.advanceUntil(`${name} runs`, () => findRunning(name) !== undefined);
const untilCondition = (type: string, status: string | undefined) =>
  bench.advanceUntil(`${type} is ${status}`, () => bench.conditionsOf("pod")[type] === status);

async function exit(name: string, exitCode: number): Promise<void> {
  await untilRuns(name);
  bench.engine.exit(findRunning(name)?.id ?? "", exitCode);
}

/** Lets more time pass than any back-off takes. */
const waitTenMinutes = () => passTime(bench.clock, 600_000, 30_000);

async function restartBoard(how: "reboot" | "power cut", hasLink = true): Promise<void> {
  const { board, engine } = bench;
  if (how === "reboot") await board.shutDownPods();
  await board.stopAgent();
  engine.losePower();
  engine.comeBack();
  board.facts = { ...board.facts, bootId: `${board.facts.bootId}+` };
  await board.startAgent();
  if (hasLink) board.voter.connect();
  await bench.advanceUntil("the pod has a sandbox", () => bench.running().length > 0);
}

describe("restart", () => {
  it("starts a server again that was halted because its standby might take over", async () => {
    const opened = Promise.withResolvers<ExtensionHost>();
    await bench.board.stopAgent();
    const keepHost = (host: ExtensionHost) => {
      opened.resolve(host);
      return {};
    };
    bench.board.options = { ...bench.board.options, furtherExtensions: [keepHost] };
    await bench.board.startAgent();
    bench.board.voter.connect();
    apply("a: {image: plain, expose: [80]}");
    await untilRuns("a");
    const halting = (await opened.promise).haltPod("uid-pod");
    await bench.advanceUntil("it runs again", () => findStatus("a")?.restartCount === 1);
    await halting;
    expect(findRunning("a")).toBeDefined();
  });

  it("does not repeat a script that has succeeded, even after a reboot, and its pod is Ready", async () => {
    apply("a: {image: plain}");
    await exit("a", 1);
    await exit("a", 0);
    await waitTenMinutes();
    await restartBoard("reboot");
    await waitTenMinutes();
    expect(findRunning("a")).toBeUndefined();
    expect(findStatus("a")).toMatchObject({ restartCount: 1, state: { terminated: { reason: "Completed" } } });
    expect(bench.conditionsOf("pod")["Ready"]).toBe("True");
  });

  it("does not repeat a script whose container was pruned, also after a power cut", async () => {
    apply("a: {image: plain}");
    await exit("a", 0);
    await bench.advanceUntil("it is completed", () => findStatus("a")?.state.terminated !== undefined);
    await bench.prune();
    await waitTenMinutes();
    await restartBoard("power cut");
    await waitTenMinutes();
    expect(bench.engine.containers.map(({ labels }) => labels[label.role])).toEqual(["sandbox"]);
    expect(findStatus("a")).toMatchObject({ restartCount: 0, state: { terminated: { reason: "Completed" } } });
    expect(bench.conditionsOf("pod")["Ready"]).toBe("True");
  });

  it.each([
    ['"no"', [1]],
    ["on-failure", [1, 1, 1, 0]],
    ["on-failure:2", [1, 1, 1]],
  ])("%s leaves a server ended after the statuses %j, and not Ready", async (policy, exitCodes) => {
    apply(`a: {image: plain, expose: [80], restart: ${policy}}`);
    for (const exitCode of exitCodes) await exit("a", exitCode);
    await waitTenMinutes();
    expect(findRunning("a")).toBeUndefined();
    expect(findStatus("a")).toMatchObject({ restartCount: exitCodes.length - 1, state: { terminated: {} } });
    expect(bench.conditionsOf("pod")["Ready"]).toBe("False");
  });

  it("unless-stopped starts a service again after the status 0", async () => {
    apply("a: {image: plain, restart: unless-stopped}");
    await exit("a", 0);
    await untilRuns("a");
  });

  it.each(["", 'restart: "no", expose: [80]', "restart: on-failure"])(
    "with {%s}, a service that ran comes back with its board",
    async (keys) => {
      apply(`a: {image: plain, ${keys}}`);
      for (const how of ["reboot", "power cut"] as const) {
        await untilRuns("a");
        await restartBoard(how);
      }
      await untilRuns("a");
    },
  );
});

it.each([
  [true, expect.stringMatching(/^\/bin\/sh -c eval /)],
  [false, "ping it's hunter2"],
])("a health check with a secret value runs, and no event has it (with a shell: %s)", async (withShell, command) => {
  hasShell = withShell;
  const text = 'services: {a: {image: plain, healthcheck: {test: [CMD, ping, "$PW"], interval: 1s, retries: 1}}}';
  const { find, template } = converted({ "compose.yaml": text, ".env": "PW=it's hunter2" }, { namespace: "default" });
  bench.board.voter.put(find("Secret", "a-environment"));
  bench.board.voter.put(podObject("pod", template("a").spec, { annotations: { "bramble.io/lifecycle": "{}" } }));
  await untilCondition(healthyCondition, "False");
  isHealthy = true;
  await untilCondition("Ready", "True");
  expect(history.at(-1)).toEqual(command);
  await bench.advanceUntil("the failure is reported", () => listEvents().includes("probe failed"));
  expect(listEvents()).not.toContain("hunter2");
});

describe("an image's HEALTHCHECK", () => {
  it("decides whether the pod is Ready, with the service's timings", async () => {
    apply("a: {image: checked, healthcheck: {interval: 2s, retries: 2}}");
    await untilCondition(healthyCondition, "False");
    expect(bench.conditionsOf("pod")["Ready"]).toBe("False");
    isHealthy = true;
    await untilCondition("Ready", "True");
    expect(bench.conditionsOf("pod")[healthyCondition]).toBeUndefined();
    expect(bench.restarts("pod")).toBe(0);
  });

  it("runs at start_interval until it first passes, and no failure counts until then", async () => {
    apply("a: {image: checked, healthcheck: {start_period: 9m, start_interval: 1s}}");
    await bench.advanceUntil("it has run five times", () => history.length >= 5);
    expect(bench.conditionsOf("pod")[healthyCondition]).toBeUndefined();
    isHealthy = true;
    await untilCondition("Ready", "True");
    const count = history.length;
    await passTime(bench.clock, 60_000);
    expect(history).toHaveLength(count);
  });

  it("can be disabled, without a restart", async () => {
    apply("a: {image: checked, healthcheck: {interval: 1s}}");
    await untilCondition(healthyCondition, "False");
    apply("a: {image: checked, healthcheck: {disable: true}}");
    await untilCondition("Ready", "True");
    expect(bench.restarts("pod")).toBe(0);
  });
});

describe("services behind a VPN", () => {
  const vpn = "vpn: {image: checked, restart: always, healthcheck: {interval: 1s, retries: 5}}";
  const client = (name: string, dependency = "vpn: {condition: service_healthy}") =>
    `${name}: {image: plain, network_mode: "service:vpn", depends_on: {${dependency}}}`;

  async function expectWaitForTunnel(): Promise<void> {
    await untilRuns("vpn");
    await waitTenMinutes();
    expect([findRunning("a"), findRunning("b")]).toEqual([undefined, undefined]);
    isHealthy = true;
    await untilRuns("a");
    await untilRuns("b");
    isHealthy = false;
  }

  it("wait for it at their first start, after its crash and after a power cut, and never run without it", async () => {
    const listStops = () => history.splice(0).filter((line) => line.startsWith("stop"));
    apply(`${vpn}, ${client("a")}, ${client("b")}`);
    await bench.advanceUntil(
      "a waits",
      () => findStatus("a")?.state.waiting?.message === "waiting until vpn is healthy",
    );
    await expectWaitForTunnel();
    await exit("vpn", 1);
    await expectWaitForTunnel();
    expect(listStops().sort()).toEqual(["stop a offline", "stop b offline"]);
    expect(bench.board.network.attached.size).toBe(1);
    await restartBoard("power cut");
    await expectWaitForTunnel();
    await bench.board.shutDownPods();
    expect(listStops().slice(2, 3)).toEqual(["stop vpn"]);
  });

  it("start without a healthy VPN only if it is not required", async () => {
    apply(`${vpn}, ${client("a")}, ${client("b", "vpn: {condition: service_healthy, required: false}")}`);
    await untilRuns("b");
    expect(history.length).toBeGreaterThanOrEqual(5);
    expect(findRunning("a")).toBeUndefined();
  });

  it("wait for one another's completion", async () => {
    isHealthy = true;
    apply(`${vpn}, ${client("a")}, ${client("b", "a: {condition: service_completed_successfully}")}`);
    await untilRuns("a");
    await waitTenMinutes();
    expect(findRunning("b")).toBeUndefined();
    await exit("a", 0);
    await untilCondition("Ready", "True");
    expect(findRunning("b")).toBeDefined();
  });
});

it("restarts a service whose post_start hook has failed, and runs the hooks in order", async () => {
  hasShell = false;
  apply("a: {image: plain, post_start: [{command: one}, {command: two, environment: {A: b c}}]}");
  await bench.advanceUntil("it is stopped", () => history.includes("stop a"));
  isHealthy = true;
  await bench.advanceUntil("both hooks have run", () => history.includes("two"));
  expect(history.filter((each) => !each.startsWith("/bin/sh")).slice(-3)).toEqual(["stop a", "one", "two"]);
});

it("does not let a hook change the user of a container with runAsNonRoot", async () => {
  const { metadata, spec, secrets } = convertToPod(
    "services: {a: {image: plain, user: '5', post_start: [{command: id, user: root}]}}",
  );
  bench.board.voter.put(...secrets, podObject("pod", { ...spec, securityContext: { runAsNonRoot: true } }, metadata));
  await bench.advanceUntil("it is refused", () =>
    /cannot change the user/.test(findStatus("a")?.state.waiting?.message ?? ""),
  );
  expect(history).not.toContain("id");
});

describe("depends_on among global services", () => {
  const db = "db: {image: checked, restart: always, healthcheck: {interval: 5s, retries: 100}, deploy: {mode: global}}";
  const migrate = "migrate: {image: plain, deploy: {mode: global}}";
  const till = (dependency: string) =>
    `till: {image: plain, restart: always, deploy: {mode: global}, depends_on: {${dependency}}}`;
  const afterDb = `${db}, ${till("db: {condition: service_healthy}")}`;
  const afterMigration = (more = "") =>
    `${migrate}, ${till(`migrate: {condition: service_completed_successfully, ${more}}`)}`;

  /** Gives the board a pod of the service `app`. */
  function bind(services: string, app: string, name = app, more = {}): void {
    const { metadata, spec } = converted(`services: {${services}}`).find("DaemonSet", app);
    const { labels, annotations } = spec.template.metadata;
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "DaemonSet", name: app, uid: app, controller: true }];
    const own = { labels, annotations: { ...annotations, ...metadata.annotations }, ownerReferences, ...more };
    bench.board.voter.put(podObject(name, spec.template.spec, own));
  }

  function order(services: string, app: string, action: ContainerOrder["action"], more = {}): void {
    const { metadata, spec } = converted(`services: {${services}}`).find("DaemonSet", app);
    const given = containerOrderAnnotation.entry({ action, serial: "1", ...more });
    bind(services, app, app, {
      annotations: { ...spec.template.metadata.annotations, ...metadata.annotations, ...given },
    });
  }

  async function expectWait(message: string): Promise<void> {
    await passTime(bench.clock, 60_000, 5_000);
    expect(findRunning("till")).toBeUndefined();
    expect(bench.statusOf("till")?.containerStatuses?.[0]?.state.waiting?.message).toBe(message);
  }

  async function startBoth(): Promise<void> {
    isHealthy = true;
    for (const app of ["db", "till"]) bind(afterDb, app);
    await untilRuns("till");
  }

  it("waits for the board's own database to come, and to be healthy", async () => {
    bind(afterDb, "till");
    await expectWait("waiting until db is healthy, but this board has no pod of it");
    bind(afterDb, "db");
    await expectWait("waiting until db is healthy");
    isHealthy = true;
    await untilRuns("till");
  });

  it("does not start against a healthy database that is ending", async () => {
    isHealthy = true;
    const slow = afterDb.replace("db: {", "db: {stop_grace_period: 1h, ");
    bind(slow, "db");
    await bench.advanceUntil("db is Ready", () => bench.conditionsOf("db")["Ready"] === "True");
    bind(slow, "db", "db", { deletionTimestamp: "2030-01-01T00:00:00Z" });
    bind(slow, "till");
    await passTime(bench.clock, 60_000, 5_000);
    expect(bench.engine.containers.map(({ labels }) => labels[label.container])).not.toContain("till");
    bind(slow, "db", "db-next");
    await untilRuns("till");
  });

  it.each(["reboot", "power cut"] as const)("waits again after a %s without a link", async (how) => {
    await startBoth();
    isHealthy = false;
    await restartBoard(how, false);
    await untilRuns("db");
    await passTime(bench.clock, 60_000, 5_000);
    expect(findRunning("till")).toBeUndefined();
    isHealthy = true;
    await untilRuns("till");
  });

  it("waits again after `compose stop` and `start`", async () => {
    await startBoth();
    for (const app of ["db", "till"]) order(afterDb, app, "stop");
    await bench.advanceUntil("both have stopped", () => !findRunning("db") && !findRunning("till"));
    isHealthy = false;
    for (const app of ["db", "till"]) order(afterDb, app, "start");
    await expectWait("waiting until db is healthy");
    isHealthy = true;
    await untilRuns("till");
  });

  it("waits after `compose stop` and `start`, if it was in its back-off", async () => {
    await startBoth();
    for (const _ of [1, 2]) await exit("till", 1);
    await bench.advanceUntil(
      "it backs off",
      () => bench.statusOf("till")?.containerStatuses?.[0]?.state.waiting?.reason === "CrashLoopBackOff",
    );
    for (const app of ["db", "till"]) order(afterDb, app, "stop");
    await bench.advanceUntil("db has stopped", () => !findRunning("db"));
    order(afterDb, "till", "start");
    await expectWait("waiting until db is healthy, but it is stopped: start it with `bramble compose start`");
  });

  it("does not wait for ever for an optional service that is stopped", async () => {
    const optional = `${db}, ${till("db: {condition: service_healthy, required: false}")}`;
    order(optional, "db", "stop");
    bind(optional, "till");
    await passTime(bench.clock, 20_000, 1_000);
    await untilRuns("till");
  });

  describe("with a migration between the database and the till", () => {
    const chain = `${db}, ${afterMigration()}`.replace(
      "migrate: {image",
      "migrate: {depends_on: {db: {condition: service_healthy}}, image",
    );
    const apps = ["till", "migrate", "db"];
    beforeEach(async () => {
      isHealthy = true;
      for (const app of apps) bind(chain, app);
      await exit("migrate", 0);
      await untilRuns("till");
    });

    it.each([false, true])("a start waits for the database, and repeats the migration: %s", async (repeats) => {
      for (const app of apps) order(chain, app, "stop");
      await bench.advanceUntil("all have stopped", () => !findRunning("db") && !findRunning("till"));
      isHealthy = false;
      for (const app of apps) {
        order(chain, app, "start", { repeats });
        await passTime(bench.clock, 2_000, 500);
      }
      await expectWait(repeats ? "waiting until migrate has completed" : "waiting until db is healthy");
      expect(findRunning("migrate")).toBeUndefined();
      isHealthy = true;
      if (repeats) await exit("migrate", 0);
      await untilRuns("till");
      expect(bench.statusOf("migrate")?.containerStatuses?.[0]?.restartCount).toBe(repeats ? 1 : 0);
    });

    it("a boot waits for the database", async () => {
      isHealthy = false;
      await restartBoard("power cut");
      await expectWait("waiting until db is healthy");
      isHealthy = true;
      await untilRuns("till");
    });
  });

  it("starts a crashed container again while its database is down", async () => {
    await startBoth();
    isHealthy = false;
    await exit("db", 1);
    await exit("till", 1);
    await bench.advanceUntil("it runs again", () => bench.statusOf("till")?.containerStatuses?.[0]?.restartCount === 1);
  });

  it("waits for a database that waits itself, if it only has to start", async () => {
    const chain = `${migrate}, ${till("db: {condition: service_started}")}, db: {image: plain, deploy: {mode: global}, depends_on: {migrate: {condition: service_completed_successfully}}}`;
    for (const app of ["migrate", "db", "till"]) bind(chain, app);
    await expectWait("waiting until db has started");
    await exit("migrate", 0);
    await untilRuns("till");
  });

  it("waits for the board's migration, which a boot does not repeat", async () => {
    for (const app of ["migrate", "till"]) bind(afterMigration(), app);
    await expectWait("waiting until migrate has completed");
    await exit("migrate", 0);
    await untilRuns("till");
    await restartBoard("power cut", false);
    await untilRuns("till");
    expect(findRunning("migrate")).toBeUndefined();
  });

  it("says that a migration has failed, and goes on if it is optional", async () => {
    for (const app of ["migrate", "till"]) bind(afterMigration(), app);
    await exit("migrate", 1);
    await expectWait("waiting until migrate has completed, but it has failed on this board: read its log");
    bind(afterMigration("required: false"), "till");
    await untilRuns("till");
  });

  it("does not wait for ever for an optional service that the board lacks", async () => {
    bind(afterMigration("required: false"), "till");
    await passTime(bench.clock, 5_000, 1_000);
    expect(findRunning("till")).toBeUndefined();
    await passTime(bench.clock, 15_000, 1_000);
    await untilRuns("till");
  });

  it("brings the old version back after a boot, although the next migration has failed", async () => {
    for (const app of ["migrate", "till"]) bind(afterMigration(), app);
    await exit("migrate", 0);
    await untilRuns("till");
    bind(afterMigration(), "migrate", "migrate", { deletionTimestamp: "2030-01-01T00:00:00Z" });
    bind(afterMigration(), "migrate", "migrate-next");
    await exit("migrate", 1);
    await passTime(bench.clock, 5_000, 1_000);
    await restartBoard("power cut", false);
    await untilRuns("till");
  });
});
