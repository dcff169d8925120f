/**
 * What the owner of a real fleet hears of its trouble: in the browser, in the topics, from the command and at a receiver.
 *
 * @module-tag long
 */
import { dirname } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Browser } from "#test/dashboard/browser.ts";
import { podsOn } from "./fleet-view.ts";
import { brokerPassword, type HomeServers, openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { leaderOf } from "./leader.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-monitor";
const root = `bramble/${name}/telemetry/v1`;
const boards = ["b1", "b2", "b3"];
/** A minute is the promise; whatever else this machine does meanwhile must not make the test fail. */
const timeoutMs = 150_000;

let lab: Lab;
let home: HomeServers;
let browser: Browser;
let page: Page;
let url: string;

const shell = (board: string, script: string) =>
  lab.on(board)(["bash", "-ec", `PATH=$PATH:${dirname(brambleProgram)}; ${script}`]);
/** Both outputs in their order; also on standard error, which a failure shows. */
const bramble = (words: string) => shell("b1", `set -o pipefail; bramble ${words} 2>&1 | tee >(cat >&2)`);
const refusal = (words: string) => shell("b1", `! bramble ${words} 2>&1`);
const apply = (...items: readonly object[]) =>
  lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
const said = (topic: string) => JSON.parse(home.topics.get(`${root}/${topic}`) ?? "{}");
const problems = () => [...home.topics.keys()].flatMap((topic) => /\/attention\/(.*)/.exec(topic)?.[1] ?? []);
const alertsOf = (problem: string, status: string) =>
  home.alerts.filter((alert) => alert.problem.startsWith(problem) && alert.status === status);
const row = (text: string) => page.locator("tr", { has: page.getByRole("link", { name: text, exact: true }) });

function template(app: string, script: string, container: object = {}, spec: object = {}) {
  const containers = [{ name: "main", image: "bramble/hello:1", command: ["sh", "-c", script], ...container }];
  return {
    metadata: { labels: { app } },
    spec: { terminationGracePeriodSeconds: 0, nodeSelector: onBoard("b1"), containers, ...spec },
  };
}
const onBoard = (board: string) => ({ "kubernetes.io/hostname": board });
const deployment = (...[app, ...rest]: Parameters<typeof template>) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: app },
  spec: { strategy: { type: "Recreate" }, selector: { matchLabels: { app } }, template: template(app, ...rest) },
});
const service = (name: string, app: string, type = "ClusterIP") => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name },
  spec: { type, selector: { app }, ports: [{ port: 80, targetPort: 8080 }] },
});
const backup = (script: string) => ({
  apiVersion: "batch/v1",
  kind: "CronJob",
  metadata: { name: "backup" },
  spec: {
    schedule: "0 0 1 1 *",
    jobTemplate: { spec: { backoffLimit: 0, template: template("backup", script, {}, { restartPolicy: "Never" }) } },
  },
});
const rest = "sleep 86400";

/** Prints how long each has taken. */
async function untilTold(expected: readonly (readonly [problem: string, words: string, id: string])[]) {
  const startMs = performance.now();
  const told = expected.map(async ([problem, words, id]) => {
    await waitUntil(`an alert about ${problem}`, timeoutMs, () => alertsOf(problem, "firing").length > 0);
    console.log(
      `monitoring: ${problem} reached the receiver after ${((performance.now() - startMs) / 1000).toFixed(0)} s`,
    );
    expect(JSON.stringify(alertsOf(problem, "firing"))).toContain(words);
    // An application is down, and alerted, before its pod has been restarted often enough to be named.
    await expect.poll(() => problems().filter((each) => each.startsWith(id)), { timeout: timeoutMs }).toHaveLength(1);
  });
  await Promise.all(told);
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
  home = await openHomeServers(lab);
  await apply(
    deployment("web", "httpd -f -p 8080 -h /www", {}, { nodeSelector: onBoard("b3") }),
    service("web", "web", "NodePort"),
  );
  browser = await openBrowser(lab);
  ({ page } = await browser.page());
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await home?.close();
  await removeLab(name);
});

