import { afterEach, expect, it } from "vitest";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";

let fleet: SmallFleet;
afterEach(() => fleet.stop());

it("every board gets the Ingresses, and only those that serve them get their certificates", async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  const { client, socket } = fleet;
  const thumbprint = "LPJNul-wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ";
  const annotations = { "bramble.io/boards": "kubernetes.io/hostname=b2", "bramble.io/acme-thumbprint": thumbprint };
  await client.mergePatch(ingressClassResource, { name: "bramble" }, { metadata: { annotations } });
  const data = { "tls.crt": "Y2VydA==", "tls.key": "c2VjcmV0a2V5" };
  for (const name of ["site", "unused"]) {
    const metadata = { name, namespace: "default" };
    const secret = { apiVersion: "v1", kind: "Secret", metadata, type: "kubernetes.io/tls", data };
    await client.create(secretResource, secretResource.schema.parse(secret));
  }
  const tls = [{ hosts: ["a.example.org"], secretName: "site" }];
  await client.create(ingressResource, anIngress("site", { tls, rules: [aRule("a.example.org", "web")] }));
  const told = (text: string) =>
    new Set(socket.sent.filter((line) => line.includes(text)).map((line) => line.split(" ")[0]));
  await fleet.until("both boards know the Ingress", () => told('"kind":"Ingress"').size === 2);
  await fleet.until("both can answer a certificate authority", () => told(thumbprint).size === 2);
  await fleet.until("one board has the certificate", () => told("c2VjcmV0a2V5").size > 0);
  await fleet.pass(5_000);
  expect(told("c2VjcmV0a2V5")).toEqual(new Set(["b2"]));
  expect(told('"name":"unused"')).toEqual(new Set());
});

it("boards get the annotations that close a site, of the Ingress and of its Service, and no others", async () => {
  fleet = await SmallFleet.start(["b1"]);
  const { client, socket } = fleet;
  const metadata = (key: string) => ({ annotations: { [key]: "guard", "gethomepage.dev/name": "needless" } });
  const keys = ["traefik.ingress.kubernetes.io/router.middlewares", "konghq.com/plugins"] as const;
  await client.create(ingressResource, anIngress("site", { rules: [aRule("a", "web")] }, metadata(keys[0])));
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web", namespace: "default", ...metadata(keys[1]) },
    spec: { ports: [{ port: 80 }] },
  };
  await client.create(serviceResource, serviceResource.schema.parse(service));
  const isTold = (text: string) => socket.sent.some((line) => line.includes(text));
  await fleet.until("the board knows both", () => keys.every(isTold));
  expect(isTold("needless")).toBe(false);
});
