/** Admission webhooks over real HTTPS: a server of the test's own, to which every connection goes. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import { TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { administrator, type Loose, type LooseReply, TestApi } from "#test/support/apiserver/test-api.ts";
import { describeConnection } from "../../streams/connect-options.ts";

type Response = Record<string, unknown>;
/** What the webhook has been asked, and how it answers at each path. */
const asked: { readonly path: string; readonly request: Loose }[] = [];
type Answer = Response | string | undefined;
const answers = new Map<string, (request: Loose) => Answer | Promise<Answer>>();

async function handle(incoming: IncomingMessage, response: ServerResponse) {
  const chunks: Buffer[] = [];
  for await (const chunk of incoming) chunks.push(chunk);
  const { request, apiVersion } = JSON.parse(Buffer.concat(chunks).toString());
  const [path = ""] = (incoming.url ?? "").split("?");
  asked.push({ path, request });
  const answer = await answers.get(path)?.(request);
  // Without an answer, the request waits for its time-out.
  if (typeof answer === "string") response.end(answer);
  else if (answer !== undefined)
    response.end(JSON.stringify({ apiVersion, kind: "AdmissionReview", response: { uid: request.uid, ...answer } }));
}

const extension = await TestExtension.open(["hooks.example.com", "hooks.default.svc"], handle);
const fleet = await TestApi.open(1, undefined, undefined, {
  extensionTransport: extension.transport,
});
afterAll(() => extension.close());

const group = "/apis/admissionregistration.k8s.io/v1";
const maps = "/api/v1/namespaces/default/configmaps";
const onMaps = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE", "UPDATE"], resources: ["configmaps"] };
const mergePatch = "application/merge-patch+json";
const patchType = "JSONPatch";
const patchOf = (...operations: object[]) => Buffer.from(JSON.stringify(operations)).toString("base64");
const add = (path: string, value: unknown) => ({ op: "add", path, value });

function webhook(path: string, more: object = {}) {
  return {
    name: `${path.replaceAll("/", "")}.hooks.example.com`,
    clientConfig: { url: `https://hooks.example.com${path}`, caBundle: extension.caBundle },
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    rules: [onMaps],
    timeoutSeconds: 5,
    ...more,
  };
}

async function configure(type: "mutating" | "validating", ...webhooks: object[]) {
  const path = `${group}/${type}webhookconfigurations`;
  const created = await fleet.send("POST", path, { metadata: { name: "test" }, webhooks });
  expect(created).toMatchObject({ status: 201 });
}

beforeEach(() => {
  asked.length = 0;
  answers.clear();
});
afterEach(async () => {
  for (const type of ["mutating", "validating"]) await fleet.send("DELETE", `${group}/${type}webhookconfigurations`);
  await fleet.send("DELETE", maps);
});