describe("setting up", () => {
  it("takes one command for the user's broker, which says what is wrong", async () => {
    const publish = (user: string, password: string) =>
      `telemetry publish ${home.brokerUrl} --user ${user} --password-file - <<<'${password}'`;
    await home.client.publishAsync(`${root}/attention/solved-long-ago`, "{}", { retain: true });
    await home.client.publishAsync("homeassistant/device/lamp/config", "{}", { retain: true });
    expect(await refusal(publish("fleet", "wrong"))).toContain("it refuses the user or the password");
    expect(await refusal(publish("guest", brokerPassword))).toContain(
      `this user may not publish on ${root}/availability`,
    );
    expect(await bramble(publish("fleet", brokerPassword))).toContain(`the fleet publishes ${root}/# there`);
    await expect
      .poll(() => [home.topics.get(`${root}/availability`), problems()], { timeout: timeoutMs })
      .toEqual(["online", []]);
    const devices = [
      "lamp",
      `bramble_${name}`,
      ...[...boards, "default_deployments_web"].map((each) => `bramble_${name}_${each}`),
    ];
    for (const device of devices) expect([...home.topics.keys()]).toContain(`homeassistant/device/${device}/config`);
  });

  it("takes one command for each receiver, which sends a test message", async () => {
    expect(await bramble(`alerts add webhook ${home.webUrl}/alerts`)).toContain("webhook has taken a test message");
    expect(home.alerts).toMatchObject([{ title: "This is a test" }]);
    await bramble(`alerts add heartbeat ${home.webUrl}/beat --interval 5s`);
    await bramble(
      `alerts add mqtt ${home.brokerUrl} --topic home/alerts --user fleet --password-file - <<<'${brokerPassword}'`,
    );
    await expect.poll(() => home.topics.get("home/alerts")).toContain("This is a test");
    await podsOn(lab, "web", ["b3"]);
    expect(await refusal("alerts add ntfy http://web.default.svc/topic")).toMatch(
      /has not reached ntfy: it answers (404|501)/,
    );
  });

  it("signs in with a link that works once, and remembers the device in another tab", async () => {
    const [link = ""] = /https:\S+#code=\w+/.exec(await bramble("dashboard")) ?? [];
    url = link.replace(/#.*/, "");
    await page.goto(link);
    await page.getByLabel("Remember this device").check();
    await page.getByRole("button", { name: "Sign in" }).click();
    await row("web").getByText("Running").waitFor();
    const { page: other } = await browser.page();
    await other.goto(link);
    await other.getByRole("button", { name: "Sign in" }).click();
    await other.getByText("This link was used already").waitFor();
    await other.goto("about:blank");
    await other.goto(`${url}#/devices`);
    await other.getByText("this device").waitFor();
    await other.close();
  });

  it("shows where an application answers, and what a board is made of", async () => {
    const address = await row("web").getByRole("link", { name: "Open web" }).getAttribute("href");
    await expect.poll(async () => (await fetch(address ?? "")).text()).toContain("hello from web-");
    expect(await bramble("status")).toMatch(new RegExp(`app/web +1/1 +Running +${address}`));
    await page.goto(`${url}#/boards/b2`);
    await page
      .getByRole("region", { name: "Hardware" })
      .getByText(/Debian/)
      .waitFor({ timeout: 40_000 });
  });
});

describe("trouble", () => {
  const memory = { resources: { limits: { memory: "24Mi" } } };
  const claim = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
  const incidents = [
    ["application.default.deployments.crasher", "it keeps crashing", "pod.default.crasher"],
    ["application.default.deployments.imageless", "Down: its image cannot be downloaded", "pod.default.imageless"],
    ["application.default.deployments.greedy", "it ran out of memory", "pod.default.greedy"],
    ["application.default.cronjobs.backup", "Down: its last run failed", "schedule.default.backup"],
    ["service.default.typo", "The Service default/typo has no pods", "service.default.typo"],
    ["claim.default.data", "The claim default/data is full", "claim.default.data"],
    ["node.b2.programs", "conntrack", "node.b2.programs"],
    ["receiver.ntfy", "Alerts do not reach the receiver ntfy", "receiver.ntfy"],
  ] as const;

  it("of every kind shows in the browser, in the topics, in `bramble status` and at the receiver", async () => {
    await apply(
      deployment("crasher", "echo '<b>last words</b>'; exit 1"),
      deployment("imageless", rest, { image: "127.0.0.1:1/none:1" }),
      deployment("greedy", "x=x; while true; do x=$x$x; done", memory),
      deployment(
        "hoarder",
        `busybox head -c 3000000 /dev/urandom >/data/hoard; ${rest}`,
        { volumeMounts: [{ name: "data", mountPath: "/data" }] },
        claim,
      ),
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data" },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "2Mi" } } },
      },
      backup("echo no disk; exit 1"),
      service("typo", "wbe"),
    );
    await bramble("create job --from cronjob/backup backup-manual-1");
    await shell(
      "b2",
      "for path in $(readlink -f $(type -aP conntrack) | sort -u); do mount --bind /dev/null $path; done",
    );
    await untilTold(incidents);
    await page.goto(`${url}#/fleet`);
    const verdicts = {
      crasher: "it keeps crashing",
      imageless: "its image cannot be downloaded",
      greedy: "it ran out of memory",
      backup: "its last run failed",
    };
    for (const [app, reason] of Object.entries(verdicts))
      await row(app)
        .getByText(new RegExp(`Down: ${reason}`))
        .waitFor({ timeout: 30_000 });
    await page.goto(`${url}#/attention`);
    await page.locator(".asking", { hasText: "conntrack" }).first().waitFor();
    await page.goto(`${url}#/services`);
    await page.locator("tr", { hasText: "typo" }).getByText("no pods").waitFor();
    await page.goto(`${url}#/storage`);
    await page.getByText(/2\.[89]\d? MiB, full/).waitFor();
    expect(await bramble("status")).toMatch(
      /app\/backup +- +Down: its last run failed[\s\S]*warning: The Service default\/typo has no pods/,
    );
    const others = () => problems().filter((each) => !incidents.some(([, , id]) => each.startsWith(id)));
    await expect.poll(() => [said("fleet").problems, others()], { timeout: timeoutMs }).toEqual([incidents.length, []]);
  });

  it("is in a report, which has no password", async () => {
    const report = await shell(
      "b1",
      "cd /run; bramble report report.tar.gz >&2; tar -tzf report.tar.gz; tar -xzOf report.tar.gz",
    );
    expect(report).toMatch(
      /fleet\/hardware\/b3.json[\s\S]*this-board\/doctor.json[\s\S]*The Service default\/typo has no pods/,
    );
    expect(report).not.toContain(brokerPassword);
    expect(report).not.toContain("/alerts");
  });

  it("clears itself, with one more message for each", async () => {
    await apply(
      ...["crasher", "imageless", "greedy"].map((app) => deployment(app, rest)),
      backup("true"),
      service("typo", "web"),
    );
    await bramble("create job --from cronjob/backup backup-manual-2");
    await lab.kubectl(["exec", "deployment/hoarder", "--", "rm", "/data/hoard"]);
    await shell("b2", 'for path in $(grep -o "[^ ]*/conntrack " /proc/mounts); do umount $path; done');
    await bramble("alerts remove ntfy");
    await waitUntil("every alert has ended", timeoutMs, () =>
      incidents.every(([problem]) => alertsOf(problem, "resolved").length > 0),
    );
    for (const [problem] of incidents) {
      expect(alertsOf(problem, "firing")).toHaveLength(1);
      expect(alertsOf(problem, "resolved").map(({ id }) => id)).toEqual(
        alertsOf(problem, "firing").map(({ id }) => id),
      );
    }
    expect(problems()).toEqual([]);
    await page.goto(`${url}#/fleet`);
    for (const app of ["crasher", "imageless", "greedy", "backup"]) await row(app).getByText("Running").waitFor();
  });
});

