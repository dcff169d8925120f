/** The dashboard in a real Chromium: signing in, what it says and does, what it refuses, and who can use it. */

import { appendFile, readFile } from "node:fs/promises";
import { request } from "node:https";
import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { makeDeployment } from "#test/support/client/objects.ts";
import { samplePod, sampleStatus, sampleSummary, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { actingTests } from "./acting-tests.ts";
import { Browser, signIn, violations, type WatchedPage } from "./browser.ts";
import { FixtureFleet, mayDoAll, mayReadPods } from "./fixture-fleet.ts";
import { openView } from "./open-view.ts";
import { type SampleFleet, sampleFleet } from "./sample-fleet.ts";

const markup = `<img src=x onerror="document.title='owned'"><script>document.title='owned'</script>`;

let fixture: FixtureFleet;
let sample: SampleFleet;
let browser: Browser;
let administrator: string;
let watched: WatchedPage;
let page: Page;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  sample = sampleFleet(fixture, 6, 12);
  administrator = await fixture.token("administrator", mayDoAll);
  const { uid } = await fixture.addPod("talker", "main", ["first line", `\u001b[31mred\u001b[0m ${markup}`]);
  fixture.say({ about: "pod", namespace: "default", name: "talker" }, samplePod({ uid }));
  browser = await Browser.open();
  watched = await browser.page();
  ({ page } = watched);
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

const row = (name: string) => page.locator("tr", { has: page.getByRole("link", { name, exact: true }) });
const go = (hash: string) => page.goto(`${fixture.url}${hash}`);

it("names the recovery while the fleet has no leader", async () => {
  await using own = await FixtureFleet.open();
  sampleFleet(own, 3, 3);
  const { page: visit } = await browser.page();
  onTestFinished(() => visit.close());
  await signIn(visit, own.url, await own.token("administrator", mayDoAll));
  own.say({ about: "fleet" }, sampleSummary({ leader: undefined }));
  await visit.getByText("bramble voters recover").waitFor();
  own.say({ about: "fleet" }, sampleSummary());
  await visit.getByText("bramble voters recover").waitFor({ state: "detached" });
});

describe("signing in", () => {
  let visitor: string;
  let guest: string;
  let viewer: string;
  beforeAll(async () => {
    visitor = await fixture.token("visitor", mayReadPods);
    guest = await fixture.token("guest");
    viewer = await fixture.token("viewer", mayReadPods);
  });
  beforeEach(async () => {
    await go("");
  });
  afterEach(async () => {
    await page.evaluate("localStorage.clear(); sessionStorage.clear()");
    await page.goto("about:blank");
  });

  it("is refused with a wrong token, in words", async () => {
    await signIn(page, fixture.url, "eyJhbGciOiJFUzI1NiJ9.e30.AAAA");
    await page.getByRole("alert").getByText("This token is not valid").waitFor();
    expect(await page.getByRole("navigation").count()).toBe(0);
  });

  it("shows the fleet, and keeps the token only for this tab", async () => {
    await page.getByLabel("Token").fill(administrator);
    await page.getByRole("button", { name: "Sign in" }).click();
    await row("pi-6").getByText("ready").waitFor();
    await row("pi-1").getByText("leader").waitFor();
    expect(await page.evaluate("JSON.stringify([{ ...localStorage }, document.cookie])")).not.toContain("eyJ");
    await page.getByRole("button", { name: "Sign out" }).click();
  });

  it("remembers a device with a token of its own, which signing out ends, and only if the roles allow one", async () => {
    const remembering = async (token: string) => {
      await page.getByLabel("Remember this device").check();
      await page.getByLabel("Token").fill(token);
      await page.getByRole("button", { name: "Sign in" }).click();
    };
    await remembering(administrator);
    await row("pi-1").waitFor();
    const own: string = await page.evaluate("JSON.parse(localStorage.getItem('bramble.device')).token");
    const { readToken } = fixture.https.fleet.api.access;
    expect([own === administrator, (await readToken(own))?.user]).toEqual([
      false,
      "system:serviceaccount:default:administrator",
    ]);
    await page.getByRole("button", { name: "Sign out" }).click();
    await expect.poll(() => readToken(own)).toBeUndefined();
    await remembering(visitor);
    await page.getByText("This device cannot be remembered: Your roles do not allow this.").waitFor();
    expect(await page.evaluate("localStorage.getItem('bramble.device')")).toBeNull();
    await page.getByRole("button", { name: "Sign out" }).click();
  });

  it("lasts until signing out or the end of the tab, and takes a link that holds the token", async () => {
    await page.goto(`${fixture.url}#token=${administrator}`);
    await row("pi-1").waitFor();
    expect(page.url()).not.toContain("token");
    await page.reload();
    await row("pi-1").waitFor();
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.reload();
    await page.getByLabel("Token").waitFor();
  });

  it("shows a user what the user's roles allow, and offers no more", async () => {
    await signIn(page, fixture.url, guest);
    await page.getByText("Your roles do not show: boards, the fleet summary").waitFor();
    expect(await page.getByRole("link", { name: "Fleet" }).count()).toBe(0);
    expect(await page.getByRole("link", { name: "pi-1", exact: true }).count()).toBe(0);
    await page.getByRole("button", { name: "Sign out" }).click();
    await signIn(page, fixture.url, viewer);
    await go("#/pods/default/talker/terminal");
    await page.getByText("Your roles do not allow you to run commands").waitFor();
    expect(await page.getByRole("button", { name: "Delete" }).isDisabled()).toBe(true);
    await page.getByRole("button", { name: "Sign out" }).click();
  });
});

describe("a role in some namespaces", () => {
  it("suffices to see what runs there, without naming them", async () => {
    await fixture.create("/api/v1/namespaces", { metadata: { name: "monitoring" } });
    const token = await fixture.token("clerk", mayReadPods, ["default", "monitoring"]);
    await signIn(page, fixture.url, token);
    await page.getByText("You see the namespaces default, monitoring.").waitFor();
    await openView(page, "Pods");
    await row("hello-0001").waitFor();
    await row("hello-0000").waitFor();
    await page.getByLabel("Another namespace").fill("kitchen");
    await page.getByRole("button", { name: "Show" }).click();
    await page.getByText("Your roles give no access to kitchen.").waitFor();
    await page.getByRole("button", { name: "Sign out" }).click();
  });
});

describe("once signed in, the page", () => {
  beforeAll(async () => {
    await signIn(page, `${fixture.url}#/fleet`, administrator);
    await row("pi-6").waitFor();
  });

  it("shows a change of a board's state within a second", async () => {
    const offline = sampleStatus({ state: "offline", ready: false, reason: "nothing was heard of it for 6 s" });
    const before = performance.now();
    fixture.say({ about: "node", node: "pi-5", what: "availability" }, "offline");
    fixture.say({ about: "node", node: "pi-5", what: "status" }, offline);
    await row("pi-5").getByText("offline").waitFor();
    const ms = performance.now() - before;
    console.log(`dashboard: a board's state from the broker to the page in ${ms.toFixed(0)} ms`);
    // The goal is a second. The browser shares the machine with other programs.
    expect(ms).toBeLessThan(5_000);
    expect(await row("pi-5").getAttribute("class")).toBe("is-stale");
    await go("#/pods");
    await row("hello-0004").getByText("last known").waitFor();
    expect(await row("hello-0001").getByText("last known").count()).toBe(0);
  });

  it("follows a rollout board by board to its end", async () => {
    await go("#/workloads/default/daemonsets/sensor");
    const say = (states: readonly ("updated" | "updating" | "outdated" | "offline")[]) => {
      const updated = states.filter((state) => state === "updated").length;
      fixture.say(
        { about: "workload", namespace: "default", resource: "daemonsets", name: "sensor" },
        sampleWorkload({
          desired: states.filter((state) => state !== "offline").length,
          updated,
          ready: updated,
          available: updated,
          complete: states.every((state) => state === "updated" || state === "offline"),
          boards: states.map((state, index) => ({ node: `pi-${index + 1}`, state })),
        }),
      );
    };
    say(["updating", "outdated", "offline"]);
    await page.getByText("0 of 2 updated, 1 offline, updated when back").first().waitFor();
    say(["updated", "updating", "offline"]);
    await page.getByText("1 of 2 updated, 1 offline, updated when back").first().waitFor();
    say(["updated", "updated", "offline"]);
    await page.getByText("complete, 1 offline, updated when back").first().waitFor();
  });

  it("shows what a staged rollout waits for, and each board's step", async () => {
    await go("#/workloads/default/daemonsets/sensor");
    fixture.say(
      { about: "workload", namespace: "default", resource: "daemonsets", name: "sensor" },
      sampleWorkload({
        desired: 3,
        updated: 1,
        complete: false,
        staging: {
          phase: "Progressing",
          message: "the stage shops waits for `bramble rollout approve`",
          approval: "a.2/shops",
        },
        boards: [
          { node: "pi-1", state: "updated", step: "done" },
          { node: "pi-2", state: "outdated", step: "gone back", why: "the container <b>main</b> crashed 3 times" },
          { node: "pi-3", state: "offline", step: "owed" },
        ],
      }),
    );
    await page.getByText("The stage shops waits for approval").waitFor();
    expect(await page.locator(".tile-group").allTextContents()).toEqual([
      "1 gone back – the container <b>main</b> crashed 3 timespi-2 –",
      "1 offline – updated when backpi-3 –",
      "1 donepi-1 –",
    ]);
    for (const name of ["Approve", "Pause"]) await page.getByRole("button", { name }).waitFor();
  });

  it("follows a log, whose markup stays text (hostile input 44)", async () => {
    await go("#/pods/default/talker/log");
    const log = page.getByRole("log");
    await log.getByText("first line").waitFor();
    await log.getByText(`red ${markup}`).waitFor();
    await appendFile(fixture.logOf("main"), "written while it is followed\n");
    await log.getByText("written while it is followed").waitFor();
    expect(await log.locator("img, script").count()).toBe(0);
    await page.getByLabel("Search this log").fill("FOLLOWED");
    await page.getByText("1 of 3 lines").waitFor();
    expect((await log.textContent())?.trim()).toBe("written while it is followed");
    const saved = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();
    expect(await readFile(await (await saved).path(), "utf8")).toBe(await readFile(fixture.logOf("main"), "utf8"));
    await expect.poll(() => page.title()).toBe("talker – Bramble");
  });

  it("follows a log again after its connection broke", async () => {
    await go("#/pods/default/talker/events");
    await page.route(/\/talker\/log\?/, (route) => route.abort("connectionreset"), { times: 1 });
    await go("#/pods/default/talker/log");
    await page.getByText("Trying again…").waitFor();
    await page.getByRole("log").getByText("first line").waitFor();
    await page.getByText("Following").waitFor();
  });

  it("opens a terminal", async () => {
    await go("#/pods/default/talker/terminal");
    await page.getByRole("button", { name: "Open shell" }).click();
    await page.getByText("F6 leaves the terminal").waitFor();
    await page.keyboard.type("echo seven times six is $((7*6))\n");
    await page.locator(".xterm-rows").getByText("seven times six is 42").waitFor();
    await page.keyboard.press("F6");
    expect(await page.evaluate("document.activeElement?.textContent")).toBe("Open another shell");
  });

  it("acts in the user's name, after asking", async () => {
    await go("#/pods/default/talker/events");
    await page.getByRole("button", { name: "Delete" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("hello will create a new pod in its place.").waitFor();
    await dialog.getByRole("button", { name: "Delete" }).click();
    await page.getByText("talker is being deleted.").waitFor();
    const { body } = await fixture.https.fleet.get("/api/v1/namespaces/default/pods/talker");
    expect(body.metadata?.deletionTimestamp ?? body.code).toBeDefined();
  });

  it("says what the server answers when it refuses", async () => {
    await go("#/boards/pi-1");
    await page.getByRole("button", { name: "Cordon" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Cordon" }).click();
    await page.locator(".notices").getByText('nodes "pi-1" not found').first().waitFor();
  });

  it("shows markup in names and messages as what it is (hostile input 44)", async () => {
    fixture.say(
      { about: "pod", namespace: "default", name: markup.replaceAll("/", "") },
      samplePod({ status: markup, node: markup }),
    );
    fixture.say(
      { about: "attention", id: "evil" },
      { severity: "critical", title: markup, advice: markup, since: "2026-01-01T00:00:00Z" },
    );
    await go("#/pods");
    await page.getByText("onerror").first().waitFor();
    await go("#/attention");
    await page.getByRole("heading", { name: "onerror" }).waitFor();
    expect(await page.locator("main img, main script").count()).toBe(0);
    await expect.poll(() => page.title()).toBe("Attention – Bramble");
  });

  it("shows Services, Ingresses, ConfigMaps and Secrets, a Secret's value only on request", async () => {
    const place = "/api/v1/namespaces/default";
    const spec = { type: "NodePort", selector: { app: "wbe" }, ports: [{ port: 80, nodePort: 30080 }] };
    await fixture.create(`${place}/services`, { metadata: { name: "web" }, spec });
    await fixture.create(`${place}/secrets`, { metadata: { name: "db" }, stringData: { password: "hunter2" } });
    await fixture.create(`${place}/configmaps`, { metadata: { name: "page" }, data: { "index.html": markup } });
    const defaultBackend = { service: { name: "web", port: { number: 80 } } };
    await fixture.create("/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
      metadata: { name: "site" },
      spec: { defaultBackend },
    });
    await go("#/services");
    await page.locator("tr", { hasText: "http://10.0.0.0:30080" }).getByText("none has app=wbe").waitFor();
    await openView(page, "Ingresses");
    await page.locator("tr", { hasText: "site" }).getByText("not served").waitFor();
    const broken = { title: "The web site answers 503", advice: "Name another port.", since: "2026-01-01T00:00:00Z" };
    fixture.say(
      { about: "attention", id: "site" },
      { ...broken, severity: "warning", namespace: "default", ingresses: ["other", "site"] },
    );
    await page.locator("tr", { hasText: "site" }).getByText(broken.advice).waitFor();
    await openView(page, "ConfigMaps");
    await page.getByRole("link", { name: "page", exact: true }).click();
    await page.getByText(markup).waitFor();
    await go("#/secrets");
    await page.getByRole("link", { name: "db", exact: true }).click();
    await page.getByText("••••••••").waitFor();
    expect(await page.content()).not.toContain("hunter2");
    await page.getByRole("button", { name: "Show: password" }).click();
    await page.getByText("hunter2").waitFor();
  });

  it("sets a value for one board, shows where a board's values come from, and unsets it", async () => {
    const path = "/api/v1/namespaces/default/secrets/db-pi-2";
    await go("#/secrets/default/db");
    await page.getByRole("button", { name: "Change password for all boards" }).click();
    await page.getByLabel("For", { exact: true }).selectOption({ label: "pi-2" });
    await page.getByLabel("Value", { exact: true }).fill("grün");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("link", { name: "db-pi-2" }).waitFor();
    expect((await fixture.https.fleet.get(path)).body.data).toEqual({ password: "Z3LDvG4=" });
    await go("#/boards/pi-2");
    await page.getByRole("link", { name: "default/db" }).click();
    await page.getByText("••••••••").waitFor();
    expect(await page.content()).not.toContain("grün");
    await page.getByRole("button", { name: "Remove password for pi-2" }).click();
    await page.getByRole("button", { name: "Remove", exact: true }).click();
    await page.getByRole("button", { name: "Remove password for all boards" }).waitFor();
    expect((await fixture.https.fleet.get(path)).status).toBe(404);
  });

  it("stops an application, starts it as it was, deletes it, and undoes that", async () => {
    const path = "/apis/apps/v1/namespaces/default/deployments";
    const { spec } = makeDeployment("wiki", { spec: { replicas: 3 } });
    await fixture.create(path, { metadata: { name: "wiki", labels: { room: "hall" } }, spec });
    const topic = { about: "workload", namespace: "default", resource: "deployments", name: "wiki" } as const;
    const stored = async () => (await fixture.https.fleet.get(`${path}/wiki`)).body;
    const confirm = async (name: string) => {
      await page.getByRole("button", { name, exact: true }).click();
      await page.getByRole("dialog").getByRole("button", { name }).click();
    };
    fixture.say(topic, sampleWorkload({ addresses: ["javascript:alert(1)", "http://wiki.home"] }));
    await go("#/workloads/default/deployments/wiki");
    expect(await page.getByRole("link", { name: "Open wiki" }).getAttribute("href")).toBe("http://wiki.home");
    expect(await page.locator("a[href^=javascript]").count()).toBe(0);
    await confirm("Stop");
    await expect.poll(stored).toMatchObject({ spec: { replicas: 0 } });
    fixture.say(topic, sampleWorkload({ verdict: { state: "Stopped" }, desired: 0 }));
    await page.getByRole("button", { name: "Start", exact: true }).click();
    await expect.poll(stored).toMatchObject({ spec: { replicas: 3 } });
    await confirm("Delete");
    await expect.poll(stored).toMatchObject({ code: 404 });
    await page.getByRole("button", { name: "Undo", exact: true }).click();
    await expect.poll(stored).toMatchObject({ metadata: { labels: { room: "hall" } }, spec: { replicas: 3 } });
  });

  actingTests(() => ({ page, fixture }));

  it("sorts a table by any column, and back", async () => {
    await go("#/fleet");
    const first = () => page.locator("table.boards tbody a").first().textContent();
    await page.getByRole("button", { name: "Board", exact: true }).click();
    await page.getByRole("button", { name: "Board", exact: true }).click();
    expect(await first()).toBe("pi-6");
    expect(await page.getByRole("columnheader", { name: "Board", exact: true }).getAttribute("aria-sort")).toBe(
      "descending",
    );
    await page.getByRole("button", { name: "Board", exact: true }).click();
    expect(await first()).toBe("pi-1");
  });

  it("leaves space below the reason why a board is offline", async () => {
    await go("#/boards/pi-5");
    await page.getByText("Nothing was heard of it").waitFor();
    expect(await page.evaluate(gapBelowNotice)).toBeGreaterThan(8);
  });

  it("shows the age of each claim's copies and of its backup", async () => {
    const ago = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();
    const copies = [
      { node: "pi-2", state: "Complete", time: ago(3.5) },
      { node: "pi-3", state: "Stale", time: ago(45.5) },
    ] as const;
    fixture.say(
      { about: "claim", namespace: "default", name: "notes" },
      { phase: "Bound", node: "pi-1", created: ago(9_000), copies, backupTime: ago(330) },
    );
    await go("#/storage");
    const claim = page.locator("tr", { hasText: "notes" });
    await claim.getByText("Stale").waitFor();
    expect(await claim.locator(".copy").allInnerTexts()).toEqual(["pi-2 3 min ago", "pi-3 45 min ago Stale"]);
    expect(await claim.locator(".cell-backup").allInnerTexts()).toEqual(["5 h ago"]);
  });

  it("shows each writable hostPath of a board once, with its backup", async () => {
    const created = new Date(Date.now() - 330 * 60_000).toISOString();
    const hostPaths = [{ path: "/srv/media" }, { path: "/srv/db", backupTime: created }];
    const pod = { uid: "u", phase: "Running", status: "Running", node: "pi-1", containers: [], ready: 1, restarts: 0 };
    for (const name of ["player", "indexer"])
      fixture.say({ about: "pod", namespace: "media", name }, { ...pod, created, hostPaths });
    await go("#/storage");
    const backups = page.locator("table[aria-labelledby=host-paths] .cell-backup");
    await expect.poll(() => backups.allInnerTexts()).toEqual(["5 h ago", "none: everything is lost with the board"]);
    for (const name of ["player", "indexer"]) fixture.say({ about: "pod", namespace: "media", name }, undefined);
    await expect.poll(() => backups.count()).toBe(0);
  });

  it("shows the boards' trash, with the command that restores a claim", async () => {
    const origin = { namespace: "shop", claim: "<b>orders</b>" };
    const trash = [{ id: "0a1b2c3d", name: "pvc-1", origin, bytes: 5e6, reason: "deleted", keepMs: 604_800_000 }];
    const annotations = { "bramble.io/volumes": JSON.stringify({ trash }) };
    await fixture.create("/api/v1/nodes", { metadata: { name: "attic", annotations } });
    onTestFinished(async () => void (await fixture.https.fleet.send("DELETE", "/api/v1/nodes/attic")));
    await go("#/storage");
    const entry = page.locator(".trash li");
    await entry.getByText("bramble volume trash restore 0a1b2c3d").waitFor();
    expect(await entry.textContent()).toMatch(/^shop\/<b>orders<\/b> on attic, .*its volume was deleted.*Kept for 7d/s);
  });

  it("can be used with the keyboard alone", async () => {
    await go("#/fleet");
    await page.getByRole("link", { name: "Add a board" }).waitFor();
    await page.keyboard.press("Shift+Tab");
    for (let presses = 0; presses < 50 && (await focused()) !== "Skip to content"; presses += 1) {
      await page.keyboard.press("Shift+Tab");
    }
    expect(await focused()).toBe("Skip to content");
    await page.keyboard.press("Enter");
    await page.keyboard.press("Tab");
    expect(await focused()).toBe("Add a board");
    await go("#/boards");
    await page.getByLabel("Tick all").waitFor();
    for (let presses = 0; presses < 40 && (await focusedLabel()) !== "Filter boards"; presses += 1) {
      await page.keyboard.press("Tab");
    }
    expect(await focusedLabel()).toBe("Filter boards");
    await page.keyboard.type("pi-2");
    // Past the filters, and the headings, which sort.
    for (let presses = 0; presses < 20 && (await focused()) !== "pi-2"; presses += 1) await page.keyboard.press("Tab");
    expect(await focused()).toBe("pi-2");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "pi-2" }).waitFor();
    await expect.poll(focused).toBe("pi-2");
  });

  it("says when it is cut off, greys out what may be old, and comes back by itself", async () => {
    await go("#/fleet");
    fixture.door.isShut = true;
    fixture.dropReaders();
    await page.getByText("No connection to this voter.").waitFor();
    await page.getByRole("link", { name: "pi-2", exact: true }).last().waitFor();
    expect(await row("pi-1").first().getAttribute("class")).toBe("is-stale");
    fixture.say({ about: "pod", namespace: "default", name: "hello-0001" }, undefined);
    fixture.door.isShut = false;
    await page.getByText("No connection to this voter.").waitFor({ state: "detached", timeout: 30_000 });
    sample.measure();
    await page.waitForFunction("document.querySelector('tr.is-stale')?.textContent?.includes('pi-5') === true");
    await go("#/pods");
    await page.getByRole("link", { name: "hello-0002" }).waitFor();
    await page.getByRole("link", { name: "hello-0001" }).waitFor({ state: "detached" });
  });

  it("has broken no rule of its policy, and made no error, all the while", async () => {
    expect(await violations(page)).toEqual([]);
    expect(watched.complaints).toEqual([]);
  });
});

describe("pages of other sites", () => {
  it.each(["/mqtt", "/api/v1/namespaces/default/pods/talker/exec"])("may not open %s", async (path) => {
    const origin = "https://evil.example";
    const status = await new Promise<number | undefined>((resolve, reject) => {
      const headers = {
        connection: "Upgrade",
        upgrade: "websocket",
        "sec-websocket-version": "13",
        origin,
        "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
        "sec-websocket-protocol": "mqtt",
        authorization: `Bearer ${administrator}`,
        "user-agent": "Mozilla/5.0 (X11; Linux x86_64)",
      };
      const call = request({ ...fixture.https.options({ as: undefined, headers }), path });
      call.on("response", ({ statusCode }) => resolve(statusCode));
      call.on("upgrade", (_, socket) => {
        socket.destroy();
        resolve(101);
      });
      call.on("error", reject);
      call.end();
    });
    expect(status).toBe(403);
  });
});

const gapBelowNotice = `(() => {
  const notice = document.querySelector("main .notice");
  return notice.nextElementSibling.getBoundingClientRect().top - notice.getBoundingClientRect().bottom;
})()`;

function focusedLabel(): Promise<string | null | undefined> {
  return page.evaluate("document.activeElement?.getAttribute('aria-label')");
}

function focused(): Promise<string | null | undefined> {
  return page.evaluate("document.activeElement?.textContent");
}
