/** Requests that wait for a webhook or an extension, of which other requests must notice nothing. */
import type { ServerResponse } from "node:http";
import { afterAll, expect, it } from "vitest";
import { selfSigned, TestExtension } from "#test/support/apiserver/extensions/test-extension.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const held: { readonly uid: string; readonly response: ServerResponse }[] = [];
const lists: ServerResponse[] = [];
const groups = ["a", "b"];
const names = ["hooks.example.com", ...groups.map((name) => `${name}.default.svc`)];
const extension = await TestExtension.open(names, (request, response) => {
  if (request.method === "GET") return void lists.push(response);
  let body = "";
  request.setEncoding("utf8").on("data", (text: string) => {
    body += text;
  });
  request.on("end", () => void held.push({ uid: JSON.parse(body).request.uid, response }));
});
const frontProxy = await selfSigned(["front-proxy-client"]);
const https = await TestHttps.open(
  0,
  undefined,
  undefined,
  undefined,
  {},
  {
    extensionTransport: extension.transport,
    signFrontProxy: async () => frontProxy,
  },
);
afterAll(async () => {
  await https.server.close();
  await extension.close();
});

function release() {
  for (const { uid, response } of held.splice(0)) {
    const review = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response: { uid, allowed: true } };
    response.end(JSON.stringify(review));
  }
}

it("keep no turn of large bodies", async () => {
  const rule = { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] };
  const webhook = {
    name: "slow.hooks.example.com",
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    rules: [rule],
    objectSelector: { matchLabels: { slow: "yes" } },
    clientConfig: { url: "https://hooks.example.com/", caBundle: extension.caBundle },
  };
  const configurations = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
  await https.fleet.send("POST", configurations, { metadata: { name: "slow" }, webhooks: [webhook] });
  const create = (name: string, slow: string) =>
    https.ask("/api/v1/namespaces/default/configmaps", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ metadata: { name, labels: { slow } }, data: { text: "x".repeat(100_000) } }),
    });
  const waiting = create("a", "yes");
  await eventually("the webhook is asked", () => held.length === 1);
  expect(await create("b", "no")).toMatchObject({ status: 201 });
  expect(held).toHaveLength(1);
  release();
  expect(await waiting).toMatchObject({ status: 201 });
});

it("keep no place among lists", async () => {
  const inDefault = "/api/v1/namespaces/default";
  for (const name of groups) {
    const subsets = [{ addresses: [{ ip: "10.42.0.7" }], ports: [{ port: 8443 }] }];
    await https.fleet.send("POST", `${inDefault}/services`, { metadata: { name }, spec: { ports: [{ port: 443 }] } });
    await https.fleet.send("POST", `${inDefault}/endpoints`, { metadata: { name }, subsets });
    const spec = {
      group: `${name}.example.com`,
      version: "v1",
      groupPriorityMinimum: 2000,
      versionPriority: 200,
      service: { namespace: "default", name },
      caBundle: extension.caBundle,
    };
    const metadata = { name: `v1.${name}.example.com` };
    await https.fleet.send("POST", "/apis/apiregistration.k8s.io/v1/apiservices", { metadata, spec });
  }
  // As many as may wait for each extension, and together as many as there may be lists.
  const waiting = groups.flatMap((name) =>
    Array.from({ length: 50 }, () => https.ask(`/apis/${name}.example.com/v1/things`)),
  );
  await eventually("both extensions are asked", () => lists.length === waiting.length, 30_000);
  expect(await https.ask("/api/v1/pods")).toMatchObject({ status: 200 });
  for (const response of lists) response.end("{}");
  for (const { status } of await Promise.all(waiting)) expect(status).toBe(200);
}, 60_000);
