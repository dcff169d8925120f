import { beforeEach, expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { aClass, anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";

const networking = "/apis/networking.k8s.io/v1";
const ingresses = `${networking}/namespaces/default/ingresses`;
const middlewares = "traefik.ingress.kubernetes.io/router.middlewares";
let test: TestApi;
beforeEach(async () => {
  test = await TestApi.open();
  await test.send("POST", `${networking}/ingressclasses`, aClass("second", "bramble.io/ingress"));
  await test.send("POST", `${networking}/ingressclasses`, aClass("nginx", "k8s.io/ingress-nginx"));
});

async function create(name: string, ingressClassName: string, annotations: object) {
  const ingress = anIngress(name, { ingressClassName, rules: [aRule(name, "web")] }, { annotations });
  const { status, warnings } = await test.send("POST", ingresses, ingress);
  expect(status).toBe(201);
  return warnings;
}

it("warns of annotations that the boards do not obey, in every class that they serve", async () => {
  const annotations = {
    [middlewares]: "default-password@kubernetescrd",
    "haproxy.org/timeout-server": "5s",
    "cert-manager.io/cluster-issuer": "letsencrypt",
    "nginx.ingress.kubernetes.io/enable-opentelemetry": "/admin",
    "nginx.ingress.kubernetes.io/proxy-body-size": "much",
    "nginx.ingress.kubernetes.io/proxy-read-timeout": "31536000",
    "nginx.ingress.kubernetes.io/affinity": "cookie",
  };
  expect(await create("own", "second", annotations)).toEqual([
    "haproxy.org/timeout-server has no effect: it is for another Ingress controller",
    "nginx.ingress.kubernetes.io/proxy-read-timeout is too large: the maximum of 2147483 seconds applies",
    "nginx.ingress.kubernetes.io/proxy-body-size has no effect: its value must be a size such as 8m, or 0 for no limit",
    "nginx.ingress.kubernetes.io/enable-opentelemetry has no effect: it is not supported",
    `requests are refused, because ${middlewares} may restrict access and cannot be obeyed: remove the annotation, or correct its value. To serve the site without this protection, annotate the Ingress with ingress.bramble.io/serve-without=${middlewares}`,
  ]);
  expect(await create("foreign", "nginx", annotations)).toBeUndefined();
});

it("a site is served without the protections that it names, and not without others", async () => {
  const annotations = { [middlewares]: "compress", "ingress.bramble.io/serve-without": middlewares };
  expect(await create("open", "second", annotations)).toBeUndefined();
  expect(await create("closed", "second", { ...annotations, "konghq.com/plugins": "key" })).toEqual([
    expect.stringMatching(/because konghq.com\/plugins may.*=traefik.*middlewares,konghq.com\/plugins$/),
  ]);
});

it("warns of a protection on the Service, whichever of the two comes last", async () => {
  const cause = "requests are refused, because konghq.com/plugins of Service web may restrict access";
  expect(await create("early", "second", {})).toBeUndefined();
  const metadata = { name: "web", annotations: { "konghq.com/plugins": "key" } };
  const reply = await test.send("POST", "/api/v1/namespaces/default/services", {
    metadata,
    spec: { ports: [{ port: 80 }] },
  });
  expect(reply.warnings).toEqual([expect.stringContaining(`Ingress default/early: ${cause}`)]);
  expect(await create("late", "second", {})).toEqual([expect.stringContaining(cause)]);
});

it("warns of a certificate issuer until its ConfigMap exists", async () => {
  const annotations = { "ingress.bramble.io/certificate-issuer": "acme" };
  const warning = expect.stringContaining("no ConfigMap kube-system/acme");
  expect(await create("early", "second", annotations)).toContainEqual(warning);
  const issuer = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "acme" } };
  await test.send("POST", "/api/v1/namespaces/kube-system/configmaps", issuer);
  expect(await create("late", "second", annotations)).not.toContainEqual(warning);
});
