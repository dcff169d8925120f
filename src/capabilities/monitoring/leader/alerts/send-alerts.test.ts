/** When alerts begin and end, and how they are delivered. */
import { describe, expect, it } from "vitest";
import { formatTime } from "#api/meta/time.ts";
import { crash, offline, openAlertBench } from "#test/support/capabilities/monitoring/leader/alerts/alert-bench.ts";
import { testAnnotation } from "../../contract/receiver-types.ts";

const titles = (messages: readonly { readonly title: string }[]) => messages.map(({ title }) => title);

const site = (index: number) => [`site.team.x${index}`, { title: `site ${index}`, namespace: "team" }] as const;

describe("an alert", () => {
  it.each([
    [{}, "Look at it."],
    [{ logLines: true }, "Look at it.\nIts last log lines:\nstarting\nno  [31mprinter"],
  ])("tells of an undone version after one about its crashes, with its log on request: %j", async (spec, advice) => {
    const { set, pass, messages } = await openAlertBench(spec);
    set(crash("web-1"));
    await pass(40);
    const undone = {
      ...crash("web-1")[1],
      title: "An update of shop/web was undone",
      log: "starting\nno \u001b[31mprinter",
    };
    set(["version.shop.deployments.web", undone]);
    await pass(40);
    const alerts = messages().flatMap(({ alerts }) => alerts);
    expect(alerts.filter(({ title }) => title === undone.title)).toMatchObject([{ advice }]);
  });

  it("is sent once for a site whose uplink keeps dropping, and ends no alert of a board that is still offline", async () => {
    const { set, pass, messages, state } = await openAlertBench();
    state.away = "shed";
    set(offline("shed"));
    await pass(20);
    for (let round = 0; round < 3; round += 1) {
      set(["site.barn.away", { title: "The site barn is away", nodes: ["shed", "hall"] }]);
      await pass(20, 5);
      set();
      await pass(20, 5);
    }
    await pass(30, 5);
    expect(titles(messages())).toEqual(["shed is offline", "The site barn is away", "Resolved: The site barn is back"]);
  });

  it("is sent once when a problem has lasted, and once when it has ended; in between nothing is written", async () => {
    const { set, pass, messages, receiver } = await openAlertBench();
    set(offline("hall"));
    await pass(10);
    set(offline("shed"));
    await pass(20);
    const { resourceVersion } = (await receiver()).metadata;
    await pass(3_600, 600);
    expect((await receiver()).metadata.resourceVersion).toBe(resourceVersion);
    set();
    await pass(3);
    set(offline("shed"));
    await pass(20);
    set();
    await pass(12);
    expect(titles(messages())).toEqual(["shed is offline", "Resolved: shed is back"]);
    expect(messages()[1]).toMatchObject({
      fleet: "home",
      status: "resolved",
      alerts: [{ id: messages()[0].alerts[0].id }],
    });
    expect((await receiver()).status.alerts).toBeUndefined();
  });

  it("tells how long its problem has lasted, although other problems change while it ends", async () => {
    const { set, pass, messages, fleet } = await openAlertBench();
    await pass(60, 60);
    set(["approval.shop.deployments.web.rest", { title: "web waits for approval" }]);
    await pass(100, 20);
    // The next change of the problems comes just before the sender's timer.
    fleet.clock.after(10_000, () => set());
    set();
    await pass(20, 20);
    expect(messages()[1].message).toMatch(/^It lasted 100 seconds, from /);
  });

  it("groups the boards of a site, and the pods of an application; a flood does not crowd out a board", async () => {
    const { set, pass, messages, receiver } = await openAlertBench();
    set(offline("a"));
    await pass(8);
    const site = [offline("a"), offline("b"), offline("c")];
    set(...site);
    await pass(10);
    const pods = Array.from({ length: 500 }, (_, index) => crash(`web-${index}`));
    set(...site, ...pods);
    await pass(16);
    const others = pods.map((_, index) => crash(`other-${index}`, `other-${index}`));
    set(...site, ...pods, ...others);
    await pass(16);
    set(...site, ...pods, ...others, offline("d"));
    await pass(16);
    expect(titles(messages())).toEqual([
      ...[
        "3 boards are offline",
        "web-0 keeps crashing (and 499 more of this application)",
        "100 problems with shop/other-0, shop/other-1, shop/other-2 and others",
        "d is offline",
      ],
    ]);
    expect(messages()[2].alerts.at(-1).title).toBe("401 more problems");
    expect((await receiver()).status.alerts).toHaveLength(105);
    set();
    await pass(12);
    expect(titles(messages()).at(-1)).toBe("Resolved: 4 boards are back (and 101 more problems)");
  });

  it("is sent for another namespace, a board and the fleet, although one namespace's web sites fill the list", async () => {
    const { set, pass, messages } = await openAlertBench();
    const flood = Array.from({ length: 300 }, (_, index) => site(index));
    set(...flood);
    await pass(16);
    set(...flood, crash("web-1"), offline("shed"), ["backup.nightly", { title: "The backup has failed" }]);
    await pass(16);
    expect(titles(messages()[1]?.alerts ?? []).sort()).toEqual([
      "The backup has failed",
      "shed is offline",
      "web-1 keeps crashing",
    ]);
  });

  it("about a web site does not go to a receiver for boards", async () => {
    const { set, pass, messages } = await openAlertBench({ match: { about: ["boards"] } });
    set(site(1), offline("shed"));
    await pass(16);
    expect(titles(messages())).toEqual(["shed is offline"]);
  });

  it("waits for its turn if its namespace raises many, while others are sent at once", async () => {
    const { set, pass, messages, receiver } = await openAlertBench();
    for (let index = 0; index < 50; index += 1) {
      set(site(index));
      await pass(15, 5);
    }
    set(site(50), crash("web-1"), [
      "data.team.db",
      { title: "Data is missing", namespace: "team", severity: "critical" },
    ]);
    await pass(20, 5);
    const listSent = () => titles(messages().flatMap(({ status, alerts }) => (status === "firing" ? alerts : [])));
    expect(messages().length).toBeLessThanOrEqual(45);
    expect(listSent().slice(-2).sort()).toEqual(["Data is missing", "web-1 keeps crashing"]);
    await pass(600, 30);
    expect(listSent().filter((title) => title.startsWith("site"))).toHaveLength(51);
    expect((await receiver()).status.alerts).toHaveLength(3);
  });

  it("that has ended undelivered is not dropped for another namespace's flood", async () => {
    const { set, pass, messages, state, heard } = await openAlertBench();
    state.answer = (response) => response.writeHead(500).end();
    const flood = (first: number) => Array.from({ length: 90 }, (_, index) => site(first + index));
    for (const problems of [[crash("web-1")], flood(0), flood(100), []]) {
      set(...problems);
      await pass(30, 5);
    }
    heard.length = 0;
    state.answer = (response) => response.end();
    await pass(40, 5);
    expect(titles(messages()[0].alerts)).toContain("web-1 keeps crashing");
  });

  it("keeps its id and is sent later, also by another leader, if the receiver was unreachable", async () => {
    const { set, pass, messages, state, heard, elect, failure } = await openAlertBench();
    state.answer = (response) => response.writeHead(500).end();
    set(offline("shed"));
    await pass(25);
    expect(await failure()).toBe("it answers 500");
    const { id } = messages()[0].alerts[0];
    set();
    await pass(15);
    await elect();
    await pass(600, 30);
    heard.length = 0;
    state.answer = (response) => response.end();
    await pass(60, 5);
    expect(messages().map(({ status, alerts }) => `${status} ${alerts[0].id}`)).toEqual([
      `firing ${id}`,
      `resolved ${id}`,
    ]);
    expect(await failure()).toBeUndefined();
  });

  it("is not repeated by the next leader, which tells of its end", async () => {
    const { set, pass, messages, elect } = await openAlertBench();
    set(offline("shed"));
    await pass(16);
    await elect();
    await pass(30);
    set();
    await elect();
    await pass(12);
    expect(messages().map(({ status }) => status)).toEqual(["firing", "resolved"]);
  });

  it("of a board's fault does not end just because the board is offline", async () => {
    const { set, pass, messages, state } = await openAlertBench({ match: { severity: "critical" } });
    set(["node.shed.disk", { title: "full", node: "shed", severity: "critical" }]);
    await pass(16);
    state.away = "shed";
    set(offline("shed"));
    await pass(3_600, 300);
    expect(titles(messages())).toEqual(["full"]);
    state.away = "";
    set();
    await pass(12);
    expect(titles(messages())).toEqual(["full", "Resolved: full"]);
  });

  it("waits while its board is cordoned or its receiver silenced, and never tells a receiver of its own failure", async () => {
    const { fleet, set, pass, messages, state, patch } = await openAlertBench();
    await patch({ spec: { silencedUntil: formatTime(fleet.clock.nowMs() + 100_000) } });
    state.cordoned = "shed";
    set(offline("shed"), crash("web-0"), ["receiver.phone", { title: "unreachable" }]);
    await pass(90, 10);
    expect(messages()).toEqual([]);
    await pass(20, 10);
    expect(titles(messages())).toEqual(["web-0 keeps crashing"]);
  });

  it("of a lost board is the only one for its applications, and reaches receivers of their namespace", async () => {
    const { set, pass, messages, state } = await openAlertBench({
      match: { namespaces: ["shop"], about: ["applications"] },
    });
    const rollout = {
      uid: "u",
      desired: 1,
      updated: 1,
      ready: 0,
      available: 0,
      complete: false,
      images: [],
      created: "",
    };
    state.applications.push({
      namespace: "shop",
      resource: "deployments",
      kind: "Deployment",
      name: "web",
      metadata: { name: "web" },
      rollout,
      canUndo: false,
      conditions: [],
      verdict: { state: "Down" },
      offline: ["shed"],
      running: 0,
      untilMs: undefined,
      pods: [],
      podLabels: {},
    });
    set(offline("shed"), offline("hall"), ["unscheduled.shop.deployments.web", crash("web-0")[1]]);
    await pass(20, 5);
    expect(titles(messages())).toEqual(["shed is offline"]);
  });

  it.each([
    [{ about: ["boards"] }, "shed is offline"],
    [{ nodes: ["shed"] }, "shed is offline"],
    [{ namespaces: ["shop"] }, "web-0 keeps crashing"],
  ])("goes to a receiver that matches %j", async (match, title) => {
    const { set, pass, messages } = await openAlertBench({ match });
    set(offline("shed"), crash("web-0"));
    await pass(20, 5);
    expect(titles(messages())).toEqual([title]);
  });
});