describe("a validating webhook", () => {
  it("refuses requests in its own words, and is not asked about others", async () => {
    answers.set("/deny", ({ object }) => ({ allowed: object.data?.bad !== "yes", status: { message: "bad data" } }));
    await configure("validating", webhook("/deny"));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" }, data: { bad: "no" } })).toMatchObject({
      status: 201,
    });
    expect(await fleet.send("POST", maps, { metadata: { name: "b" }, data: { bad: "yes" } })).toMatchObject({
      status: 400,
      body: { message: 'admission webhook "deny.hooks.example.com" denied the request: bad data' },
    });
    const patch = { data: { bad: "yes" } };
    const patched = await fleet.send("PATCH", `${maps}/a`, patch, "application/merge-patch+json");
    expect(patched).toMatchObject({ status: 400 });
    expect(asked).toHaveLength(3);
    expect(asked[2]?.request).toMatchObject({
      operation: "UPDATE",
      name: "a",
      namespace: "default",
      dryRun: false,
      kind: { group: "", version: "v1", kind: "ConfigMap" },
      resource: { group: "", version: "v1", resource: "configmaps" },
      object: { data: { bad: "yes" } },
      oldObject: { data: { bad: "no" } },
      userInfo: { username: "admin", groups: ["system:masters"] },
      options: { kind: "UpdateOptions" },
    });
    await fleet.send("DELETE", `${maps}/a`);
    expect(asked).toHaveLength(3);
  });

  it("is asked once about a new object, also where its namespace changes meanwhile", async () => {
    answers.set("/slow", async () => {
      await fleet.send("PATCH", "/api/v1/namespaces/default", { metadata: { labels: { a: "b" } } }, mergePatch);
      return { allowed: true };
    });
    await configure("validating", webhook("/slow", { rules: [{ ...onMaps, resources: ["pods"] }] }));
    const spec = { containers: [{ name: "a", image: "a:1" }] };
    const created = await fleet.send("POST", "/api/v1/namespaces/default/pods", { metadata: { name: "a" }, spec });
    expect(created).toMatchObject({ status: 201, body: { metadata: { uid: asked[0]?.request.object.metadata.uid } } });
    expect(asked).toHaveLength(1);
  });

  it("need not explain itself", async () => {
    answers.set("/deny", () => ({}));
    await configure("validating", webhook("/deny"));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({
      body: { message: 'admission webhook "deny.hooks.example.com" denied the request without explanation' },
    });
  });

  it("gives warnings, and a reason and a code of its own", async () => {
    answers.set("/warn", () => ({ allowed: true, warnings: ["old habits"] }));
    answers.set("/forbid", () => ({ allowed: false, status: { code: 403, reason: "NoReason" } }));
    await configure(
      "validating",
      webhook("/warn"),
      webhook("/forbid", { objectSelector: { matchLabels: { a: "b" } } }),
    );
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({ warnings: ["old habits"] });
    expect(await fleet.send("POST", maps, { metadata: { name: "b", labels: { a: "b" } } })).toMatchObject({
      status: 403,
      body: {
        reason: "NoReason",
        message: 'admission webhook "forbid.hooks.example.com" denied the request: NoReason',
      },
    });
  });

  it("is asked about deletions, evictions, scales and other versions as its rules name them", async () => {
    answers.set("/see", () => ({ allowed: true }));
    const rule = {
      apiGroups: ["apps"],
      apiVersions: ["v1"],
      operations: ["*"],
      resources: ["deployments", "deployments/scale"],
    };
    await configure("validating", webhook("/see", { rules: [rule] }));
    const template = { metadata: { labels: { app: "a" } }, spec: { containers: [{ name: "a", image: "a:1" }] } };
    const spec = { selector: { matchLabels: { app: "a" } }, template };
    await fleet.send("POST", "/apis/extensions/v1beta1/namespaces/default/deployments", {
      metadata: { name: "a" },
      spec,
    });
    expect(asked.at(-1)?.request).toMatchObject({
      kind: { group: "apps", version: "v1" },
      requestKind: { group: "extensions", version: "v1beta1" },
      object: { apiVersion: "apps/v1" },
    });
    const deployment = "/apis/apps/v1/namespaces/default/deployments/a";
    await fleet.send("PUT", `${deployment}/scale`, { metadata: { name: "a" }, spec: { replicas: 3 } });
    expect(asked.at(-1)?.request).toMatchObject({
      subResource: "scale",
      kind: { group: "autoscaling", version: "v1", kind: "Scale" },
      object: { spec: { replicas: 3 } },
      oldObject: { spec: { replicas: 1 } },
    });
    await fleet.send("DELETE", deployment);
    const { request } = asked.at(-1) ?? {};
    expect(request).toMatchObject({ operation: "DELETE", object: null, oldObject: { kind: "Deployment" } });
    expect(request.options).toMatchObject({ kind: "DeleteOptions" });
  });

  it("may refuse connections", async () => {
    answers.set("/connect", ({ object }) => ({
      allowed: object.command?.[0] !== "sh",
      status: { message: "no shells" },
    }));
    const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CONNECT"], resources: ["pods/exec"] };
    await configure("validating", webhook("/connect", { rules: [rule] }));
    const place = { type: "exec", namespace: "default", pod: "web" } as const;
    const connect = (query: string) => {
      const connection = describeConnection(place, new URLSearchParams(query));
      if (connection === undefined) throw new Error("an exec is a connection");
      return fleet.api.admitConnection(connection, administrator, new AbortController().signal);
    };
    await connect("command=date&stdout=true");
    expect(asked[0]?.request).toMatchObject({
      operation: "CONNECT",
      subResource: "exec",
      name: "web",
      namespace: "default",
      kind: { group: "", version: "v1", kind: "PodExecOptions" },
      options: null,
      object: { kind: "PodExecOptions", apiVersion: "v1", command: ["date"], stdout: true },
    });
    await expect(connect("command=sh&command=-c")).rejects.toThrow(
      '"connect.hooks.example.com" denied the request: no shells',
    );
  });

  it("is asked only if its conditions hold", async () => {
    answers.set("/deny", () => ({ allowed: false }));
    const mayDelete = "authorizer.group('').resource('configmaps').namespace('default').check('delete').allowed()";
    const matchConditions = [
      { name: "not-exempt", expression: "!has(object.metadata.labels) || !('exempt' in object.metadata.labels)" },
      { name: "who", expression: `request.userInfo.username == 'admin' && ${mayDelete}` },
      { name: "size", expression: "object.data.size != 'none'" },
    ];
    await configure("validating", webhook("/deny", { matchConditions }));
    const create = async (labels: object, data: object) => {
      const { status, body } = await fleet.send("POST", `${maps}?dryRun=All`, {
        metadata: { name: "a", labels },
        data,
      });
      return status === 201 ? "" : body.message;
    };
    expect(await create({ exempt: "yes" }, {})).toBe("");
    expect(await create({}, { size: "none" })).toBe("");
    expect(await create({}, { size: "1" })).toContain("denied the request");
    expect(await create({}, {})).toContain(
      'failed to evaluate the match conditions of webhook "deny.hooks.example.com": expression ',
    );
    expect(asked).toHaveLength(1);
    const wrong = [{ name: "a", expression: "object." }];
    const body = { metadata: { name: "b" }, webhooks: [webhook("/deny", { matchConditions: wrong })] };
    expect(await fleet.send("POST", `${group}/validatingwebhookconfigurations`, body)).toMatchObject({
      status: 422,
      body: { message: expect.stringContaining("webhooks[0].matchConditions[0].expression: Invalid value: ") },
    });
  });

  it("is never asked about the configuration of admission", async () => {
    const all = { apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*/*"] };
    answers.set("/all", () => ({ allowed: false }));
    await configure("validating", webhook("/all", { rules: [all] }));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({ status: 400 });
    expect(await fleet.send("DELETE", `${group}/validatingwebhookconfigurations/test`)).toMatchObject({ status: 200 });
  });
});

describe("a webhook that fails", () => {
  it.each<[string, Response | string | undefined, string]>([
    [
      "answers with HTML",
      "<html>",
      'received invalid webhook response: the answer is not JSON: it begins with "<html>"',
    ],
    [
      "is too slow",
      undefined,
      'failed to call webhook: Post "https://hooks.example.com/bad?timeout=1s": context deadline exceeded',
    ],
    [
      "patches",
      { allowed: true, patch: patchOf(), patchType },
      "received invalid webhook response: validating webhook may not return response.patch",
    ],
    [
      "answers another question",
      { allowed: true, uid: "x" },
      "received invalid webhook response: expected response.uid=",
    ],
  ])("because it %s refuses the request, once", async (_, answer, message) => {
    answers.set("/bad", () => answer);
    await configure("validating", webhook("/bad", { timeoutSeconds: 1 }));
    const reply = await fleet.send("POST", maps, { metadata: { name: "a" } });
    const expected = `Internal error occurred: failed calling webhook "bad.hooks.example.com": ${message}`;
    expect(reply.status).toBe(500);
    expect(reply.body.message).toContain(expected);
    expect(asked).toHaveLength(1);
  });

  it("because it asks the API for what it is asked about ends its own circle", async () => {
    const inner: LooseReply[] = [];
    answers.set("/circle", async () => {
      inner.push(await fleet.send("POST", maps, { metadata: { generateName: "inner-" } }));
      return { allowed: true };
    });
    await configure("validating", webhook("/circle", { timeoutSeconds: 30 }));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({ status: 201 });
    expect(asked).toHaveLength(50);
    const why = /failed calling webhook "circle.hooks.example.com": .* 50 requests are waiting for its answer/u;
    expect(inner[0]).toMatchObject({ status: 500, body: { message: expect.stringMatching(why) } });
  });

  it("lets requests pass where it may be ignored, and is not asked about a dry run that it would take seriously", async () => {
    answers.set("/bad", () => "<html>");
    await configure("validating", webhook("/bad", { failurePolicy: "Ignore", sideEffects: "NoneOnDryRun" }));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({ status: 201 });
    expect(await fleet.send("POST", `${maps}?dryRun=All`, { metadata: { name: "b" } })).toMatchObject({ status: 201 });
    expect(asked.at(-1)?.request).toMatchObject({ dryRun: true, options: { kind: "CreateOptions", dryRun: ["All"] } });
  });
});

describe("a mutating webhook", () => {
  it("changes objects in the order of the configuration, and is asked again where it wants to be", async () => {
    answers.set("/first", ({ object }) => {
      const times = Number(object.data?.times ?? 0) + 1;
      return { allowed: true, patchType, patch: patchOf(add("/data/times", String(times))) };
    });
    answers.set("/second", ({ object }) => {
      if (object.data.second === "yes") return { allowed: true };
      return { allowed: true, patchType, patch: patchOf(add("/data/second", "yes")) };
    });
    await configure("mutating", webhook("/first", { reinvocationPolicy: "IfNeeded" }), webhook("/second"));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" }, data: { own: "1" } })).toMatchObject({
      status: 201,
      body: { data: { own: "1", times: "2", second: "yes" } },
    });
    expect(asked.map(({ path }) => path)).toEqual(["/first", "/second", "/first"]);
  });

  it("cannot break an object", async () => {
    answers.set("/break", () => ({ allowed: true, patchType, patch: patchOf(add("/data", "text")) }));
    answers.set("/nowhere", () => ({ allowed: true, patchType, patch: patchOf({ op: "remove", path: "/a/b" }) }));
    const broken =
      'Internal error occurred: admission webhook "break.hooks.example.com" returned a patch that breaks the object: data: ';
    await configure(
      "mutating",
      webhook("/break"),
      webhook("/nowhere", { objectSelector: { matchLabels: { a: "b" } } }),
    );
    const reply = await fleet.send("POST", maps, { metadata: { name: "a" } });
    expect(reply.status).toBe(500);
    expect(reply.body.message).toContain(broken);
  });

  it("is named where it makes an object invalid", async () => {
    answers.set("/break", () => ({ allowed: true, patchType, patch: patchOf(add("/data", { "a b": "c" })) }));
    await configure("mutating", webhook("/break"));
    expect(await fleet.send("POST", maps, { metadata: { name: "a" } })).toMatchObject({
      status: 422,
      body: { reason: "Invalid" },
      warnings: ['admission webhook "break.hooks.example.com" changed the object that was refused'],
    });
  });

  it("changes nothing but the status of a status, and keeps an object's identity", async () => {
    answers.set("/status", () => ({
      allowed: true,
      patchType,
      patch: patchOf(
        add("/metadata/uid", "x"),
        add("/metadata/namespace", "other"),
        add("/metadata/labels", { a: "b" }),
      ),
    }));
    await configure("mutating", webhook("/status"));
    const { body } = await fleet.send("POST", maps, { metadata: { name: "a" } });
    expect(body.metadata).toMatchObject({ namespace: "default", labels: { a: "b" } });
    expect(body.metadata.uid).not.toBe("x");
  });
});
