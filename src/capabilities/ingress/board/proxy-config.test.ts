import { describe, expect, it } from "vitest";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { aClass } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { renderProxy } from "./proxy-config.ts";
import { planProxy } from "./proxy-plan.ts";
import { assignSlots } from "./server-slots.ts";

const port = { name: "http", protocol: "TCP", port: 80 } as const;
const settings = {
  directory: "/d",
  socket: "/d/proxy.sock",
  nameServer: "10.43.0.10:53",
  fleetRanges: ["10.42.0.0/16", "10.43.0.0/16"],
  httpPort: 80,
  httpsPort: 443,
};
const services = new Map<string, BoardService>(
  ["web", "api"].map((name, index) => {
    const endpoints = [anEndpoint({ address: `10.42.1.${index + 2}`, ports: [{ ...port, port: 8080 }] })];
    return [`default/${name}`, aService({ name, ports: [{ ...port, nodePort: undefined }], endpoints })];
  }),
);
services.set("default/old", aService({ name: "old", type: "ExternalName", externalName: "Old.Example.org." }));

function anIngress(name: string, spec: object, annotations: object = {}): Ingress {
  return parseOrRefuse(ingressResource, { metadata: { name, namespace: "default", annotations }, spec });
}

/** The files one after another. */
function rendered(...ingresses: readonly Ingress[]): string {
  const plan = planProxy(ingresses, { services });
  const files = renderProxy(plan, assignSlots(new Map(), plan.pools), new Set(["default/shop"]), settings);
  return Array.from(files, ([name, text]) => `==> ${name} <==\n${text}`).join("\n");
}

const to = (name: string, named = false) => ({ service: { name, port: named ? { name: "http" } : { number: 80 } } });

describe("the proxy's configuration", () => {
  it("of a site with a certificate, two Services and a cookie", async () => {
    const paths = [
      { path: "/", pathType: "Prefix", backend: to("web") },
      { path: "/api", pathType: "Exact", backend: to("api", true) },
    ];
    const spec = {
      tls: [{ hosts: ["shop.example.org"], secretName: "shop" }],
      rules: [{ host: "shop.example.org", http: { paths } }],
      defaultBackend: to("web"),
    };
    const annotations = { "ingress.bramble.io/affinity": "cookie", "ingress.bramble.io/proxy-read-timeout": "600" };
    await expect(rendered(anIngress("shop", spec, annotations))).toMatchFileSnapshot("testdata/site.txt");
  });

  it("of a site whose certificate is ordered", async () => {
    const thumbprint = "LPJNul-wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ";
    const ownClass = aClass("bramble", "bramble.io/ingress", { "bramble.io/acme-thumbprint": thumbprint });
    const tls = [{ hosts: ["shop.example.org"], secretName: "shop" }, { hosts: ["unnamed.example.org"] }];
    const annotations = { "ingress.bramble.io/certificate-issuer": "letsencrypt" };
    const ingress = anIngress("shop", { ingressClassName: "bramble", tls, rules: [] }, annotations);
    const plan = planProxy([ingress], { services, classes: [ownClass] });
    const files = renderProxy(plan, new Map(), new Set(), settings);
    expect(files.get("challenges.map")).toBe(`shop.example.org ${thumbprint}\n`);
    expect(files.get("haproxy.cfg")).toContain('"%[path,word(3,/)].%[var(txn.thumbprint)]"');
  });

  it("puts ChaCha20 first on a board without AES", () => {
    const files = renderProxy(planProxy([], { services }), new Map(), new Set(), { ...settings, lacksAes: true });
    expect(files.get("haproxy.cfg")).toContain("\n  ssl-default-bind-ciphersuites TLS_CHACHA20_POLY1305_SHA256:");
  });

  it("of a site outside of the fleet", async () => {
    const http = { paths: [{ path: "/", pathType: "Prefix", backend: to("old") }] };
    const annotations = { "ingress.bramble.io/backend-protocol": "HTTPS" };
    const text = rendered(anIngress("old", { rules: [{ host: "a.example.org", http }] }, annotations));
    await expect(text).toMatchFileSnapshot("testdata/external-site.txt");
  });

  it.each([
    ["db.internal", ["10.43.0.7"]],
    ["cache", ["10.43.0.7"]],
    ["db-0.db", ["10.42.1.9"]],
    ["internal", []],
  ])("allows only the Service's addresses for an ExternalName to %s", (name, serviceAddresses) => {
    const externalName = `${name}.default.svc.cluster.local`;
    const annotations = { "bramble.io/aliases": "DB.internal,cache" };
    const endpoints = [anEndpoint({ address: "10.42.1.9" })];
    const known = new Map([
      ["default/db", aService({ name: "db", clusterIP: "10.43.0.7", annotations, endpoints })],
      ["default/old", aService({ name: "old", type: "ExternalName", externalName })],
    ]);
    const { pools } = planProxy([anIngress("old", { defaultBackend: to("old") })], { services: known });
    expect(pools).toMatchObject([{ external: { serviceAddresses } }]);
  });

  it("holds text of an Ingress in one harmless spelling alone", async () => {
    const hostile = `/"a' b\n#c;d%e$f\\g{h}\r\n  http-request deny\t`;
    const paths = [{ path: hostile, pathType: "ImplementationSpecific", backend: to("web") }];
    const annotations = {
      "nginx.ingress.kubernetes.io/rewrite-target": `/"'%20%s$1#;\\1`,
      "nginx.ingress.kubernetes.io/session-cookie-name": "a b\nserver x",
      "nginx.ingress.kubernetes.io/upstream-vhost": "a b\nserver x",
      "nginx.ingress.kubernetes.io/session-cookie-path": "/a b\nserver x",
    };
    const text = rendered(anIngress("hostile", { rules: [{ http: { paths } }] }, annotations));
    await expect(text).toMatchFileSnapshot("testdata/hostile-text.txt");
  });
});

describe("an Ingress that names a port which the Service does not list", () => {
  const endpoints = [anEndpoint({ address: "10.42.1.2", serving: false }), anEndpoint({ address: "10.42.1.3" })];
  const serversOf = (given: Partial<BoardService>) => {
    const ingress = anIngress("wiki", { defaultBackend: { service: { name: "web", port: { number: 8080 } } } });
    const headless = new Map([["default/web", aService({ clusterIP: undefined, endpoints, ...given })]]);
    return planProxy([ingress], { services: headless }).pools.flatMap(({ servers }) => servers);
  };

  it("reaches the healthy containers of a Compose service, or else the others", () => {
    expect(serversOf({ isComposeName: true })).toEqual([{ address: "10.42.1.3", port: 8080 }]);
    expect(serversOf({ isComposeName: true, endpoints: endpoints.slice(0, 1) })).toEqual([
      { address: "10.42.1.2", port: 8080 },
    ]);
  });

  it("reaches no pod of another headless Service", () => {
    expect(serversOf({})).toEqual([]);
  });
});