describe("a receiver", () => {
  it("that hangs is given up after 10 s, and named", async () => {
    const { set, pass, state, failure } = await openAlertBench();
    state.isHanging = true;
    set(offline("shed"));
    await pass(45);
    expect(await failure()).toBe("it does not answer within 10 s");
  });

  it("that redirects is not followed", async () => {
    const { set, pass, state, failure, heard, origin } = await openAlertBench();
    state.answer = (response) => response.writeHead(307, { location: `${origin}/elsewhere` }).end();
    set(offline("shed"));
    await pass(25);
    expect(await failure()).toBe(`it redirects to ${origin}, which is not followed: name the final address`);
    expect(new Set(heard.map(({ url }) => url))).toEqual(new Set(["/home"]));
  });

  it("that answers 429 gets the pause that it asks for", async () => {
    const { set, pass, state, heard, failure } = await openAlertBench();
    state.answer = (response) => response.writeHead(429, { "retry-after": "300" }).end();
    set(offline("shed"));
    await pass(300, 15);
    expect([heard.length, await failure()]).toEqual([1, "it answers 429"]);
    await pass(30, 15);
    expect(heard).toHaveLength(2);
  });

  it.each([401, 403, 429])("that answers %i is named at once, and tried only every 5 minutes", async (status) => {
    const { set, pass, state, heard, failure, patch, origin } = await openAlertBench({ type: "ntfy" });
    state.answer = (response) => response.writeHead(status).end();
    set(offline("shed"));
    await pass(15, 15);
    expect(await failure()).toContain(`it answers ${status}`);
    await pass(1_200, 60);
    expect(heard).toHaveLength(5);
    await patch({ spec: { url: `${origin}/corrected` } });
    await pass(1);
    expect(heard.at(-1)?.url).toBe("/corrected");
  });

  it("whose error breaks off is named with its status", async () => {
    const { pass, state, patch, failure } = await openAlertBench();
    state.answer = (response) => response.writeHead(403).write("{", () => response.destroy());
    await patch({ metadata: { annotations: { [testAnnotation]: "1" } } });
    await pass(1);
    expect(await failure()).toBe("it answers 403: check the credentials");
  });

  it("gets one test message for each value of the annotation, whose outcome stays in the status", async () => {
    const { pass, state, patch, receiver, failure, messages } = await openAlertBench();
    const test = async (id: string) => {
      await patch({ metadata: { annotations: { [testAnnotation]: id } } });
      await pass(60, 30);
      return [(await receiver()).status.test, await failure()];
    };
    const time = expect.stringMatching(/^\d{4}-.*Z$/);
    state.answer = (response) => response.writeHead(400).end();
    expect(await test("1")).toEqual([{ id: "1", time, error: "it answers 400" }, "it answers 400"]);
    state.answer = (response) => response.end();
    expect(await test("2")).toEqual([{ id: "2", time }, undefined]);
    expect(titles(messages())).toEqual(["This is a test", "This is a test"]);
  });

  it("of Alertmanager gets a test alert once, with an end in 5 minutes", async () => {
    const { pass, patch, messages } = await openAlertBench({ type: "alertmanager" });
    await patch({ metadata: { annotations: { [testAnnotation]: "1" } } });
    await pass(600, 60);
    const lives = messages().map(([{ startsAt, endsAt }]) => Date.parse(endsAt) - Date.parse(startsAt));
    expect(lives).toEqual([300_000]);
  });

  it("behind a captive portal is tried again, until ntfy itself answers", async () => {
    const { set, pass, state, heard, failure } = await openAlertBench({ type: "ntfy" });
    state.answer = (response) => response.end("<html>Please sign in</html>");
    set(offline("shed"));
    await pass(25);
    expect(await failure()).toContain("its answer is not that of ntfy");
    const swallowed = heard.length;
    state.answer = (response) => response.end('{"id":"a1","event":"message"}');
    await pass(600, 30);
    expect(heard).toHaveLength(swallowed + 1);
  });

  it("of ntfy gets text as text, with the token of its Secret however that was saved", async () => {
    const { fleet, set, pass, heard, patch, receiver } = await openAlertBench({ type: "ntfy", secretName: "phone" });
    await patch({ metadata: { annotations: { [testAnnotation]: "1" } } });
    await pass(1);
    expect((await receiver()).status.test?.error).toBe("the Secret kube-system/phone is missing: create it");
    const token = Buffer.from("\ufefftk_1\r\n", "utf16le").toString("base64");
    await fleet.send("POST", "/api/v1/namespaces/kube-system/secrets", {
      metadata: { name: "phone" },
      data: { token, url: "" },
    });
    set(["node.shed.hot", { title: "<b>81 °C</b>\r\nActions: view\u001b[2J", severity: "critical" }]);
    await pass(16);
    const [{ headers, body } = { headers: {}, body: "" }] = heard;
    const link = "https://192.168.1.11:6443/dashboard/#/attention";
    expect(body.replace(/\d\d:\d\d UTC/, "TIME")).toBe(`Since TIME.\nLook at it.\n${link}`);
    const title = `=?UTF-8?B?${Buffer.from("home: <b>81 °C</b> Actions: view [2J").toString("base64")}?=`;
    expect(headers).toMatchObject({ title, authorization: "Bearer tk_1", priority: "urgent", click: link });
    expect(headers).not.toHaveProperty("actions");
  });

  it("of Alertmanager is reminded of open alerts, with the same labels", async () => {
    const { fleet, set, pass, heard, messages } = await openAlertBench({ type: "alertmanager" });
    set(offline("shed"));
    await pass(330, 15);
    set();
    await pass(12);
    const [[first], [again], [last]] = messages();
    expect(heard.map(({ url }) => url)).toEqual(Array(3).fill("/home/api/v2/alerts"));
    expect([again.labels, last.labels]).toEqual([first.labels, first.labels]);
    expect(Date.parse(first.endsAt)).toBeGreaterThan(fleet.clock.nowMs());
    // The end must have passed even for an Alertmanager whose clock is behind.
    expect(Date.parse(last.endsAt)).toBeLessThan(fleet.clock.nowMs() - 59_000);
  });

  it("gets links to its own `dashboardUrl`, and records the last delivery", async () => {
    const dashboardUrl = "https://vpn.example/dashboard/";
    const { set, pass, heard, receiver } = await openAlertBench({ type: "webhook", dashboardUrl });
    set(offline("shed"));
    await pass(10, 5);
    expect((await receiver()).status.lastDeliveryTime).toBeUndefined();
    await pass(10, 5);
    expect(heard.map(({ body }) => JSON.parse(body).url)).toEqual([`${dashboardUrl}#/boards/shed`]);
    expect((await receiver()).status.lastDeliveryTime).toBeDefined();
  });

  it("of heartbeats gets a request at each interval, no alert, and costs no write", async () => {
    const { set, pass, heard, receiver } = await openAlertBench({ type: "heartbeat", intervalSeconds: 30 });
    set(offline("shed"));
    await pass(1);
    const { resourceVersion } = (await receiver()).metadata;
    await pass(125, 5);
    expect(heard.map(({ body }) => body)).toEqual(Array(5).fill(""));
    expect((await receiver()).metadata.resourceVersion).toBe(resourceVersion);
  });
});