describe("logs", () => {
  it("of deleted pods and finished Jobs are read by workload, by those who could read the pod's", async () => {
    await lab.kubectl(["delete", "job", "backup-manual-1", "--cascade=foreground", "--ignore-not-found"]);
    expect(await bramble("logs job/backup-manual-1")).toMatch(/is that of pod backup-manual-1-\w+ on b1.*\nno disk\n$/);
    expect(await bramble("logs --history cronjob/backup")).toMatch(/^\[pod\/backup-manual-1-\w+\/main\] no disk\n$/);
    expect(await bramble("logs --history deployment/crasher")).toMatch(
      /^((b\d )?\[pod\/crasher-\S+ <b>last words<\/b>\n){3,}$/,
    );
    expect(await refusal("logs --until 1h deployment/crasher")).toContain("no board has a log");
    await page.goto(`${url}#/workloads/default/deployments/crasher`);
    const earlierLogs = page.getByRole("region", { name: "Log", exact: true });
    await earlierLogs.getByLabel("Log of", { exact: true }).selectOption("Earlier logs");
    await earlierLogs.getByLabel("Run").selectOption({ index: 1 });
    await earlierLogs.getByRole("log").getByText("<b>last words</b>").waitFor();

    const ask = (namespace: string) =>
      lab.kubectl(["get", "--as=reader", "--raw", `/bramble/v1/namespaces/${namespace}/logs`]);
    await expect(ask("default")).rejects.toThrow('cannot get resource "pods/log"');
    await lab.kubectl(["create", "rolebinding", "reader", "--clusterrole=view", "--user=reader"]);
    await expect.poll(() => ask("default")).toContain("backup-manual-1");
    await expect(ask("kube-system")).rejects.toThrow('cannot get resource "pods/log"');
  });

  it("of several boards come in the order of time, and a collector finds them with their pods' names", async () => {
    const script = "while true; do echo tick; sleep 1; done";
    const { metadata, spec } = deployment("ticker", script, {}, { nodeSelector: {} });
    await apply({
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata,
      spec: { selector: spec.selector, template: spec.template },
    });
    const [, { name: pod = "" } = {}] = await podsOn(lab, "ticker", boards);
    await expect.poll(() => shell("b2", `cat /var/log/containers/${pod}_* || true`)).toContain("tick");
    const collected = await shell(
      "b2",
      `cat >/run/collector.conf <<'END'
module(load="imfile")
template(name="line" type="string" string="%$!metadata!filename% %msg%\\n")
input(type="imfile" file="/var/log/containers/*.log" tag="pods" addMetadata="on")
action(type="omfile" file="/run/collected" template="line")
END
cd /run; timeout 25 rsyslogd -n -f /run/collector.conf -i /run/collector.pid & collector=$!
until grep -qs tick /run/collected || ! kill -0 $collector; do sleep 0.2; done
kill $collector || true; wait; cat /run/collected /var/log/pods/default_${pod}_*/main/0.log`,
    );
    expect(collected).toMatch(
      new RegExp(
        `^/var/log/containers/${pod}_default_main-[0-9a-f]{64}\\.log \\{"log":"tick\\\\n","stream":"stdout","time":"[^"]+Z"\\}$`,
        "m",
      ),
    );
    expect(collected).toMatch(/^\{"log":"tick/m);
    const inode = await shell("b2", `stat -L -c %i /var/log/containers/${pod}_*`);
    await lab.kubectl(["delete", "daemonset", "ticker", "--cascade=foreground"]);
    await expect.poll(() => shell("b2", "find /var/log/pods /var/log/containers")).not.toContain("ticker");
    const kept = `$(docker info -f '{{.DockerRootDir}}')/bramble-logs/default/daemonsets/ticker/${pod}/*/*.log`;
    await expect.poll(() => shell("b2", `stat -c %i ${kept}`)).toBe(inode);
    const lines = (await bramble("logs --history --timestamps daemonset/ticker"))
      .trim()
      .split("\n")
      .map((line) => line.split(" "));
    expect(new Set(lines.slice(-6).map(([prefix]) => prefix)).size).toBeGreaterThan(1);
    expect(new Set(lines.map(([prefix]) => prefix)).size).toBe(boards.length);
    expect(lines.map(([, , time]) => time)).toEqual(lines.map(([, , time]) => time).sort());
  });
});

describe("a fleet that loses boards", () => {
  it("says which application is down with a lost board, and when it is back", async () => {
    await page.goto(`${url}#/fleet`);
    await lab.kill("b3");
    await untilTold([["node.b3.offline", "default/web is Down: b3 is offline", "node.b3.offline"]]);
    await row("web").getByText("Down: b3 is offline").waitFor();
    expect(said("namespaces/default/workloads/deployments/web")).toMatchObject({
      ready: 0,
      verdict: { state: "Down" },
    });
    await lab.start("b3");
    await waitUntil("b3 is back", timeoutMs, () => alertsOf("node.b3.offline", "resolved").length === 1);
    await row("web").getByText("Running").waitFor({ timeout: timeoutMs });
  });

  it("misses no incident while its leader changes, and never gives one a second id", async () => {
    const changes = 10;
    const names = Array.from({ length: 2 * changes }, (_, index) => `lost-${index}-x`);
    const changeLeader = async () => {
      const before = await leaderOf(lab);
      await bramble(`voters transfer ${boards.find((_, index) => boards.at(index - 1) === before)}`);
      await waitUntil("another voter leads", timeoutMs, async () => (await leaderOf(lab)) !== before);
    };
    const isTold = (status: string) => (each: string) => alertsOf(`service.default.${each}`, status).length > 0;
    for (let round = 0; round < changes; round += 1) {
      const fresh = names.slice(2 * round, 2 * round + 2);
      const earlier = names.slice(Math.max(0, 2 * round - 2), 2 * round);
      await apply(...fresh.map((each) => service(each, "none")));
      if (earlier.length > 0) await lab.kubectl(["delete", "service", ...earlier]);
      // In turns before the problem shows, while it is about to become an alert, and as that is sent.
      const moments = [
        () => true,
        () => problems().includes(`service.default.${fresh[0]}`),
        () => fresh.some(isTold("firing")),
      ];
      await waitUntil("the moment for a change", timeoutMs, moments[round % moments.length] ?? (() => true));
      await changeLeader();
      await waitUntil(
        "the incidents are told",
        timeoutMs,
        () => fresh.every(isTold("firing")) && earlier.every(isTold("resolved")),
      );
    }
    for (const each of names)
      expect(new Set(home.alerts.filter(({ problem }) => problem.endsWith(each)).map(({ id }) => id)).size).toBe(1);
    expect(problems().filter((id) => id.startsWith("service."))).toHaveLength(2);
  });

  it("signs a device out when that is revoked", async () => {
    const [, id] = /^(\w+) +Chrome on Linux/m.exec(await bramble("dashboard devices")) ?? [];
    await bramble(`dashboard revoke ${id}`);
    await page.reload();
    await page.getByRole("alert").getByText("This token is not valid").waitFor();
  });

  it("is shown as unavailable when all voters are off", async () => {
    expect(home.topics.get(`${root}/availability`)).toBe("online");
    expect(performance.now() - (home.beats.at(-1) ?? 0)).toBeLessThan(20_000);
    await Promise.all(boards.map((board) => lab.kill(board)));
    await waitUntil("the last will has come", timeoutMs, () => home.topics.get(`${root}/availability`) === "offline");
  });
});
